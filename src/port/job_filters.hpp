#pragma once

#include "rules/jobs.hpp"

#include <optional>
#include <string>

namespace skein::port {

/// Selects live jobs; owns its texts.
struct job_filter {
    rules::job_filter numbers; ///< all conditions that are not texts
    std::optional<std::string> unique_key;
    std::optional<std::string> concurrency_key;
    std::optional<std::string> payload_part;

    /// All conditions, as views of this object.
    [[nodiscard]] rules::job_filter view() const
    {
        rules::job_filter all = numbers;
        all.unique_key = unique_key;
        all.concurrency_key = concurrency_key;
        all.payload_part = payload_part;
        return all;
    }

    [[nodiscard]] bool selects_all() const { return view() == rules::job_filter(); }
};

/// Selects dead letters; owns its texts.
struct letter_filter {
    std::optional<std::int64_t> died_before; ///< epoch seconds
    std::optional<std::int64_t> died_since;  ///< epoch seconds
    std::optional<std::string> last_error;
    std::optional<std::string> error_part;
    std::optional<std::string> payload_part;
    bool newest_first = false; ///< the order of a list; no condition

    /// Views of this object. `queue`: the owner of the letters.
    [[nodiscard]] rules::dead_letter_filter view(std::string_view queue) const
    {
        return {.queue = queue,
                .died_before = died_before,
                .died_since = died_since,
                .last_error = last_error,
                .error_part = error_part,
                .payload_part = payload_part};
    }

    [[nodiscard]] bool selects_all() const
    {
        return !died_before && !died_since && !last_error && !error_part && !payload_part;
    }
};

} // namespace skein::port
