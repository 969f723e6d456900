#include "sqlite/store/schema/long_names.hpp"

#include "core/names.hpp"
#include "sqlite/sql/long_names.hpp"
#include "sqlite/store/schema/file_tables.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace skein::sqlite::store {

void refuse_long_names(session& db)
{
    if (!sql::long_names::is_from_earlier_skein(db)) {
        return;
    }
    constexpr std::int64_t always_accepted = core::max_name_bytes / core::escaped_byte_length;
    constexpr std::size_t bytes_shown = 40;
    for (const auto& row : sql::long_names::longer_than(db, {.bytes = always_accepted})) {
        const std::size_t length = core::counted_length(row.name);
        if (length > core::max_name_bytes) {
            // A NUL would cut off the rest of the message.
            const std::string beginning =
                row.name.substr(0, std::min(bytes_shown, row.name.find('\0')));
            throw outdated_schema(
                "cannot upgrade: " + row.place + " has a name of " + std::to_string(length) +
                " bytes, which begins with \"" + beginning +
                "\". Names and keys may now have at most " + std::to_string(core::max_name_bytes) +
                " bytes. Use the previous version of skein to finish or remove what has this name");
        }
    }
}

} // namespace skein::sqlite::store
