// Schedules, and the tick that enqueues their jobs.

#include "extension/functions/functions.hpp"

#include "core/cron_occurrence.hpp"
#include "core/error.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "extension/job_keys.hpp"
#include "extension/options.hpp"
#include "sqlite/sql/schedule/read.hpp"
#include "sqlite/store/schedule/last_jobs.hpp"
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

void resume(function_call& call)
{
    const std::string_view name = call.text(0);
    change_schedules(call, [&](sqlite::session& db) { return store::resume_schedule(db, name); });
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
    require_types(db, type_checks::schedules);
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
        require_types(db, type_checks::enabled_schedules);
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

constexpr std::array schedule_options{
    "priority",       "expires_s",       "max_attempts",    "ends_at",           "runs",
    "missed",         "grace_s",         "overlap",         "unique_key",        "unique_scope",
    "on_conflict",    "unique_period_s", "concurrency_key", "concurrency_limit", "headers",
    "match_both_days"};

/// Reads the options; null clears a value that may be absent.
core::schedule_change read_options(const json_options& options)
{
    core::schedule_change change;
    options.read_number("priority", change.priority);
    options.read_number("max_attempts", change.max_attempts);
    change.grace = rounded_up(options.nonnegative_seconds("grace_s"));
    if (options.mentions("expires_s")) {
        change.expires_in = rounded_up(options.seconds("expires_s"));
    }
    if (options.mentions("ends_at")) {
        const std::optional<core::exact_time> end = options.seconds("ends_at");
        change.ends_at = end ? std::optional(end->second) : std::nullopt;
    }
    if (options.mentions("runs")) {
        change.runs = options.number_or_null("runs");
    }
    const auto as_text = [](auto choice) { return core::text_of(choice); };
    if (options.has("missed")) {
        using enum missed_occurrences;
        change.missed = options.choice("missed", std::array{all, once, skip}, as_text,
                                       R"("all", "once" or "skip")");
    }
    if (options.has("overlap")) {
        using enum overlap_policy;
        change.overlap =
            options.choice("overlap", std::array{allow, skip}, as_text, R"("allow" or "skip")");
    }
    const core::job_options jobs = core::copy_of(read_keys(options));
    if (options.mentions("unique_key")) {
        change.unique = jobs.unique;
    }
    if (options.mentions("concurrency_key")) {
        change.limit = jobs.limit;
    }
    if (options.mentions("headers")) {
        change.headers = stored_headers(options.value("headers"));
    }
    return change;
}

void add(function_call& call)
{
    core::new_schedule schedule;
    schedule.name = checked_name("name", call.text(0));
    schedule.queue = checked_name("queue", call.text(1));
    schedule.expression = call.text(2);
    schedule.payload = call.text(3);
    const json_options given(call, 4, schedule_options);
    const core::schedule_change options = read_options(given);
    core::require_unambiguous_days(schedule.expression, given.flag("match_both_days"));
    schedule.priority = options.priority.value_or(schedule.priority);
    schedule.expires_in = options.expires_in.value_or(schedule.expires_in);
    schedule.max_attempts = options.max_attempts.value_or(schedule.max_attempts);
    schedule.ends_at = options.ends_at.value_or(schedule.ends_at);
    schedule.runs = options.runs.value_or(schedule.runs);
    schedule.missed = options.missed.value_or(schedule.missed);
    schedule.grace = options.grace.value_or(schedule.grace);
    schedule.overlap = options.overlap.value_or(schedule.overlap);
    schedule.jobs = options.jobs();
    change_schedules(call, [&](sqlite::session& db) {
        store::add_schedule(db, schedule, call.now());
        return true;
    });
}

void change(function_call& call)
{
    const std::string_view name = call.text(0);
    const std::optional<std::string_view> expression = call.text_or_null(1);
    const std::optional<std::string_view> payload = call.text_or_null(2);
    const json_options given(call, 3, schedule_options);
    core::schedule_change changes = read_options(given);
    if (expression) {
        core::require_unambiguous_days(*expression, given.flag("match_both_days"));
    }
    changes.expression = expression;
    changes.payload = payload;
    change_schedules(call, [&](sqlite::session& db) {
        return store::update_schedule(db, name, changes, call.now());
    });
}

std::string_view name_of(const store::last_job& last)
{
    if (!last.end) {
        return last.is_running ? "running" : "waiting";
    }
    switch (last.end->outcome) {
    case job_outcome::finished:
        return "done";
    case job_outcome::cancelled:
        return "cancelled";
    case job_outcome::dead:
        return "dead";
    case job_outcome::dropped:
        return "dropped";
    case job_outcome::gone:
    case job_outcome::unknown:
        break;
    }
    return "gone";
}

void add_last_job(json& object, const std::optional<store::last_job>& last)
{
    const bool is_dead = last && last->end && last->end->death;
    object["last_job"] = last ? json(last->id) : json();
    object["last_job_at"] = last ? or_null(last->enqueued_at) : json();
    object["last_job_error"] = is_dead ? or_null(last->end->death->last_error) : json();
    object["last_job_outcome"] = last ? json(name_of(*last)) : json();
}

void add_job_options(json& object, const core::job_options& jobs)
{
    if (jobs.unique) {
        object["on_conflict"] = core::text_of(jobs.unique->on_conflict);
        object["unique_key"] = jobs.unique->key;
        object["unique_period_s"] = or_null(jobs.unique->period);
        object["unique_scope"] = scope_text(jobs.unique->while_running);
    }
    if (jobs.limit) {
        object["concurrency_key"] = jobs.limit->key;
        object["concurrency_limit"] = jobs.limit->max_concurrent;
    }
    if (jobs.headers) {
        object["headers"] = json::parse(*jobs.headers, nullptr, false);
    }
}

json to_full_json(sqlite::session& db, const core::schedule& schedule, std::int64_t now)
{
    json object{{"cron_expr", schedule.expression},
                {"enabled", schedule.is_enabled},
                {"ends_at", or_null(schedule.ends_at)},
                {"expires_s", or_null(schedule.expires_in)},
                {"grace_s", schedule.grace},
                {"max_attempts", schedule.max_attempts},
                {"missed", core::text_of(schedule.missed)},
                {"name", schedule.name},
                {"next_fire_at", or_null(schedule.next_fire_at)},
                {"overlap", core::text_of(schedule.overlap)},
                {"payload", schedule.payload},
                {"priority", schedule.priority},
                {"queue", schedule.queue},
                {"runs_left", or_null(schedule.runs_left)}};
    add_last_job(object, store::find_last_job(db, schedule, now));
    add_job_options(object, schedule.jobs);
    return object;
}

void find(function_call& call)
{
    const std::string_view name = call.text(0);
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, type_checks::schedule, {.name = name});
    const auto schedule = store::find_schedule(db, name);
    if (schedule) {
        call.result(text_of(to_full_json(db, *schedule, call.now())));
    } else {
        call.result_null();
    }
}

/// Like `honker_scheduler_list`, whose members the format fixes, but with all members.
void list_with_options(function_call& call)
{
    sqlite::session& db = call.host().tables_to_read();
    require_types(db, type_checks::schedules);
    json list = json::array();
    for (const core::schedule& schedule : store::list_schedules(db)) {
        list.push_back(to_full_json(db, schedule, call.now()));
    }
    call.result(text_of(list));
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

void run_now(function_call& call)
{
    const std::string_view name = call.text(0);
    host_connection& host = call.host();
    const auto started = host.atomically(call, [&] {
        host.require_room(0);
        return store::run_schedule_now(host.tables(), name, call.now());
    });
    if (started) {
        call.result(text_of(outcome_json(started->job)));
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
            {"honker_scheduler_resume", {"name"}, resume},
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
            {"skein_scheduler_next_due", {"name"}, next_due},
            {"skein_scheduler_change", {"name", "cron_expr", "payload", "options"}, change},
            {"skein_scheduler_find", {"name"}, find},
            {"skein_scheduler_list", {}, list_with_options},
            {"skein_scheduler_run_now", {"name"}, run_now}};
}

} // namespace skein::extension
