#pragma once

#include <skein/detail/old_compiler.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// Selects a page of a list.
struct list_options {
    /// The maximum number of entries on the page; at least 1. Keep it small: some lists are read
    /// while other operations wait.
    std::size_t limit = 100;

    /// Continues after this cursor: `next` of the previous page, or a `job_info::cursor`, from a
    /// list with the same filter and order. Absent: the first page.
    std::optional<std::string> after = {};
};

/// A page of a list: a vector of its entries, and where the next page begins.
///
///     std::optional<std::string> next;
///     do {
///         const auto page = co_await queue.list({}, {.after = next});
///         …
///         next = page.next;
///     } while (next);
///
/// With a filter, a page may have fewer entries than its limit, or none, although more follow: it
/// also ends after checking 1,000 entries, so that no page takes long. A page of jobs or events
/// also ends with the entry that brings the total size of its payloads to 1 MB.
template <class Entry, class Cursor = std::string>
struct list_page : std::vector<Entry> {
    /// Pass this as `after` to the next call. Absent: the list ends here. It is a short string that
    /// can be stored or sent, for example in a URL. For `stream::read_since` it is the `offset` of
    /// the next call.
    std::optional<Cursor> next = {};
};

} // namespace skein::inline v1_0
