#include "extension/options.hpp"

#include "core/error.hpp"
#include "core/job_due.hpp"
#include "core/json.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace skein::extension {

namespace {

std::string listed(std::span<const char* const> names)
{
    std::string list;
    for (const char* name : names) {
        list += list.empty() ? "" : ", ";
        list += name;
    }
    return list;
}

/// Some languages write every number with a fraction.
bool is_whole_number(const json& value)
{
    if (value.is_number_float()) {
        const auto number = value.get<double>();
        return std::trunc(number) == number && std::abs(number) <= 0x1p53;
    }
    // nlohmann::json compares an unsigned number with a signed one as if both were signed.
    constexpr auto largest = std::uint64_t{std::numeric_limits<std::int64_t>::max()};
    return value.is_number_unsigned() ? value.get<std::uint64_t>() <= largest
                                      : value.is_number_integer();
}

} // namespace

std::optional<std::string> stored_headers(const json& headers)
{
    if (headers.is_null() || headers == json::object()) {
        return std::nullopt;
    }
    const bool are_strings = headers.is_object() && !headers.contains("") &&
                             std::ranges::all_of(headers, &json::is_string);
    std::string text = are_strings ? text_of(headers) : "";
    if (!are_strings || text.size() > core::max_headers_bytes) {
        throw core::invalid_argument("headers must be an object of named strings, of at most " +
                                     std::to_string(core::max_headers_bytes) + " bytes");
    }
    return text;
}

json_options::json_options(const function_call& call, std::size_t index,
                           std::span<const char* const> accepted_names)
    : json_options(call, index < call.count() ? call.text(index) : "{}", accepted_names)
{
}

json_options::json_options(const function_call& call, std::string_view text,
                           std::span<const char* const> accepted_names)
    : function_(call.function()), values_(json::parse(text, nullptr, false))
{
    if (!values_.is_object()) {
        throw bad_argument(function_ + ": options must be a JSON object, with any of " +
                           listed(accepted_names));
    }
    for (const auto& member : values_.items()) {
        if (!std::ranges::contains(accepted_names, member.key())) {
            refuse(member.key(), "is not known (the options are " + listed(accepted_names) + ")");
        }
    }
}

const json& json_options::value(const char* name) const
{
    static const json absent;
    const auto member = values_.find(name);
    return member == values_.end() ? absent : *member;
}

std::int64_t json_options::number(const char* name) const
{
    if (!is_whole_number(value(name))) {
        refuse(name, "must be a whole number");
    }
    return value(name).get<std::int64_t>();
}

std::optional<std::int64_t> json_options::number_or_null(const char* name,
                                                         std::int64_t lowest) const
{
    if (!has(name)) {
        return std::nullopt;
    }
    if (number(name) < lowest) {
        refuse(name, "must be at least " + std::to_string(lowest));
    }
    return number(name);
}

std::vector<std::int64_t> json_options::numbers(const char* name) const
{
    if (!has(name)) {
        return {};
    }
    if (!value(name).is_array() || !std::ranges::all_of(value(name), is_whole_number)) {
        refuse(name, "must be an array of whole numbers");
    }
    return value(name).get<std::vector<std::int64_t>>();
}

std::optional<core::exact_time> json_options::seconds(const char* name) const
{
    if (!has(name)) {
        return std::nullopt;
    }
    if (!value(name).is_number()) {
        refuse(name, "must be a number");
    }
    return is_whole_number(value(name)) ? number(name)
                                        : core::length_of_seconds(value(name).get<double>());
}

std::optional<core::exact_time> json_options::positive_seconds(const char* name) const
{
    const std::optional<core::exact_length> length = seconds(name);
    if (length && *length <= core::exact_length()) {
        refuse(name, "must be more than zero");
    }
    return length;
}

std::optional<core::exact_time> json_options::nonnegative_seconds(const char* name) const
{
    const std::optional<core::exact_length> length = seconds(name);
    if (length && *length < core::exact_length()) {
        refuse(name, "must be zero or more");
    }
    return length;
}

const std::string& json_options::text(const char* name) const
{
    if (!value(name).is_string()) {
        refuse(name, "must be a string");
    }
    return value(name).get_ref<const std::string&>();
}

std::optional<std::string_view> json_options::text_or_null(const char* name) const
{
    return has(name) ? std::optional<std::string_view>(text(name)) : std::nullopt;
}

std::optional<std::vector<std::string>> json_options::texts_or_null(const char* name) const
{
    if (!has(name)) {
        return std::nullopt;
    }
    if (!value(name).is_array() || !std::ranges::all_of(value(name), &json::is_string)) {
        refuse(name, "must be an array of strings");
    }
    return value(name).get<std::vector<std::string>>();
}

bool json_options::flag(const char* name) const
{
    if (has(name) && !value(name).is_boolean()) {
        refuse(name, "must be true or false");
    }
    return value(name) == true;
}

void json_options::require_with(const char* needed, std::initializer_list<const char*> names) const
{
    for (const char* name : names) {
        if (!has(needed) && has(name)) {
            refuse(name, std::string("needs a \"") + needed + "\"");
        }
    }
}

void json_options::refuse_together(const char* name, const char* other) const
{
    if (has(name) && has(other)) {
        refuse(name, std::string("cannot be combined with \"") + other + "\"");
    }
}

void json_options::refuse(const std::string& name, const std::string& reason) const
{
    throw bad_argument(function_ + ": option \"" + name + "\" " + reason);
}

} // namespace skein::extension
