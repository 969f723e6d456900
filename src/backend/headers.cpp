#include "backend/headers.hpp"

#include "core/format.hpp"
#include "core/json.hpp"

#include <skein/error.hpp>

#include <nlohmann/json.hpp>

namespace skein::backend {

namespace {

using nlohmann::json;

std::string encoded(const headers& values)
{
    try {
        return json(values).dump();
    } catch (const json::exception&) {
        throw error(errc::invalid_argument, "headers: a name or a value is not UTF-8; encode "
                                            "binary data first, for example as base64");
    }
}

} // namespace

std::optional<std::string> header_text(const headers& values)
{
    if (values.empty()) {
        return std::nullopt;
    }
    if (values.contains("")) {
        throw error(errc::invalid_argument,
                    "headers: a header has no name; names must not be empty");
    }
    std::string text = encoded(values);
    if (text.size() > core::max_headers_bytes) {
        throw error(errc::invalid_argument,
                    core::format("headers: {} bytes of JSON; up to {} are accepted", text.size(),
                                 core::max_headers_bytes));
    }
    return text;
}

headers read_headers(std::string_view text)
{
    headers values;
    const json object = json::parse(text, nullptr, false);
    if (object.is_object()) {
        for (const auto& [name, value] : object.items()) {
            if (value.is_string()) {
                values.emplace(name, value.get<std::string>());
            }
        }
    }
    return values;
}

} // namespace skein::backend
