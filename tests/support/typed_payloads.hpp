#pragma once

#include <skein/json.hpp>

#include <concepts>
#include <string>
#include <string_view>

// Payloads that declare a kind, and payloads of bytes.
namespace skein::support {

struct resize {
    static constexpr job_kind kind{.name = "resize", .priority = 4, .max_attempts = 7};
    int width = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(resize, width)

/// A value of a binary format.
struct raw_bytes {
    std::string content;

    friend bool operator==(const raw_bytes&, const raw_bytes&) = default;
};

/// A binary payload with a kind, which is declared as for a generated type.
struct scanned_page : raw_bytes {};

/// Every value of a byte, from NUL on.
inline raw_bytes every_byte()
{
    raw_bytes bytes;
    for (int value = 0; value != 256; ++value) {
        bytes.content += static_cast<char>(value);
    }
    return bytes;
}

} // namespace skein::support

template <std::derived_from<skein::support::raw_bytes> Value>
struct skein::payload_codec<Value> {
    static constexpr auto format = skein::payload_format::bytes;

    static std::string encode(const Value& value) { return value.content; }
    static Value decode(std::string_view bytes)
    {
        Value value;
        value.content = bytes;
        return value;
    }
};

template <>
inline constexpr skein::job_kind skein::job_kind_of<skein::support::scanned_page>{.name = "page"};
