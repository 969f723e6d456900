#pragma once

#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>

namespace skein::text {

/// Returns a text with a % code for each byte that means something in a URL's query: "a%3Ab".
[[nodiscard]] inline std::string percent_encoded(std::string_view plain)
{
    constexpr std::string_view digits = "0123456789ABCDEF";
    constexpr std::string_view harmless = "-_.~@/";
    std::string result;
    for (const char c : plain) {
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            harmless.contains(c)) {
            result += c;
        } else {
            const auto byte = static_cast<unsigned char>(c);
            result += {'%', digits[byte >> 4U], digits[byte & 15U]};
        }
    }
    return result;
}

/// Returns a text with the bytes that its % codes stand for. Invalid codes stay as they are.
[[nodiscard]] inline std::string percent_decoded(std::string_view encoded)
{
    std::string result;
    for (std::size_t i = 0; i < encoded.size(); ++i) {
        unsigned int byte = 0;
        const char* const code = encoded.data() + i + 1;
        if (encoded[i] == '%' && i + 2 < encoded.size() &&
            std::from_chars(code, code + 2, byte, 16).ptr == code + 2) {
            result += static_cast<char>(byte);
            i += 2;
        } else {
            result += encoded[i];
        }
    }
    return result;
}

} // namespace skein::text
