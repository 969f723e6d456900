// Schedules, and the tick that enqueues their jobs.

#include "extension/functions/functions.hpp"

#include "core/cron_occurrence.hpp"
#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "extension/job_keys.hpp"
#include "extension/options.hpp"
#include "extension/type_checks.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/store/schedule/schedules.hpp"
#include "sqlite/store/schedule/tick.hpp"

#include <array>

namespace skein::extension {

namespace {

/// Atomic, since a schedule may move from one table to the other.
template <class Work>
void change_schedules(function_call& call, Work work)
{
    call.result(call.host().atomically_anywhere([&] { return work(call.host().tables()); }));
}

/// The shared format requires the next occurrence to be the first one after now, even for an
/// existing schedule, so occurrences that were missed are lost. `skein_scheduler_add` keeps them.
void register_schedule(function_call& call)
{
    core::new_schedule schedule;
    schedule.name = call.text(0);
    schedule.queue = call.text(1);
    schedule.expression = call.text(2);
    schedule.payload = call.text(3);
    schedule.priority = call.integer(4);
    schedule.expires_in = call.integer_or_null(5);
    if (call.count() > 6) {
        schedule.max_attempts = call.integer(6);
    }
    change_schedules(call, [&](sqlite::session& db) {
        store::register_schedule(db, schedule, call.now());
        return true;
    });
}

void unregister(function_call& call)
{
    const std::string_view name = call.text(0);
    change_schedules(call, [&](sqlite::session& db) { return store::remove_schedule(db, name); });
}

void pause(function_call& call)
{
    const std::string_view name = call.text(0);
    change_schedules(call, [&](sqlite::session& db) { return store::pause_schedule(db, name); });
}

void enable(function_call& call)
{
    const std::string_view name = call.text(0);
    change_schedules(call, [&](sqlite::session& db) { return store::enable_schedule(db, name); });
}

void resume(function_call& call)
{
    const std::string_view name = call.text(0);
    change_schedules(
        call, [&](sqlite::session& db) { return store::resume_schedule(db, name, call.now()); });
}

/// NULL leaves a value as it is, unless the `touch_…` number after it is not 0.
void update(function_call& call)
{
    const std::string_view name = call.text(0);
    core::schedule_change change;
    change.expression = call.text_or_null(1);
    change.payload = call.text_or_null(2);
    change.priority = call.integer_or_null(3);
    const std::optional<std::int64_t> expires_in = call.integer_or_null(4);
    if (call.integer(5) != 0) {
        change.expires_in = expires_in;
    }
    if (call.count() > 6) {
        const std::optional<std::int64_t> max_attempts = call.integer_or_null(6);
        if (call.integer(7) != 0) {
            change.max_attempts = max_attempts.value_or(core::new_schedule().max_attempts);
        }
    }
    change_schedules(call, [&](sqlite::session& db) {
        return store::update_schedule(db, name, change, call.now());
    });
}

json to_json(const core::schedule& schedule)
{
    return {{"cron_expr", schedule.expression},
            {"enabled", schedule.is_enabled},
            {"expires_s", or_null(schedule.expires_in)},
            {"max_attempts", schedule.max_attempts},
            {"name", schedule.name},
            {"next_fire_at", or_null(schedule.next_fire_at)},
            {"payload", schedule.payload},
            {"priority", schedule.priority},
            {"queue", schedule.queue}};
}

void list_schedules(function_call& call)
{
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, "_honker_scheduler_tasks", type_checks::schedules, {.only_enabled = false});
    json list = json::array();
    for (const core::schedule& schedule : store::list_schedules(db)) {
        list.push_back(to_json(schedule));
    }
    call.result(text_of(list));
}

void soonest(function_call& call)
{
    sqlite::session& db = call.host().tables_to_read();
    const std::optional<std::int64_t> next = sqlite::sql::schedule::read::soonest(db);
    if (!next) {
        require_types(db, "_honker_scheduler_tasks", type_checks::schedules,
                      {.only_enabled = true});
    }
    call.result(next.value_or(0));
}

json to_json(const store::schedule_fire& fire)
{
    return {{"fire_at", fire.fire_at},
            {"job_id", fire.job},
            {"name", fire.name},
            {"queue", fire.queue}};
}

void tick(function_call& call)
{
    const std::int64_t due = call.integer(0);
    call.result(call.host().atomically(call, [&] {
        sqlite::session& db = call.host().tables();
        if (sqlite::sql::schedule::read::count_due(db, {.now = due}) > 0) {
            call.host().require_room(0);
        }
        const store::tick_outcome outcome = store::tick_schedules(db, due, call.now());
        store::require_no_refusal(outcome);
        json fires = json::array();
        for (const store::schedule_fire& fire : outcome.fires) {
            fires.push_back(to_json(fire));
        }
        return text_of(fires);
    }));
}

void cron_next_after(function_call& call)
{
    const std::string_view text = call.text(0);
    const std::int64_t after = call.integer(1);
    const core::cron_expression expression = core::parse_cron(text, core::cron_grammar::extended);
    const auto next =
        core::next_occurrence(expression, core::find_time_zone(expression.zone), after);
    if (!next) {
        throw core::invalid_argument("\"" + expression.text +
                                     "\" has no occurrence within 100 years");
    }
    call.result(*next);
}

// The functions below have the options that only skein understands: an end, a number of runs,
// policies, and the keys and headers of their jobs.

constexpr std::array schedule_options{"priority",
                                      "expires_s",
                                      "max_attempts",
                                      "ends_at",
                                      "runs",
                                      "missed",
                                      "grace_s",
                                      "overlap",
                                      "unique_key",
                                      "unique_holds_while_running",
                                      "unique_replaces_payload",
                                      "unique_moves_due_time",
                                      "unique_period_s",
                                      "concurrency_key",
                                      "concurrency_limit",
                                      "headers",
                                      "match_both_days"};

void read_options(const json_options& options, core::new_schedule& schedule)
{
    options.read_number("priority", schedule.priority);
    schedule.max_attempts = core::default_max_attempts;
    options.read_number("max_attempts", schedule.max_attempts);
    schedule.grace = rounded_up(options.nonnegative_seconds("grace_s")).value_or(schedule.grace);
    schedule.expires_in = rounded_up(options.seconds("expires_s"));
    if (const std::optional<core::exact_time> end = options.seconds("ends_at")) {
        schedule.ends_at = end->second;
    }
    schedule.runs = options.number_or_null("runs");
    const auto as_text = [](auto choice) { return core::text_of(choice); };
    if (options.has("missed")) {
        using enum missed_occurrences;
        schedule.missed = options.choice("missed", std::array{all, once, skip}, as_text,
                                         R"("all", "once" or "skip")");
    }
    if (options.has("overlap")) {
        using enum overlap_policy;
        schedule.overlap =
            options.choice("overlap", std::array{allow, skip}, as_text, R"("allow" or "skip")");
    }
    schedule.jobs = core::copy_of(read_keys(options));
    schedule.jobs.headers = stored_headers(options.value("headers"));
}

void add(function_call& call)
{
    core::new_schedule schedule;
    schedule.name = checked_name("name", call.text(0));
    schedule.queue = checked_name("queue", call.text(1));
    schedule.expression = call.text(2);
    schedule.payload = call.text(3);
    const json_options options(call, 4, schedule_options);
    read_options(options, schedule);
    core::require_unambiguous_days(schedule.expression, options.flag("match_both_days"));
    change_schedules(call, [&](sqlite::session& db) {
        store::add_schedule(db, schedule, call.now());
        return true;
    });
}

void next_due(function_call& call)
{
    const std::string_view name = call.text(0);
    const auto schedule = store::find_schedule(call.host().tables_to_read(), name);
    if (schedule && schedule->next_fire_at) {
        call.result(*schedule->next_fire_at);
    } else {
        call.result_null();
    }
}

} // namespace

