#pragma once

#include "runtime/user_sql.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace skein::runtime {

/// Splits SQL into words in lower case, placeholders and single other characters. Comments are left
/// out, and each quoted string or name becomes a single quotation mark. A quote or a comment that
/// is not closed reaches to the end, and is left for the database to judge.
[[nodiscard]] std::vector<std::string> sql_tokens(std::string_view sql, sql_dialect dialect);

} // namespace skein::runtime
