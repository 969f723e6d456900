#include "core/envelope.hpp"

#include "core/error.hpp"
#include "core/json.hpp"
#include "core/json_parts.hpp"

#include <nlohmann/json.hpp>

#include <utility>
#include <vector>

namespace skein::core {

namespace {

std::string string_value(std::string_view quoted)
{
    return !quoted.contains('\\') ? std::string(quoted.substr(1, quoted.size() - 2))
                                  : nlohmann::json::parse(quoted).get<std::string>();
}

std::optional<envelope> read_members(std::string_view text)
{
    envelope members;
    const std::vector<std::string_view> parts = split_json(text);
    for (std::size_t index = 0; index != parts.size(); index += 2) {
        const std::string name = string_value(parts[index]);
        const std::string_view value = parts[index + 1];
        if (name == "kind" && value.front() == '"') {
            members.kind = string_value(value);
        } else if (name == "payload") {
            members.payload = value;
        }
    }
    if (members.kind.empty() || members.payload.empty()) {
        return std::nullopt;
    }
    return members;
}

/// A quick test for the names "kind" and "payload", which may also be written with escapes.
bool may_be_envelope(std::string_view text) noexcept
{
    return (text.contains(R"(kind")") && text.contains(R"(payload")")) ||
           text.contains(R"(\u006)") || text.contains(R"(\u007)");
}

} // namespace

std::optional<envelope> read_envelope(std::string_view text)
{
    const std::size_t at = text.find_first_not_of(" \t\r\n");
    if (at == std::string_view::npos || text[at] != '{' || !may_be_envelope(text)) {
        return std::nullopt;
    }
    try {
        require_json(text);
    } catch (const invalid_payload&) {
        return std::nullopt; // a message, or a job written by another program
    }
    return read_members(text);
}

std::string kind_of(std::string_view payload)
{
    std::optional<envelope> members = read_envelope(payload);
    return members ? std::move(members->kind) : std::string();
}

void require_kind(std::string_view kind)
{
    if (kind.empty()) {
        throw invalid_argument("kind: must not be empty");
    }
    try {
        static_cast<void>(nlohmann::json(kind).dump());
    } catch (const nlohmann::json::exception&) {
        throw invalid_argument("kind: must be valid UTF-8");
    }
}

std::string write_envelope(std::string_view kind, std::string_view payload)
{
    require_kind(kind);
    require_json(payload); // otherwise it could add members to the envelope
    std::string text = R"({"kind":)" + nlohmann::json(kind).dump() + R"(,"payload":)";
    text.reserve(text.size() + payload.size() + 1);
    text += payload;
    text += '}';
    require_json(text); // the envelope is nested one level deeper
    return text;
}

} // namespace skein::core
