#pragma once

#include "sqlite/c_api/session.hpp"

#include <absl/functional/function_ref.h>

#include <optional>
#include <string>
#include <string_view>

// The notices of deaths, which the triggers of sql/tables/death_notices.sql enqueue.

namespace skein::sqlite::store {

/// The queue's `on_death`.
[[nodiscard]] std::optional<std::string> find_notice_queue(session& db, std::string_view queue);

/// Returns whether the setting has changed.
bool set_notice_queue(session& db, std::string_view queue,
                      std::optional<std::string_view> on_death);

/// Runs `insert`, which writes dead letters and returns how many. Makes sure that their notices are
/// JSON, whatever bytes the letters have.
int write_dead_letters(session& db, absl::FunctionRef<int()> insert);

} // namespace skein::sqlite::store
