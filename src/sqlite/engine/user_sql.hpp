#pragma once

#include "runtime/engine.hpp"
#include "runtime/user_sql.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::engine {

/// Checks a user's statement, and runs it to its end inside a callback. Throws public errors, which
/// name `file`.
[[nodiscard]] runtime::statement_result
run_user_sql(const SQLite::Database& database, const std::string& file, runtime::callback_mode mode,
             std::string_view text, const std::vector<sql_value>& values);

} // namespace skein::sqlite::engine
