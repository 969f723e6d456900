#include "core/json_parts.hpp"

#include <cstddef>

namespace skein::core {

namespace {

std::size_t skip_separators(std::string_view text, std::size_t at)
{
    return text.find_first_not_of(",: \t\r\n", at);
}

std::size_t end_of_string(std::string_view text, std::size_t at)
{
    for (++at; text[at] != '"'; ++at) {
        if (text[at] == '\\') {
            ++at;
        }
    }
    return at + 1;
}

std::size_t end_of_value(std::string_view text, std::size_t at)
{
    if (text[at] != '"' && text[at] != '{' && text[at] != '[') {
        return text.find_first_of(",]} \t\r\n", at);
    }
    int depth = 0;
    do {
        const char next = text[at];
        if (next == '{' || next == '[') {
            ++depth;
        } else if (next == '}' || next == ']') {
            --depth;
        }
        at = next == '"' ? end_of_string(text, at) : at + 1;
    } while (depth > 0);
    return at;
}

} // namespace

std::vector<std::string_view> split_json(std::string_view text)
{
    std::vector<std::string_view> parts;
    std::size_t at = skip_separators(text, text.find_first_of("[{") + 1);
    while (text[at] != ']' && text[at] != '}') {
        const std::size_t end = end_of_value(text, at);
        parts.push_back(text.substr(at, end - at));
        at = skip_separators(text, end);
    }
    return parts;
}

} // namespace skein::core
