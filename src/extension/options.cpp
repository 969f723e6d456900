#include "extension/options.hpp"

#include "core/job_due.hpp"
#include "core/json.hpp"

#include <algorithm>
#include <limits>

namespace skein::extension {

namespace {

std::string listed(std::span<const char* const> names)
{
    std::string list;
    for (const char* name : names) {
        list += (list.empty() ? "" : ", ") + std::string(name);
    }
    return list;
}

} // namespace

json_options::json_options(const function_call& call, std::size_t index,
                           std::span<const char* const> accepted_names, const std::string& example)
    : function_(call.function()),
      values_(index < call.count() ? json::parse(call.text(index), nullptr, false) : json::object())
{
    if (!values_.is_object()) {
        throw bad_argument(function_ + ": options must be a JSON object, such as " + example);
    }
    for (const auto& member : values_.items()) {
        if (std::ranges::find(accepted_names, member.key()) == accepted_names.end()) {
            refuse(member.key(), "is not known; " + listed(accepted_names) + " are");
        }
    }
}

std::optional<std::int64_t> json_options::number_or_null(const char* name) const
{
    const json& value = values_.at(name);
    if (value.is_null()) {
        return std::nullopt;
    }
    // nlohmann::json compares an unsigned number with a signed one as if both were signed.
    constexpr auto largest = std::uint64_t{std::numeric_limits<std::int64_t>::max()};
    const bool is_too_large = value.is_number_unsigned() && value.get<std::uint64_t>() > largest;
    if (!value.is_number_integer() || is_too_large) {
        refuse(name, "must be a whole number");
    }
    return value.get<std::int64_t>();
}

std::int64_t json_options::number(const char* name) const
{
    const std::optional<std::int64_t> value = number_or_null(name);
    if (!value) {
        refuse(name, "must be a whole number");
    }
    return *value;
}

void json_options::read_seconds(const char* name, std::optional<core::exact_time>& target) const
{
    if (!has(name)) {
        return;
    }
    const json& value = values_.at(name);
    if (!value.is_number()) {
        refuse(name, "must be a number");
    }
    target = value.is_number_float() ? core::length_of_seconds(value.get<double>()) : number(name);
}

const std::string& json_options::text(const char* name) const
{
    const json& value = values_.at(name);
    if (!value.is_string()) {
        refuse(name, "must be a text");
    }
    return value.get_ref<const std::string&>();
}

std::optional<std::string_view> json_options::text_or_null(const char* name) const
{
    return values_.at(name).is_null() ? std::nullopt : std::optional<std::string_view>(text(name));
}

std::optional<std::vector<std::string>> json_options::texts_or_null(const char* name) const
{
    const json& value = values_.at(name);
    if (value.is_null()) {
        return std::nullopt;
    }
    const auto is_text = [](const json& element) { return element.is_string(); };
    if (!value.is_array() || !std::ranges::all_of(value, is_text)) {
        refuse(name, "must be an array of texts");
    }
    return value.get<std::vector<std::string>>();
}

bool json_options::flag(const char* name) const
{
    const json& value = values_.at(name);
    if (!value.is_boolean()) {
        refuse(name, "must be true or false");
    }
    return value.get<bool>();
}

std::string json_options::headers(const char* name) const
{
    const json& value = values_.at(name);
    const bool are_texts =
        value.is_object() && !value.contains("") && std::ranges::all_of(value, &json::is_string);
    const std::string text = are_texts ? text_of(value) : "";
    if (!are_texts || text.size() > core::max_headers_bytes) {
        refuse(name, "must be an object of texts that have names, of at most " +
                         std::to_string(core::max_headers_bytes) + " bytes");
    }
    return text;
}

void json_options::refuse_together(const char* name, const char* other) const
{
    if (has(name) && has(other)) {
        refuse(name, std::string("does not go with \"") + other + "\"");
    }
}

void json_options::refuse(const std::string& name, const std::string& reason) const
{
    throw bad_argument(function_ + ": option \"" + name + "\" " + reason);
}

} // namespace skein::extension