std::vector<function> schedule_functions()
{
    return {{"honker_scheduler_register",
             {"name", "queue", "cron_expr", "payload", "priority", "expires_s"},
             register_schedule},
            {"honker_scheduler_register",
             {"name", "queue", "cron_expr", "payload", "priority", "expires_s", "max_attempts"},
             register_schedule},
            {"honker_scheduler_unregister", {"name"}, unregister},
            {"honker_scheduler_pause", {"name"}, pause},
            {"honker_scheduler_resume", {"name"}, enable},
            {"honker_scheduler_update",
             {"name", "cron_expr", "payload", "priority", "expires_s", "touch_expires"},
             update},
            {"honker_scheduler_update",
             {"name", "cron_expr", "payload", "priority", "expires_s", "touch_expires",
              "max_attempts", "touch_max_attempts"},
             update},
            {"honker_scheduler_list", {}, list_schedules},
            {"honker_scheduler_soonest", {}, soonest},
            {"honker_scheduler_tick", {"now"}, tick},
            {"honker_cron_next_after", {"cron_expr", "from"}, cron_next_after},
            {"skein_scheduler_add", {"name", "queue", "expression", "payload"}, {"options"}, add},
            {"skein_scheduler_remove", {"name"}, unregister},
            {"skein_scheduler_pause", {"name"}, pause},
            {"skein_scheduler_resume", {"name"}, resume},
            {"skein_scheduler_next_due", {"name"}, next_due}};
}

} // namespace skein::extension
