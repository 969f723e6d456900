#pragma once

#include "backend/job.hpp"
#include "postgres/wire/call.hpp"
#include "postgres/wire/rows.hpp"

#include <skein/job_keys.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace skein::postgres {

/// A call of `_skein_enqueue_batch` for these jobs alone. `now` is the user's time, if any.
[[nodiscard]] call enqueue_call(std::optional<double> now,
                                std::span<const backend::job_request> requests);

/// Converts the columns `id` and `outcome` of `_skein_enqueue_batch`.
[[nodiscard]] enqueued_job to_enqueued_job(std::int64_t id, std::string_view outcome) noexcept;

/// Reads all rows that `_skein_enqueue_batch` has returned. Throws `errc::invalid_argument` if it
/// has refused a dependency.
[[nodiscard]] std::vector<enqueued_job> read_enqueued(rows result);

} // namespace skein::postgres
