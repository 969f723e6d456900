#include "core/format.hpp"

#include <skein/error.hpp>
#include <skein/fence.hpp>

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

namespace skein::inline v1_0 {

namespace {

// A token may contain any byte and is not the last part of a fence, so its colons are escaped.
constexpr std::string_view colon_code = "%3A";
constexpr std::string_view percent_code = "%25";

/// Reads the colon-separated parts of a fence from left to right.
class fence_reader {
public:
    fence_reader(std::string_view text, std::string_view format) : rest_(text), format_(format) {}

    std::int64_t number() { return number_in(part()); }
    [[nodiscard]] std::int64_t last_number() const { return number_in(rest_); }

    std::string token()
    {
        std::string plain;
        for (std::string_view coded = part(); !coded.empty();) {
            if (coded.front() != '%') {
                plain += coded.front();
                coded.remove_prefix(1);
            } else if (coded.starts_with(colon_code) || coded.starts_with(percent_code)) {
                plain += coded.starts_with(colon_code) ? ':' : '%';
                coded.remove_prefix(colon_code.size());
            } else {
                refuse_text();
            }
        }
        return plain;
    }

    [[nodiscard]] std::string rest() const { return std::string(rest_); }

private:
    /// Accepts negative numbers, because another program can give a row any id.
    [[nodiscard]] std::int64_t number_in(std::string_view digits) const
    {
        std::int64_t value = 0;
        const auto [stop, problem] =
            std::from_chars(digits.data(), digits.data() + digits.size(), value);
        if (problem != std::errc{} || stop != digits.data() + digits.size()) {
            refuse_text();
        }
        return value;
    }

    std::string_view part()
    {
        const std::size_t colon = rest_.find(':');
        if (colon == std::string_view::npos) {
            refuse_text();
        }
        return std::exchange(rest_, rest_.substr(colon + 1)).substr(0, colon);
    }

    [[noreturn]] void refuse_text() const
    {
        throw error(errc::invalid_argument, "fence: malformed; expected " + std::string(format_) +
                                                ", as written by to_string");
    }

    std::string_view rest_;
    std::string_view format_;
};

} // namespace

job_fence job_fence::parse(std::string_view text)
{
    fence_reader parts(text, "<id>:<attempt>:<worker>");
    const std::int64_t id = parts.number();
    const std::int64_t attempt = parts.number();
    return {id, parts.rest(), attempt};
}

message_fence message_fence::parse(std::string_view text)
{
    fence_reader parts(text, "<seq>:<token>:<group>");
    const std::int64_t seq = parts.number();
    std::string token = parts.token();
    return {seq, parts.rest(), std::move(token)};
}

lock_fence lock_fence::parse(std::string_view text)
{
    return lock_fence(fence_reader(text, "<number>").last_number());
}

std::string to_string(const job_fence& fence)
{
    return core::format("{}:{}:{}", fence.id(), fence.claim_number(), fence.worker());
}

std::string to_string(const message_fence& fence)
{
    std::string text = std::to_string(fence.seq()) + ':';
    for (const char character : fence.token()) {
        if (character == ':' || character == '%') {
            text += character == ':' ? colon_code : percent_code;
        } else {
            text += character;
        }
    }
    return std::move(text) + ':' + fence.group();
}

std::string to_string(lock_fence fence)
{
    return std::to_string(fence.number());
}

} // namespace skein::inline v1_0
