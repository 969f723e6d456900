#include "transfer/plan.hpp"

#include "sqlite/store/schema/upgrade.hpp"
#include "transfer/endpoint.hpp"
#include "transfer/sql/postgres/source.hpp"
#include "transfer/sql/postgres/target.hpp"
#include "transfer/sql/sqlite/source.hpp"
#include "transfer/sql/sqlite/target.hpp"

#include <string_view>
#include <utility>

namespace skein::transfer {

namespace {

using trigger_installer = std::function<void(sqlite::connection)>;

/// Adds steps to a plan. With a transport's prefix, it fills in `<prefix>` in all texts.
class plan_builder {
public:
    explicit plan_builder(plan& steps, std::string_view prefix = {})
        : steps_(steps), prefix_(prefix)
    {
    }

    void copy(std::string_view label, std::string_view table, std::string_view read,
              std::string_view write, trigger_installer install_triggers = {})
    {
        steps_.copies.push_back({std::string(label), expand(table), expand(read), expand(write),
                                 std::move(install_triggers)});
    }

    void finish(statement write, statement read = {})
    {
        steps_.final_steps.push_back({std::move(write), std::move(read)});
    }

    template <class... Arguments>
    [[nodiscard]] statement bind(std::string_view text, const Arguments&... arguments) const
    {
        return {expand(text), {expand(arguments)...}};
    }

private:
    [[nodiscard]] std::string expand(std::string_view text) const
    {
        return fill(text, {{"<prefix>", prefix_}});
    }

