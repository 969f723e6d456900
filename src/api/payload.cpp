#include "api/arguments/common.hpp"
#include "core/envelope.hpp"

#include <skein/error.hpp>
#include <skein/payload.hpp>
#include <skein/payload_codec.hpp>

#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include <optional>

namespace skein::detail {

std::string to_base64_string(std::string_view bytes)
{
    return '"' + absl::Base64Escape({bytes.data(), bytes.size()}) + '"';
}

std::string from_base64_string(std::string_view text)
{
    std::string bytes;
    const bool is_quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
    if (is_quoted && absl::Base64Unescape({text.data() + 1, text.size() - 2}, &bytes)) {
        return bytes;
    }
    // Other programs may put spaces around the string, and escape its slashes and line breaks.
    const nlohmann::json value = nlohmann::json::parse(text, nullptr, false);
    if (value.is_string() && absl::Base64Unescape(value.get_ref<const std::string&>(), &bytes)) {
        return bytes;
    }
    throw error(errc::invalid_payload,
                "payload: must be a JSON string in base64, because its codec reads bytes");
}

std::string in_envelope(std::string_view kind, std::string_view text)
{
    return arguments::checked([&] { return core::write_envelope(kind, text); });
}

std::string_view without_envelope(std::string_view kind, std::string_view text)
{
    const std::optional<core::envelope> envelope = core::read_envelope(text);
    if (envelope && envelope->kind != kind) {
        throw error(errc::invalid_payload, "payload: it is of the kind " +
                                               nlohmann::json(envelope->kind).dump() +
                                               "; expected \"" + std::string(kind) + "\"");
    }
    return envelope ? envelope->payload : text;
}

bool is_envelope(std::string_view text)
{
    return core::read_envelope(text).has_value();
}

void refuse_envelope(std::string_view text, std::string_view failure)
{
    throw error(errc::invalid_payload,
                "payload: it is of the kind " + nlohmann::json(core::kind_of(text)).dump() +
                    ", but the type that reads it declares no job_kind, so it can read only "
                    "payloads without a kind" +
                    (failure.empty() ? "" : ". The codec says: ") + std::string(failure));
}

} // namespace skein::detail
