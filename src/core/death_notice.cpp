#include "core/death_notice.hpp"

#include "core/json.hpp"

#include <nlohmann/json.hpp>

namespace skein::core {

std::string write_death_notice(std::int64_t id, std::string_view queue, std::string_view error,
                               std::string_view payload)
{
    using nlohmann::json;
    const auto quoted = [](std::string_view text) {
        return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
    };
    const std::string start = R"({"id":)" + std::to_string(id) + R"(,"queue":)" + quoted(queue) +
                              R"(,"error":)" + quoted(error) + R"(,"payload":)";
    const std::string whole =
        start + std::string(payload.substr(0, max_notice_payload_bytes)) + '}';
    // The notice adds a level, so a valid payload may be nested too deep for it.
    const bool fits =
        payload.size() <= max_notice_payload_bytes && is_json(payload) && is_json(whole);
    return fits ? whole : start + "null}";
}

} // namespace skein::core
