#pragma once

#include "backend/lock.hpp"
#include "core/error.hpp"
#include "core/job.hpp"
#include "core/names.hpp"
#include "runtime/engine.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>
#include <skein/maintenance.hpp>
#include <skein/named_lock.hpp>

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

namespace skein::arguments {

// The argument checks that several features share. A `checked_` function validates a public
// argument and returns the form that engines take. A `require_` function only validates.

/// Returns `errc::invalid_payload`, with advice if the payload is binary.
[[nodiscard]] error to_public_error(const core::invalid_payload& refused);

/// Runs a check from `core`, and translates its exceptions to the public `errc::invalid_argument`
/// and `errc::invalid_payload`.
template <class Check>
auto checked(Check check)
{
    try {
        return check();
    } catch (const core::invalid_argument& misuse) {
        throw error(errc::invalid_argument, misuse.what());
    } catch (const core::invalid_payload& refused) {
        throw to_public_error(refused);
    }
}

/// Which durations an argument accepts. NaN is never accepted.
enum class accepted_length { any, zero_or_more, more_than_zero };

/// Checks a duration. Throws `errc::invalid_argument`, naming the argument.
duration checked_length(std::string_view argument, duration length, accepted_length accepted);

/// Like `checked_length`, but returns whole seconds, rounded up and clamped to their range.
[[nodiscard]] std::int64_t checked_seconds(std::string_view argument, duration length,
                                           accepted_length accepted);

/// Converts the lifetime of a result to whole seconds, where 0 means forever. Throws
/// `errc::invalid_argument`, naming the argument.
[[nodiscard]] std::int64_t checked_result_ttl(std::string_view argument, time_to_live ttl);

/// A text argument, with its name for error messages.
struct named_text {
    std::string_view argument;
    std::string_view text;
};

/// Checks that all texts fit into a row of `limit` bytes, by their sizes alone. Throws
/// `errc::payload_too_large` if they do not and the payload is the longest. Otherwise it throws
/// `errc::invalid_argument`, naming the longest argument.
void require_room(std::size_t limit, std::string_view payload,
                  std::initializer_list<named_text> others = {});

/// Checks that all texts fit into a row of this database.
inline void require_room(const runtime::engine& database, std::string_view payload,
                         std::initializer_list<named_text> others = {})
{
    require_room(database.length_limit(), payload, others);
}

/// Throws `errc::invalid_argument` if `core::counted_length` of the name exceeds the limit.
void require_counted_length(std::string_view argument, std::string_view name, std::size_t limit);

/// Checks the length of a name or a key. A short one needs no counting.
inline void require_name(std::string_view argument, std::string_view name,
                         std::size_t limit = core::max_name_bytes)
{
    if (name.size() > limit / core::escaped_byte_length) {
        require_counted_length(argument, name, limit);
    }
}

/// Checks the size of a key or of a worker's name, and returns it.
[[nodiscard]] inline std::string_view checked_short(std::string_view argument, std::string_view key)
{
    if (key.size() > core::max_name_bytes) {
        require_counted_length(argument, key, core::max_name_bytes);
    }
    return key;
}

/// Checks the size of a key in options, and returns a view of it.
[[nodiscard]] inline std::optional<std::string_view>
checked_key(std::string_view argument, const std::optional<std::string>& key)
{
    return key ? std::optional(checked_short(argument, *key)) : std::nullopt;
}

/// Checks and copies the name of a worker. An empty one stands for that of the process.
[[nodiscard]] std::string owned_worker(const runtime::engine& database, const std::string& worker);

/// Checks a name with `require_name`, and copies it.
[[nodiscard]] std::string owned_name(std::string_view argument, std::string_view name);

/// Checks a text with `require_room`, and copies it.
[[nodiscard]] std::string owned_text(const runtime::engine& database, std::string_view argument,
                                     std::string_view text);

/// Checks and copies an optional text of a filter.
[[nodiscard]] std::optional<std::string>
owned_condition(const runtime::engine& database, std::string_view argument,
                const std::optional<std::string_view>& text);

/// Checks and copies a substring to search for. Throws `errc::invalid_argument` if it is empty,
/// since it would match everything.
[[nodiscard]] std::optional<std::string> owned_part(const runtime::engine& database,
                                                    std::string_view argument,
                                                    const std::optional<std::string_view>& text);

/// Checks the size limit of a page. Throws `errc::invalid_argument`.
[[nodiscard]] std::int64_t checked_limit(std::size_t limit);

/// The most items that one claim or read may return. It bounds how long a claim holds the write
/// lock.
inline constexpr std::size_t max_claim_count = 1000;

/// Throws `errc::invalid_argument` unless the count is from 1 to `max_claim_count`.
[[nodiscard]] std::size_t checked_max_count(std::size_t max_count);

/// Converts a public time limit. Zero or less means not to wait, and 100 years or more means no
/// limit. Throws `errc::invalid_argument` for NaN.
[[nodiscard]] runtime::timeout checked_timeout(duration limit);

/// Converts `retention::older_than` to whole seconds, rounded up. Throws `errc::invalid_argument`
/// if it is negative.
[[nodiscard]] std::int64_t checked_age(duration older_than);
[[nodiscard]] std::optional<std::int64_t> checked_age(const std::optional<duration>& older_than);

/// Converts `retention::keep`, clamped to the range of a database integer.
[[nodiscard]] std::optional<std::int64_t>
checked_keep(const std::optional<std::size_t>& keep) noexcept;

/// Checks the limits for dead letters or notifications. Throws `errc::invalid_argument`, also if no
/// limit is given.
[[nodiscard]] core::retention_limits checked_limits(const retention& limits);

/// Checks and copies the arguments of a lock. Throws `errc::invalid_argument`.
[[nodiscard]] backend::lock_settings checked_lock(const runtime::engine& database,
                                                  std::string_view name, duration ttl,
                                                  std::string_view owner);

} // namespace skein::arguments
