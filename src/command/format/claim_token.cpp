#include "command/format/claim_token.hpp"

#include "command/failure.hpp"
#include "text/format.hpp"
#include "text/percent_codes.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

namespace skein::command {

std::string text_of(const claim_token& claim)
{
    return text::percent_encoded(claim.queue) + ':' + std::to_string(claim.id) + ':' +
           std::to_string(claim.number) + ':' + text::percent_encoded(claim.worker);
}

claim_token parse_claim(std::string_view claim)
{
    std::array<std::string_view, 4> parts;
    std::string_view rest = claim;
    for (std::string_view& part : parts) {
        part = rest.substr(0, rest.find(':'));
        rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    }
    claim_token token{text::percent_decoded(parts[0]), text::parse_number(parts[1]).value_or(0),
                      text::parse_number(parts[2]).value_or(0), text::percent_decoded(parts[3])};
    if (text_of(token) != claim || token.worker.empty()) {
        throw failure(exit_code::misuse, "'" + std::string(claim) +
                                             "' is not a claim. `skein claim` prints one in its "
                                             "first line, such as emails:17:1:shell");
    }
    return token;
}

} // namespace skein::command
