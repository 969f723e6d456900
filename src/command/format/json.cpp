#include "command/format/json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace skein::command {

namespace {

std::string json_text(const nlohmann::ordered_json& value)
{
    return value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

} // namespace

json_object& json_object::add(std::string_view name, const nlohmann::ordered_json& value)
{
    return add_member(name, json_text(value));
}

json_object& json_object::add_json(std::string_view name, std::string_view text)
{
    // The parser skips a byte order mark, and stops at a NUL.
    if (text.starts_with('\xEF') || text.contains('\0') || !nlohmann::json::accept(text)) {
        return add(name, std::string(text));
    }
    std::string line(text);
    std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    return add_member(name, line);
}

json_object& json_object::add_list(std::string_view name, const std::vector<json_object>& objects)
{
    std::string elements;
    for (const json_object& object : objects) {
        elements += elements.empty() ? "" : ",";
        elements += object.text();
    }
    return add_member(name, '[' + elements + ']');
}

json_object& json_object::add_member(std::string_view name, std::string_view text)
{
    members_ += members_.empty() ? '{' : ',';
    members_ += json_text(std::string(name));
    members_ += ':';
    members_ += text;
    return *this;
}

} // namespace skein::command
