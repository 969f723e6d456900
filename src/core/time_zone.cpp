#include "core/time_zone.hpp"

#include "core/error.hpp"
#include "platform/local_time.hpp"

#include <algorithm>

namespace skein::core {

namespace {

constexpr std::int64_t one_day = 86400;

/// Rejects names that leave the database's folder, and the special forms that Abseil accepts:
/// "libc:UTC", "Fixed/UTC+01:00:00", "file:zone" and "localtime".
bool is_name_in_database(std::string_view name)
{
    constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                         "0123456789+-_/";
    return !name.starts_with('/') && !name.contains("//") &&
           name.find_first_not_of(allowed) == std::string_view::npos && name != "localtime";
}

/// Finds, by bisection, the first timestamp after `before` at which the offset changes. The offset
/// at `after` must differ from that at `before`.
std::int64_t change_between(const time_zone& zone, std::int64_t before, std::int64_t after)
{
    const std::int64_t offset = zone.offset_at(before);
    while (after - before > 1) {
        const std::int64_t middle = before + (after - before) / 2;
        (zone.offset_at(middle) == offset ? before : after) = middle;
    }
    return after;
}

time_zone load_zone(std::string_view name)
{
    absl::TimeZone zone;
    if (is_name_in_database(name) && absl::LoadTimeZone({name.data(), name.size()}, &zone)) {
        return time_zone(zone);
    }
    const std::string quoted = '"' + storable_error_text(name) + '"';
    if (absl::LoadTimeZone("Etc/GMT-14", &zone)) { // every database has this one
        throw invalid_argument("the system's time zone database has no zone " + quoted);
    }
    throw invalid_argument("there is no zone " + quoted +
                           ", because the system has no time zone database; set TZDIR to a folder "
                           "of IANA's zoneinfo files");
}

} // namespace

std::int64_t time_zone::offset_at(std::int64_t timestamp) const
{
    const absl::Time time = absl::FromUnixSeconds(timestamp);
    if (zone_) {
        return zone_->At(time).offset;
    }
    const std::optional<std::int64_t> offset = platform::local_offset_at(timestamp);
    return offset ? *offset : absl::LocalTimeZone().At(time).offset;
}

time_zone find_time_zone(std::string_view name)
{
    if (!name.empty()) {
        return load_zone(name);
    }
    platform::reload_local_zone();
    return {};
}

// No clock is a day or more away from UTC, and no zone changes its clocks twice within two days.
local_time_lookup look_up_local_time(const time_zone& zone, std::int64_t local)
{
    using enum local_time_lookup::kind;
    const std::int64_t before = zone.offset_at(local - one_day);
    const std::int64_t after = zone.offset_at(local + one_day);
    if (before == after) {
        return {once, local - before, local - before, local, local};
    }
    const std::int64_t change = change_between(zone, local - one_day, local + one_day);
    const std::int64_t begin = change + std::min(before, after);
    const std::int64_t end = change + std::max(before, after);
    if (local < begin || local >= end) {
        const std::int64_t timestamp = local - (local < begin ? before : after);
        return {once, timestamp, timestamp, local, local};
    }
    if (before < after) {
        return {missing, change, change, begin, end};
    }
    return {twice, local - before, local - after, begin, end};
}

} // namespace skein::core
