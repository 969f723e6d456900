#pragma once

#include "postgres/wire/call.hpp"
#include "postgres/wire/rows.hpp"
#include "runtime/user_sql.hpp"

#include <string_view>
#include <vector>

namespace skein::postgres {

/// Checks a user's statement, and encodes its values.
[[nodiscard]] call make_user_call(std::string_view text, const std::vector<sql_value>& values);

/// Decodes the server's answer to a user's statement.
[[nodiscard]] runtime::statement_result read_user_result(const shared_result& answer);

} // namespace skein::postgres
