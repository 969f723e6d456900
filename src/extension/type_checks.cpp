#include "extension/type_checks.hpp"

#include "extension/call.hpp"

#include <absl/strings/ascii.h>

#include <algorithm>
#include <string>

namespace skein::extension {

void require_row_types(const sqlite::row_source& row, std::string_view signature,
                       std::string_view table)
{
    constexpr std::string_view separator = ", ";
    for (int column = 0; !signature.empty(); ++column) {
        const std::string_view field = signature.substr(0, signature.find(separator));
        signature.remove_prefix(std::min(signature.size(), field.size() + separator.size()));

        const int declared = field.ends_with(": int") ? SQLITE_INTEGER : SQLITE_TEXT;
        const int stored = row.type(column);
        if (stored != declared && stored != SQLITE_NULL) {
            std::string message = "Invalid column type ";
            message += absl::AsciiStrToLower(std::string(name_of_type(stored)));
            message.append(" of ").append(field.substr(0, field.find(':')));
            message.append(" in ").append(table);
            throw sqlite::api_error(SQLITE_MISMATCH, message);
        }
    }
}

} // namespace skein::extension
