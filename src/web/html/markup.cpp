#include "web/html/markup.hpp"

#include "core/utf8.hpp"

#include <algorithm>

namespace skein::web {

namespace {

constexpr std::string_view unreadable = "\xef\xbf\xbd"; // U+FFFD

void escape_ascii(std::string& out, char c)
{
    constexpr char32_t first_picture = 0x2400; // pictures of control characters
    switch (c) {
    case '&':
        out += "&amp;";
        break;
    case '<':
        out += "&lt;";
        break;
    case '>':
        out += "&gt;";
        break;
    case '"':
        out += "&quot;";
        break;
    case '\'':
        out += "&#39;";
        break;
    case '\n':
    case '\t':
        out += c;
        break;
    case '\x7f':
        out += "&#" + std::to_string(first_picture + 0x21) + ';';
        break;
    default:
        if (static_cast<unsigned char>(c) < 0x20) {
            out += "&#" + std::to_string(first_picture + static_cast<unsigned char>(c)) + ';';
        } else {
            out += c;
        }
    }
}

void escape(std::string& out, std::string_view text)
{
    out.reserve(out.size() + text.size());
    while (!text.empty()) {
        const std::size_t length = core::character_length(text);
        if (length == 1) {
            escape_ascii(out, text.front());
        } else {
            out += length == 0 ? unreadable : text.substr(0, length);
        }
        text.remove_prefix(std::max<std::size_t>(length, 1));
    }
}

} // namespace

markup fill(std::string_view pattern, std::span<const piece> pieces)
{
    markup result;
    for (const piece& piece : pieces) {
        const std::size_t position = pattern.find("{}");
        result.text_ += pattern.substr(0, position);
        pattern.remove_prefix(position + 2);
        if (piece.is_markup()) {
            result.text_ += piece.text();
        } else {
            escape(result.text_, piece.text());
        }
    }
    result.text_ += pattern;
    return result;
}

std::string_view beginning(std::string_view text, std::size_t limit)
{
    if (text.size() <= limit) {
        return text;
    }
    while (limit > 0 && core::is_continuation(static_cast<unsigned char>(text[limit]))) {
        --limit;
    }
    return text.substr(0, limit);
}

} // namespace skein::web
