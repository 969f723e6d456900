#include "core/message.hpp"

#include "core/error.hpp"
#include "core/format.hpp"
#include "core/json.hpp"

#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace skein::core {

namespace {

bool is_identifier(std::string_view text)
{
    const auto is_letter = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
    };
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    return !text.empty() && text.size() <= 30 && is_letter(text.front()) &&
           std::ranges::all_of(text, [&](char c) { return is_letter(c) || is_digit(c); });
}

std::string in_lower_case(std::string_view text)
{
    std::string lower(text);
    for (char& c : lower) {
        c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    return lower;
}

using nlohmann::json;

std::string text_of(const json& value)
{
    return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

bool is_decodable(std::string_view text)
{
    try {
        require_json(text);
        return true;
    } catch (const invalid_payload&) {
        return false;
    }
}

/// Returns the message's headers plus its original group and number, unless an earlier move has
/// already recorded those.
json headers_of(const claimed_message& failed)
{
    json headers = json::parse(failed.metadata.headers.value_or("{}"), nullptr, false);
    if (!headers.is_object()) {
        headers = json::object(); // another program may have written anything
    }
    if (!headers.contains("skein-group")) {
        headers["skein-group"] = failed.fence.group_id;
        headers["skein-seq"] = std::to_string(failed.fence.seq);
    }
    return headers;
}

} // namespace

void require_priority(std::string_view argument, std::int64_t priority)
{
    if (priority < 0 || priority > 4) {
        throw invalid_argument(
            core::format("{}: {} is not accepted; expected 0 to 4", argument, priority));
    }
}

bool is_prefix(std::string_view text)
{
    // SQLite reserves names that begin like this.
    return is_identifier(text) && !in_lower_case(text).starts_with("sqlite_");
}

std::string checked_prefix(std::string_view text)
{
    if (!is_prefix(text)) {
        throw invalid_argument(
            "prefix: \"" + std::string(text) +
            "\" is not accepted; expected a letter or underscore, followed by up to 29 letters, "
            "digits and underscores. It must not start with sqlite_");
    }
    return in_lower_case(text);
}

moved_message as_message(const claimed_message& failed, std::string_view error)
{
    json headers = headers_of(failed);
    headers["skein-error"] = error;
    return {failed.payload, text_of(headers)};
}

moved_message as_job(const claimed_message& failed)
{
    json headers = headers_of(failed);
    if (is_decodable(failed.payload)) {
        return {failed.payload, text_of(headers)};
    }
    try {
        std::string payload = json(failed.payload).dump();
        headers["skein-encoding"] = "text";
        return {std::move(payload), text_of(headers)};
    } catch (const json::type_error&) { // not UTF-8
        headers["skein-encoding"] = "base64";
        return {'"' + absl::Base64Escape(failed.payload) + '"', text_of(headers)};
    }
}

} // namespace skein::core
