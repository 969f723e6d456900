#pragma once

#include "extension/fuzz_input.hpp"

#include <sqlite3.h>

#include <string>

namespace skein::fuzz {

/// A text that looks like a cron expression, and often is one.
[[nodiscard]] std::string cron_text(input& from);

/// A text that looks like JSON, and often is.
[[nodiscard]] std::string json_text(input& from);

/// Binds an argument of any type. Returns it as a literal, for messages.
std::string bind_any(sqlite3_stmt* statement, int position, input& from);

/// What a function's errors say that it accepts.
struct accepted {
    std::string type; ///< "TEXT" or "INTEGER"; empty if not known yet
    std::string name; ///< of the parameter
};

/// Binds a value that usually has an accepted type and kind.
std::string bind_likely(sqlite3_stmt* statement, int position, const accepted& accepted_values,
                        input& from);

} // namespace skein::fuzz
