#include "core/death_notice.hpp"
#include "core/json.hpp"
#include "core/json_parts.hpp"

#include <skein/death_notice.hpp>
#include <skein/error.hpp>

#include <nlohmann/json.hpp>

#include <cstddef>
#include <map>
#include <vector>

namespace skein::inline v1_0 {

std::string payload_codec<death_notice>::encode(const death_notice& notice)
{
    return core::write_death_notice(notice.id, notice.queue, notice.error,
                                    notice.payload.value_or("null"));
}

/// Splits the text instead of parsing it, which would change the numbers of the payload.
death_notice payload_codec<death_notice>::decode(std::string_view text)
{
    using nlohmann::json;
    const auto refusal = [] {
        return error(errc::invalid_payload, "payload: it is not the notice of a death, which is a "
                                            "JSON object with id, queue, error and payload");
    };
    if (!core::is_json(text) || text[text.find_first_not_of(" \t\r\n")] != '{') {
        throw refusal();
    }
    const std::vector<std::string_view> parts = core::split_json(text);
    std::map<std::string_view, std::string_view> members;
    for (std::size_t index = 0; index + 1 < parts.size(); index += 2) {
        members[parts[index]] = parts[index + 1];
    }
    const json id = json::parse(members[R"("id")"], nullptr, false);
    const json queue = json::parse(members[R"("queue")"], nullptr, false);
    const json reason = json::parse(members[R"("error")"], nullptr, false);
    const std::string_view payload = members[R"("payload")"];
    if (!id.is_number_integer() || !queue.is_string() || !reason.is_string() || payload.empty()) {
        throw refusal();
    }
    return {.id = id.get<std::int64_t>(),
            .queue = queue.get<std::string>(),
            .error = reason.get<std::string>(),
            .payload = payload == "null" ? std::nullopt : std::optional<std::string>(payload)};
}

} // namespace skein::inline v1_0
