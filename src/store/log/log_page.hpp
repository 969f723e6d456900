#pragma once

#include "sqlite/statement.hpp"
#include "store/table_family.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace skein::store {

/// Entries of a log (notifications of a channel, events of a topic) after some number.
template <class Entry>
struct log_page {
    std::vector<Entry> entries; ///< in order; more may follow
    /// The highest removed number of the channel or topic; 0 if there is none. `nullopt` if the
    /// file lacks our additions: nobody knows.
    std::optional<std::int64_t> removed_through;
};

// In bytes; a page ends with the entry that makes its payloads and headers this long.
inline constexpr std::size_t longest_page = std::size_t{1} << 20U;

template <class Entry, class ReadRow>
[[nodiscard]] std::vector<Entry> read_entries(sqlite::execution& found, ReadRow& read_row)
{
    std::vector<Entry> entries;
    for (std::size_t length = 0; length < longest_page && found.step();) {
        const Entry& last = entries.emplace_back(read_row(found));
        length += last.payload.size() + (last.headers ? last.headers->size() : 0);
    }
    return entries;
}

/// Reads a page of entries from `found` with `read_row(found)`.
///
/// `removed`: has one row, with the highest removed number of `name`; only used if the tables are
/// complete.
template <class Entry, class ReadRow>
[[nodiscard]] log_page<Entry> read_page(sqlite::execution found, family_shape shape,
                                        sqlite::statement& removed, std::string_view name,
                                        ReadRow read_row)
{
    if (shape != family_shape::complete) {
        return {read_entries<Entry>(found, read_row), std::nullopt};
    }
    // It stays unfinished, so that both show one state of the file: an entry that is removed
    // meanwhile is either read or reported.
    sqlite::execution last = removed.start(name);
    last.step();
    const std::int64_t removed_through = last.integer(0);
    return {read_entries<Entry>(found, read_row), removed_through};
}

} // namespace skein::store
