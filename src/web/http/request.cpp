#include "web/http/request.hpp"

#include "text/percent_codes.hpp"
#include "text/typed_values.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <set>

namespace skein::web {

namespace {

/// In forms, a plus stands for a space.
std::string decoded(std::string_view field)
{
    std::string spaced(field);
    std::ranges::replace(spaced, '+', ' ');
    return text::percent_decoded(spaced);
}

std::int64_t whole_number(std::string_view name, std::string_view digits)
{
    const std::optional<std::int64_t> number = text::parse_integer(digits);
    if (!number) {
        throw error(errc::invalid_argument, std::string(name) + ": expected a whole number, not '" +
                                                std::string(digits) + "'");
    }
    return *number;
}

} // namespace

form::form(std::initializer_list<std::pair<std::string_view, std::string_view>> fields)
{
    for (const auto& [name, value] : fields) {
        fields_.emplace_back(name, value);
    }
}

form form::parse(std::string_view text)
{
    form result;
    while (!text.empty()) {
        const std::string_view field = text.substr(0, text.find('&'));
        const std::string_view name = field.substr(0, field.find('='));
        if (!field.empty()) {
            const std::string_view value = field.substr(std::min(field.size(), name.size() + 1));
            std::string key = decoded(name);
            // People paste a token into the address, and random ones often have a plus.
            std::string content = key == "token" ? text::percent_decoded(value) : decoded(value);
            if (key.ends_with('*')) {
                key.pop_back();
                content = text::percent_decoded(content);
            }
            result.fields_.emplace_back(std::move(key), std::move(content));
        }
        text.remove_prefix(std::min(text.size(), field.size() + 1));
    }
    return result;
}

std::string_view form::operator[](std::string_view name) const noexcept
{
    return find(name).value_or(std::string_view{});
}

std::optional<std::string_view> form::find(std::string_view name) const noexcept
{
    const auto match = std::ranges::find(
        fields_, name, [](const auto& field) { return std::string_view(field.first); });
    return match == fields_.end() || match->second.empty()
               ? std::nullopt
               : std::optional<std::string_view>(match->second);
}

std::optional<std::int64_t> form::number(std::string_view name) const
{
    const std::optional<std::string_view> text = find(name);
    return text ? std::optional(whole_number(name, *text)) : std::nullopt;
}

std::vector<std::int64_t> form::numbers(std::string_view name) const
{
    std::vector<std::int64_t> result;
    for (const std::string& value : values(name)) {
        result.push_back(whole_number(name, value));
    }
    return result;
}

void form::refuse_repeats(std::optional<std::string_view> list) const
{
    std::set<std::pair<std::string_view, std::string_view>> seen;
    for (const auto& [name, value] : fields_) {
        if (!seen.emplace(name, name == list ? value : std::string_view()).second) {
            throw error(errc::invalid_argument, name + ": it is given twice");
        }
    }
}

std::vector<std::string> form::values(std::string_view name) const
{
    std::vector<std::string> result;
    for (const auto& [key, value] : fields_) {
        if (key == name) {
            result.push_back(value);
        }
    }
    return result;
}

form form::with(std::string_view name, std::string_view value) const
{
    form result = *this;
    std::erase_if(result.fields_, [&](const auto& field) { return field.first == name; });
    if (!value.empty()) {
        result.fields_.emplace_back(name, value);
    }
    return result;
}

std::string form::text() const
{
    std::string result;
    for (const auto& [name, value] : fields_) {
        result += (result.empty() ? "" : "&") + text::percent_encoded(name) + '=' +
                  text::percent_encoded(value);
    }
    return result;
}

std::string url(std::string_view page, const form& query)
{
    const std::string text = query.text();
    const std::string address = page.empty() ? "./" : std::string(page);
    return text.empty() ? address : address + '?' + text;
}

} // namespace skein::web
