#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <string>

namespace skein::inline v1_0 {

/// Dead letters whose errors differ only in numbers, ids and email addresses. Status codes, as in
/// "HTTP 503", "404 Not Found" and "exit code 2", are an exception: different codes make different
/// groups.
struct error_group {
    /// Twelve hexadecimal digits that depend only on the pattern.
    std::string id;
    /// The error with `#` in place of the parts that differ: "order # timed out after #ms". Empty
    /// for dead letters without an error.
    std::string pattern;

    std::size_t count = 0;
    clock::wall_time first_died_at;
    clock::wall_time last_died_at;
    std::int64_t sample_id = 0; ///< the newest dead letter of the group
    std::string sample_error;   ///< the error of the newest dead letter

    /// Whether older dead letters were left unread. `count` is then a lower bound, and the group
    /// may have begun before `first_died_at`.
    bool is_partial = false;
};

} // namespace skein::inline v1_0
