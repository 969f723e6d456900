#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/job_info.hpp>
#include <skein/list_page.hpp>

#include <cstddef>
#include <optional>
#include <string>

namespace skein::inline v1_0 {

/// Selects the live, finished and dead jobs that meet every given condition; see
/// `database::search_jobs`. Strings are compared byte for byte, so case matters. Only `queue` may
/// be an empty string.
///
///     const auto page = co_await db.search_jobs({.text = "ann@example.org"});
struct job_search {
    /// Matches the id of the job, or a substring of its kind, a key, a header, an error or its
    /// payload.
    std::optional<std::string> text = {};

    /// Keeps the search from matching payloads, headers and unique keys, for a viewer who may not
    /// see those. It cannot be combined with `header_contains` or `payload_contains`. The jobs that
    /// are found still have all of them.
    bool ignores_contents = false;

    /// Matches exactly this queue. The search still reads the jobs of the other queues.
    std::optional<std::string> queue = {};

    /// Matches jobs in this state. The search still reads the jobs in the other states.
    std::optional<job_state> state = {};

    /// Matches exactly this kind; see `job_info::kind`.
    std::optional<std::string> kind = {};

    /// Matches a substring of the unique key or the concurrency key. A finished job has no keys.
    std::optional<std::string> key_contains = {};

    /// Matches a substring of a header, which is written as `name=value`.
    std::optional<std::string> header_contains = {};

    /// Matches a substring of `job_info::last_error`, or of one of `job_info::errors`.
    std::optional<std::string> error_contains = {};

    /// Matches a substring of the payload; see `job_filter::payload_contains`.
    std::optional<std::string> payload_contains = {};
};

/// One page of the results of a search. The search is complete only when `next` is absent.
struct search_page : list_page<job_info> {
    /// How many jobs were checked for this page.
    std::size_t searched = 0;
};

} // namespace skein::inline v1_0
