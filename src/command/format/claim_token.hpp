#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skein::command {

/// Identifies the claim of a job, so that a script can keep it between `claim` and `ack`.
struct claim_token {
    std::string queue;
    std::int64_t id = 0;
    std::int64_t number = 0; ///< see `job_fence::claim_number`
    std::string worker;
};

/// Formats a token without spaces or quotes: "emails:17:1:shell".
[[nodiscard]] std::string text_of(const claim_token& claim);

/// Parses the result of `text_of`. Throws `failure` for any other string.
[[nodiscard]] claim_token parse_claim(std::string_view claim);

} // namespace skein::command
