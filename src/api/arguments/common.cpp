#include "api/arguments/common.hpp"

#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "text/advice.hpp"

#include <skein/error.hpp>

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>

namespace skein::arguments {

namespace {

bool is_accepted(duration length, accepted_length accepted) noexcept
{
    switch (accepted) {
    case accepted_length::any:
        break;
    case accepted_length::zero_or_more:
        return length >= duration::zero();
    case accepted_length::more_than_zero:
        return length > duration::zero();
    }
    return !std::isnan(length.count());
}

std::string_view name_of(accepted_length accepted) noexcept
{
    switch (accepted) {
    case accepted_length::any:
        break;
    case accepted_length::zero_or_more:
        return "zero or more";
    case accepted_length::more_than_zero:
        return "more than zero";
    }
    return "any number";
}

// Reserves room in a row for a worker's name or a lock token, and for SQLite's record header.
constexpr std::size_t row_overhead = 1024;

// Longer timeouts count as unlimited, which keeps all others within the range of nanoseconds.
constexpr duration unlimited_from = std::chrono::hours{24 * 365 * 100};

std::int64_t clamped_count(std::size_t count) noexcept
{
    constexpr std::uint64_t largest = std::numeric_limits<std::int64_t>::max();
    return static_cast<std::int64_t>(std::min<std::uint64_t>(count, largest));
}

} // namespace

error to_public_error(const core::invalid_payload& refused)
{
    std::string message = refused.what();
    if (refused.is_binary()) {
        message += text::binary_payload_advice;
    }
    return {errc::invalid_payload, message};
}

duration checked_length(std::string_view argument, duration length, accepted_length accepted)
{
    if (!is_accepted(length, accepted)) {
        throw error(errc::invalid_argument,
                    std::string(argument) + ": " + runtime::seconds_text(length) +
                        " is not accepted; expected " + std::string(name_of(accepted)));
    }
    return length;
}

std::int64_t checked_seconds(std::string_view argument, duration length, accepted_length accepted)
{
    return runtime::whole_seconds(checked_length(argument, length, accepted));
}

std::int64_t checked_result_ttl(std::string_view argument, time_to_live ttl)
{
    const duration length = checked_length(argument, ttl.value_or(std::chrono::days{7}),
                                           accepted_length::more_than_zero);
    return length < forever ? runtime::whole_seconds(length) : 0;
}

void require_room(std::size_t limit, std::string_view payload,
                  std::initializer_list<named_text> others)
{
    named_text longest{"payload", payload};
    std::size_t taken = row_overhead + payload.size();
    for (const named_text& other : others) {
        taken += other.text.size();
        if (other.text.size() > longest.text.size()) {
            longest = other;
        }
    }
    if (taken <= limit) {
        return;
    }
    // If the other texts are too long by themselves, ignore them here. They are reported once this
    // text has been shortened.
    const std::size_t others_take = taken - longest.text.size();
    const std::size_t beside = others_take < limit ? others_take : row_overhead;
    const std::size_t accepted = limit > beside ? limit - beside : 0;
    throw error(longest.argument == "payload" ? errc::payload_too_large : errc::invalid_argument,
                std::string(longest.argument) + ": " + std::to_string(longest.text.size()) +
                    " bytes; at most " + std::to_string(accepted) + " are accepted");
}

void require_counted_length(std::string_view argument, std::string_view name, std::size_t limit)
{
    const bool is_too_long = name.size() > limit;
    if (is_too_long || core::counted_length(name) > limit) {
        throw error(
            errc::invalid_argument,
            std::string(argument) + ": " + std::to_string(name.size()) + " bytes; at most " +
                std::to_string(limit) + " are accepted" +
                (is_too_long ? "" : ", and each NUL or byte that is not UTF-8 counts as 4"));
    }
}

std::string owned_worker(const runtime::engine& database, const std::string& worker)
{
    return worker.empty() ? database.process_name()
                          : owned_text(database, "worker", checked_short("worker", worker));
}

std::string owned_name(std::string_view argument, std::string_view name)
{
    require_name(argument, name);
    return std::string(name);
}

std::string owned_text(const runtime::engine& database, std::string_view argument,
                       std::string_view text)
{
    require_room(database, {}, {{argument, text}});
    return std::string(text);
}

std::optional<std::string> owned_condition(const runtime::engine& database,
                                           std::string_view argument,
                                           const std::optional<std::string_view>& text)
{
    return text ? std::optional(owned_text(database, argument, *text)) : std::nullopt;
}

std::optional<std::string> owned_part(const runtime::engine& database, std::string_view argument,
                                      const std::optional<std::string_view>& text)
{
    if (text && text->empty()) {
        throw error(errc::invalid_argument, std::string(argument) + ": must not be empty");
    }
    return owned_condition(database, argument, text);
}

std::int64_t checked_limit(std::size_t limit)
{
    if (limit == 0) {
        throw error(errc::invalid_argument, "limit: 0 is not accepted; expected 1 or more");
    }
    return clamped_count(limit);
}

std::size_t checked_max_count(std::size_t max_count)
{
    if (max_count == 0 || max_count > max_claim_count) {
        throw error(errc::invalid_argument, "max_count: " + std::to_string(max_count) +
                                                " is not accepted; expected 1 to " +
                                                std::to_string(max_claim_count));
    }
    return max_count;
}

runtime::timeout checked_timeout(duration limit)
{
    if (std::isnan(limit.count())) {
        throw error(errc::invalid_argument, "limit: not a number; expected a duration");
    }
    if (limit >= unlimited_from) {
        return {};
    }
    if (limit <= duration::zero()) {
        return {runtime::steady_time::duration::zero()};
    }
    return {std::chrono::ceil<runtime::steady_time::duration>(limit)};
}

std::int64_t checked_age(duration older_than)
{
    return checked_seconds("older_than", older_than, accepted_length::zero_or_more);
}

std::optional<std::int64_t> checked_age(const std::optional<duration>& older_than)
{
    return older_than ? std::optional(checked_age(*older_than)) : std::nullopt;
}

std::optional<std::int64_t> checked_keep(const std::optional<std::size_t>& keep) noexcept
{
    return keep ? std::optional(clamped_count(*keep)) : std::nullopt;
}

core::retention_limits checked_limits(const retention& limits)
{
    if (!limits.older_than && !limits.keep) {
        throw error(errc::invalid_argument,
                    "limits: neither older_than nor keep is given; set at least one of them");
    }
    return {.older_than = checked_age(limits.older_than), .keep = checked_keep(limits.keep)};
}

backend::lock_settings checked_lock(const runtime::engine& database, std::string_view name,
                                    duration ttl, std::string_view owner)
{
    backend::lock_settings settings;
    settings.ttl = checked_seconds("ttl", ttl, accepted_length::more_than_zero);
    settings.name = owned_name("name", name);
    settings.owner = owner.empty() ? database.process_name() : owned_name("owner", owner);
    return settings;
}

} // namespace skein::arguments