    plan& steps_;
    std::string_view prefix_;
};

} // namespace

// From a file to a server

namespace to_postgres {

namespace {

namespace source = sql::sqlite::source;
namespace target = sql::postgres::target;

/// Makes a sequence continue after the last id of the file's table.
void continue_ids(plan_builder& steps, std::string_view table, std::string_view sequence)
{
    steps.finish(steps.bind(target::advance_sequence, sequence),
                 steps.bind(source::last_rowid, table));
}

void add_jobs(plan_builder steps)
{
    steps.copy("jobs", "skein_jobs", source::jobs, target::jobs);
    steps.copy("dead_letters", "skein_jobs", source::dead_letters, target::dead_letters);
    steps.copy("finished_jobs", "skein_jobs", source::finished_jobs, target::finished_jobs);
    steps.copy("results", "skein_job_results", source::results, target::results);
    steps.copy("", "skein_forgotten_jobs", source::forgotten_jobs, target::forgotten_jobs);
    steps.copy("", "skein_job_ends", source::removed_jobs, target::removed_jobs);
    steps.copy("", "skein_dropped_jobs", source::dropped_jobs, target::dropped_jobs);
    steps.copy("", "", source::skipped_ids, target::skipped_ids);
    steps.copy("", "skein_job_keys", source::unique_keys, target::unique_keys);
    steps.copy("", "skein_job_limits", source::concurrency_limits, target::concurrency_limits);
    steps.copy("settings", "skein_queue_settings", source::queue_settings, target::queue_settings);
    steps.copy("settings", "skein_key_settings", source::key_settings, target::key_settings);
    steps.copy("settings", "skein_capacities", source::capacities, target::capacities);
    steps.copy("", "", source::drops, target::drops);
    steps.finish(steps.bind(target::count_bounded_jobs));
    steps.copy("", "skein_waiting_lists", source::waiting_lists, target::waiting_lists);
    steps.copy("paused_queues", "skein_paused_queues", source::paused_queues,
               target::paused_queues);
    steps.finish(steps.bind(target::advance_column, "skein_jobs", "id"),
                 steps.bind(source::last_rowid, "_honker_live"));
    steps.finish(steps.bind(target::reset_watermarks));
}

void add_workflows(plan_builder steps)
{
    steps.copy("steps", "skein_steps", source::steps, target::steps);
    steps.copy("", "skein_dependencies", source::dependencies, target::dependencies);
    steps.copy("", "skein_dependency_ends", source::dependency_ends, target::dependency_ends);
    steps.copy("", "skein_children", source::children, target::children);
    steps.copy("", "", source::review_requests, target::review_requests);
    steps.copy("", "", source::slot_requests, target::slot_requests);
    steps.copy("signals", "skein_signals", source::signals, target::signals);
}

void add_events(plan_builder steps)
{
    steps.copy("events", "skein_events", source::events, target::events);
    steps.copy("consumers", "skein_consumers", source::consumers, target::consumers);
    steps.copy("", "skein_removed_events", source::removed_events, target::removed_events);
    steps.copy("notifications", "skein_notifications", source::notifications,
               target::notifications);
    steps.copy("", "skein_removed_notifications", source::removed_notifications,
               target::removed_notifications);
    continue_ids(steps, "_honker_stream", "skein_event_ids");
    continue_ids(steps, "_honker_notifications", "skein_notification_ids");
}

/// Locks are not moved, but their fences go on rising.
void add_schedules_and_limits(plan_builder steps)
{
    steps.copy("schedules", "skein_schedules", source::schedules, target::schedules);
    steps.copy("rate_limits", "skein_rate_windows", source::rate_windows, target::rate_windows);
    steps.copy("rate_limits", "skein_paced_limits", source::paced_limits, target::paced_limits);
    continue_ids(steps, "_skein_lock_fences", "skein_fences");
}

void add_history(plan_builder steps)
{
    steps.copy("", "skein_history", source::history, target::history);
}

void add_transport(plan_builder steps)
{
    constexpr std::string_view messages = "<prefix>_transport_messages";
    steps.copy("messages", messages, source::messages, target::messages);
    steps.copy("groups", "<prefix>_transport_groups", source::groups, target::groups);
    steps.copy("", "skein_<prefix>_message_keys", source::message_keys, target::message_keys);
    steps.finish(steps.bind(target::advance_column, messages, "seq"),
                 steps.bind(source::last_rowid, messages));
    steps.finish(steps.bind(target::advance_sequence, "skein_<prefix>_turns"),
                 steps.bind(source::count_groups));
    steps.finish(steps.bind(target::reset_watermarks));
}

} // namespace

} // namespace to_postgres

plan plan_to_postgres(const std::vector<std::string>& prefixes)
{
    plan steps;
    to_postgres::add_jobs(plan_builder(steps));
    to_postgres::add_workflows(plan_builder(steps));
    to_postgres::add_events(plan_builder(steps));
    to_postgres::add_schedules_and_limits(plan_builder(steps));
    to_postgres::add_history(plan_builder(steps));
    for (const std::string& prefix : prefixes) {
        to_postgres::add_transport(plan_builder(steps, prefix));
    }
    return steps;
}

// From a server to a file, which gets optional triggers only if there are rows that need them

namespace to_sqlite {

namespace {

namespace store = sqlite::store;
namespace source = sql::postgres::source;
namespace target = sql::sqlite::target;

using store::optional_triggers;

trigger_installer installing(optional_triggers triggers, store::schema owner = store::main_schema())
{
    return [triggers, owner = std::move(owner)](sqlite::connection file) {
        sqlite::session db(file, [&](const std::string& text) { return owner.with_prefix(text); });
        store::install_triggers(db, triggers);
    };
}

/// Makes the ids of a table continue after the number that `last` reads from the server.
void continue_ids(plan_builder& steps, std::string_view table, statement last)
{
    steps.finish(steps.bind(target::add_sequence, table));
    steps.finish(steps.bind(target::advance_sequence, table), std::move(last));
}

void add_jobs(plan_builder steps)
{
    steps.copy("jobs", "_honker_live", source::jobs, target::jobs);
    steps.copy("dead_letters", "_honker_dead", source::dead_letters, target::dead_letters);
    const trigger_installer triggers = installing(optional_triggers::side_rows);
    steps.copy("", "_skein_jobs", source::side_rows, target::side_rows, triggers);
    steps.copy("", "_skein_job_contents", source::job_contents, target::job_contents, triggers);
    steps.copy("", "_skein_job_keys", source::unique_keys, target::unique_keys, triggers);
    steps.copy("finished_jobs", "_skein_finished_jobs", source::finished_jobs,
               target::finished_jobs);
    steps.copy("results", "_honker_results", source::results, target::results);
    steps.copy("", "_skein_forgotten_jobs", source::forgotten_jobs, target::forgotten_jobs);
    steps.copy("", "", source::removed_jobs, target::removed_jobs);
    steps.copy("", "_skein_dropped_jobs", source::dropped_jobs, target::dropped_jobs);
    steps.copy("", "_skein_skipped_ids", source::skipped_ids, target::skipped_ids);
    continue_ids(steps, "_honker_live", steps.bind(source::last_of_column, "skein_jobs", "id"));
}

void add_settings(plan_builder steps)
{
    steps.copy("settings", "_skein_queues", source::queue_settings, target::queue_settings);
    steps.copy("", "", source::notice_queues, target::notice_queues,
               installing(optional_triggers::death_notices));
    steps.copy("settings", "_skein_concurrency_keys", source::key_settings, target::key_settings);
    steps.copy("", "", source::queue_features, target::queue_features);
    steps.copy("settings", "_skein_queues", source::capacities, target::capacities,
               installing(optional_triggers::capacities));
    steps.finish(steps.bind(target::count_bounded_jobs));
}

/// Must precede the holds: installing the triggers releases the jobs that have no dependencies yet.
void add_workflows(plan_builder steps)
{
    const trigger_installer triggers = [](sqlite::connection file) {
        installing(optional_triggers::holds)(file);
        installing(optional_triggers::dependencies)(file);
    };
    steps.copy("steps", "_skein_steps", source::steps, target::steps,
               installing(optional_triggers::steps));
    steps.copy("", "_skein_dependencies", source::dependencies, target::dependencies, triggers);
    steps.copy("signals", "_skein_signals", source::signals, target::signals);
}

/// Jobs that wait in a list or for other jobs are held before keys are applied, so that they get no
/// slots.
void add_holds(plan_builder steps)
{
    steps.copy("", "_skein_waiting_lists", source::waiting_lists, target::waiting_lists);
    steps.copy("", "_skein_jobs", source::holds, target::holds,
               installing(optional_triggers::holds));
    steps.copy("", "", source::waiting_jobs, target::waiting_jobs);
}

/// The file's triggers hold the jobs whose key is full or whose queue is paused.
void add_held_jobs(plan_builder steps)
{
    const trigger_installer triggers = installing(optional_triggers::held_jobs);
    steps.copy("", "_skein_concurrency_keys", source::concurrency_limits,
               target::concurrency_limits, triggers);
    steps.copy("", "_skein_limited_jobs", source::limited_jobs, target::limited_jobs, triggers);
    steps.copy("paused_queues", "_skein_queues", source::paused_queues, target::paused_queues,
               triggers);
    steps.copy("", "_skein_paused_jobs", source::paused_jobs, target::paused_jobs, triggers);
}

void add_events(plan_builder steps)
{
    steps.copy("events", "_honker_stream", source::events, target::events);
    steps.copy("consumers", "_honker_stream_consumers", source::consumers, target::consumers);
    continue_ids(steps, "_honker_stream", steps.bind(source::last_of_sequence, "skein_event_ids"));

    steps.copy("notifications", "_honker_notifications", source::notifications,
               target::notifications);
    steps.copy("", "_skein_entry_headers", source::entry_headers, target::entry_headers);
    steps.copy("", "_skein_removed_entries", source::removed_entries, target::removed_entries);
    continue_ids(steps, "_honker_notifications",
                 steps.bind(source::last_of_sequence, "skein_notification_ids"));
}

void add_schedules_and_limits(plan_builder steps)
{
    steps.copy("schedules", "_honker_scheduler_tasks", source::shared_schedules,
               target::shared_schedules);
    steps.copy("schedules", "_skein_schedules", source::own_schedules, target::own_schedules);
    steps.copy("", "_skein_scheduled_jobs", source::scheduled_jobs, target::scheduled_jobs);

    steps.copy("rate_limits", "_honker_rate_limits", source::rate_windows, target::rate_windows);
    steps.copy("rate_limits", "_skein_rate_limits", source::paced_limits, target::paced_limits);
    continue_ids(steps, "_skein_lock_fences", steps.bind(source::last_of_sequence, "skein_fences"));
}

void add_history(plan_builder steps)
{
    steps.copy("", "_skein_history", source::history, target::history);
}

void add_transport(plan_builder steps, const std::string& prefix)
{
    constexpr std::string_view messages = "<prefix>_transport_messages";
    steps.copy("groups", "<prefix>_transport_groups", source::groups, target::groups);
    steps.copy("messages", messages, source::messages, target::messages);
    steps.copy("", "_skein_<prefix>_message_notes", source::message_metadata,
               target::message_metadata,
               installing(optional_triggers::message_notes, store::transport_schema(prefix)));
    steps.copy("", "_skein_<prefix>_message_keys", source::message_keys, target::message_keys);
    continue_ids(steps, messages, steps.bind(source::last_of_column, messages, "seq"));
}

} // namespace

} // namespace to_sqlite

plan plan_to_sqlite(const std::vector<std::string>& prefixes)
{
    plan steps;
    to_sqlite::add_jobs(plan_builder(steps));
    to_sqlite::add_settings(plan_builder(steps));
    to_sqlite::add_workflows(plan_builder(steps));
    to_sqlite::add_holds(plan_builder(steps));
    to_sqlite::add_held_jobs(plan_builder(steps));
    to_sqlite::add_events(plan_builder(steps));
    to_sqlite::add_schedules_and_limits(plan_builder(steps));
    to_sqlite::add_history(plan_builder(steps));
    for (const std::string& prefix : prefixes) {
        to_sqlite::add_transport(plan_builder(steps, prefix), prefix);
    }
    return steps;
}

} // namespace skein::transfer
