#include "core/occurrence.hpp"

#include <absl/time/time.h>
#include <nlohmann/json.hpp>

namespace skein::core {

std::string with_occurrence(const std::optional<std::string>& headers, std::int64_t occurrence)
{
    nlohmann::json object = nlohmann::json::parse(headers.value_or("{}"), nullptr, false);
    if (!object.is_object()) { // another program has stored it
        object = nlohmann::json::object();
    }
    object[std::string(occurrence_header)] = absl::FormatTime(
        "%E4Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(occurrence), absl::UTCTimeZone());
    return object.dump();
}

std::optional<std::int64_t> read_occurrence(const std::string& value)
{
    absl::Time time;
    if (!absl::ParseTime(absl::RFC3339_sec, value, &time, nullptr)) {
        return std::nullopt;
    }
    return absl::ToUnixSeconds(time);
}

} // namespace skein::core
