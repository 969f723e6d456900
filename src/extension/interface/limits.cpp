// What limits work: locks, rate limits, and the stored settings of queues and keys.

#include "extension/interface/interface.hpp"

#include "core/error.hpp"
#include "extension/functions/functions.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/locks.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/death_notices.hpp"
#include "sqlite/store/queue/settings.hpp"
#include "sqlite/store/rate_limits.hpp"

#include <array>
#include <cmath>
#include <limits>
#include <string>

namespace skein::extension {

namespace {

/// Calls `work` with the session, the request, and whether its owner holds the lock.
template <class Work>
auto with_lock_request(function_call& call, Work work)
{
    store::lock_request request{checked_name("name", call.text(0)), call.text(1)};
    const std::int64_t ttl = positive_length_of(call, 2, "ttl_s").rounded_up();
    return call.host().atomically_anywhere([&] {
        sqlite::session& db = call.host().tables();
        request.ttl = whole_seconds_from(call.exact_now(), ttl);
        const auto holder = store::find_lock_holder(db, request.name, call.now());
        return work(db, request, holder && holder->owner == request.owner);
    });
}

/// An owner that asks again may have missed the first answer, and so gets a new fence and expiry.
void acquire_lock(function_call& call)
{
    const store::lock_attempt attempt = with_lock_request(
        call, [&](sqlite::session& db, const store::lock_request& request, bool is_holder) {
            if (is_holder) {
                sqlite::sql::locks::release(db, {.name = request.name, .owner = request.owner});
            }
            return store::acquire_lock(db, request, call.now());
        });
    if (attempt.is_held) {
        call.result(attempt.fence.value_or(0));
    } else {
        call.result_null();
    }
}

void renew_lock(function_call& call)
{
    call.result(with_lock_request(
        call, [&](sqlite::session& db, const store::lock_request& request, bool is_holder) {
            return is_holder && store::renew_lock(db, request, call.now());
        }));
}

/// Rounds as the library does, because the period is part of what identifies a paced limit.
core::pace checked_pace(std::int64_t permits, double seconds, std::int64_t burst)
{
    const double microseconds = std::ceil(seconds * 1e6);
    const std::int64_t per = microseconds < 0x1p63 ? static_cast<std::int64_t>(microseconds)
                                                   : std::numeric_limits<std::int64_t>::max();
    const core::pace rate{permits, per, burst};
    if (!rate.is_valid()) {
        throw core::invalid_argument(core::absurd_burst_error(rate));
    }
    return rate;
}

result_rows try_rate_limit(function_call& call)
{
    const std::string_view name = checked_name("name", call.text(0));
    const std::int64_t permits = call.integer(1);
    const core::exact_length per = positive_length_of(call, 2, "per_s");
    const auto burst = json_options(call, 3, std::array{"burst"}).number_or_null("burst", 1);
    if (permits < 1) {
        throw core::invalid_argument("permits must be at least 1");
    }
    if (!burst && per.rounded_up() > core::max_window) {
        throw core::invalid_argument("per_s" + std::string(core::long_window_error));
    }
    return call.host().atomically(call, [&]() -> result_rows {
        sqlite::session& db = call.host().tables();
        const core::exact_time now = call.exact_now();
        const store::permit_attempt attempt =
            burst ? store::take_paced_permit(
                        db, name, checked_pace(permits, call.number(2), *burst), now.microseconds())
                  : store::take_window_permit_and_prune(db, {name, permits, per.rounded_up()},
                                                        now.second);
        if (attempt.is_taken) {
            return {{std::int64_t{1}, 0.0}};
        }
        const core::exact_time free_at =
            burst ? core::exact_time::from_microseconds(attempt.free_at) : attempt.free_at;
        return {{std::int64_t{0}, core::seconds_of_length(core::length_between(now, free_at))}};
    });
}

store::stored_settings settings_of(const json_options& options)
{
    options.require_with("permits", {"per_s", "burst"});
    options.require_with("per_s", {"permits"});
    store::stored_settings settings{.concurrency = options.number_or_null("concurrency", 1),
                                    .key_concurrency =
                                        options.number_or_null("key_concurrency", 1)};
    if (options.positive_seconds("per_s")) {
        settings.rate =
            checked_pace(options.number_or_null("permits", 1).value_or(1), options.value("per_s"),
                         options.number_or_null("burst", 1).value_or(1));
    }
    return settings;
}

core::capacity capacity_of(const json_options& options)
{
    core::capacity limits{.max_jobs = options.number_or_null("max_jobs", 1),
                          .max_bytes = options.number_or_null("max_bytes", 1),
                          .max_dead_letters = options.number_or_null("max_dead_letters", 1)};
    if (options.has("when_full")) {
        limits.when_full = options.choice(
            "when_full",
            std::array{overflow_policy::wait, overflow_policy::refuse,
                       overflow_policy::drop_oldest},
            [](overflow_policy policy) { return core::text_of(policy); },
            R"("wait", "refuse" or "drop_oldest")");
    }
    if (limits.when_full != overflow_policy::wait && !limits.max_jobs && !limits.max_bytes) {
        options.refuse("when_full", R"(needs "max_jobs" or "max_bytes")");
    }
    return limits;
}

constexpr std::array queue_setting_names{"concurrency",     "permits",         "per_s",
                                         "burst",           "key_concurrency", "max_jobs",
                                         "max_bytes",       "when_full",       "max_dead_letters",
                                         "keep_finished_s", "on_death"};
constexpr std::array key_setting_names{"concurrency"};

void replace_settings(function_call& call)
{
    const std::string_view queue = checked_name("queue", call.text(0));
    const json_options options(call, 1, queue_setting_names);
    const store::stored_settings settings = settings_of(options);
    const core::capacity limits = capacity_of(options);
    const auto retention = rounded_up(options.positive_seconds("keep_finished_s"));
    const auto on_death = options.text_or_null("on_death").transform([](std::string_view name) {
        return checked_name("on_death", name);
    });
    call.result(call.host().atomically_anywhere([&] {
        constexpr std::int64_t jobs_per_slice = 10'000;
        sqlite::session& db = call.host().tables();
        const bool has_changed =
            store::replace_settings(db, queue, settings, limits, retention, call.exact_now());
        for (bool has_more = limits.is_set(); has_more;) {
            has_more = store::count_earlier_jobs(db, queue, jobs_per_slice);
        }
        return store::set_notice_queue(db, queue, on_death) || has_changed;
    }));
}

void replace_key_settings(function_call& call)
{
    const std::string_view queue = checked_name("queue", call.text(0));
    const std::string_view key = checked_name("key", call.text(1));
    const auto limit = json_options(call, 2, key_setting_names).number_or_null("concurrency", 0);
    call.result(call.host().atomically_anywhere(
        [&] { return store::set_key_limit(call.host().tables(), queue, key, limit); }));
}

std::vector<column_value> limit_and_rate(const store::stored_settings& settings)
{
    if (!settings.rate) {
        return {nullable(settings.concurrency), {}, {}, {}};
    }
    return {nullable(settings.concurrency), settings.rate->permits,
            static_cast<double>(settings.rate->per) / 1e6, settings.rate->burst};
}

result_rows read_queue_settings(function_call& call)
{
    const std::string_view queue = checked_name("queue", call.text(0));
    sqlite::session& db = call.host().tables_to_read();
    const store::stored_settings settings = store::find_queue_settings(db, queue);
    const auto stored = sqlite::sql::queue::capacity::find(db, {.queue = queue});
    const core::capacity limits = stored ? core::capacity_in(*stored) : core::capacity();
    std::vector<column_value> row = limit_and_rate(settings);
    row.insert(row.end(),
               {nullable(settings.key_concurrency), nullable(limits.max_jobs),
                nullable(limits.max_bytes), std::string(core::text_of(limits.when_full)),
                nullable(limits.max_dead_letters), nullable(store::find_keep_finished(db, queue)),
                nullable(store::find_notice_queue(db, queue))});
    return {row};
}

result_rows read_key_settings(function_call& call)
{
    const std::string_view queue = checked_name("queue", call.text(0));
    const std::string_view key = checked_name("key", call.text(1));
    return {{nullable(sqlite::sql::queue::settings::find_key_limit(call.host().tables_to_read(),
                                                                   {.queue = queue, .key = key}))}};
}

} // namespace

interface_functions limit_interface()
{
    return {.values = {{"skein_lock_acquire", {"name", "owner", "ttl_s"}, acquire_lock},
                       {"skein_lock_renew", {"name", "owner", "ttl_s"}, renew_lock},
                       {"skein_lock_release", {"name", "owner"}, release_lock},
                       {"skein_replace_settings", {"queue", "options"}, replace_settings},
                       {"skein_replace_key_settings",
                        {"queue", "key", "options"},
                        replace_key_settings}},
            .tables = {{.name = "skein_rate_limit_try",
                        .parameters = {"name", "permits", "per_s", "options"},
                        .optional_count = 1,
                        .columns = {"is_taken", "retry_after_s"},
                        .writes = true,
                        .run = try_rate_limit},
                       {.name = "skein_settings",
                        .parameters = {"queue"},
                        .columns = {queue_setting_names.begin(), queue_setting_names.end()},
                        .run = read_queue_settings},
                       {.name = "skein_settings_of_key",
                        .parameters = {"queue", "key"},
                        .columns = {key_setting_names.begin(), key_setting_names.end()},
                        .run = read_key_settings}}};
}

} // namespace skein::extension
