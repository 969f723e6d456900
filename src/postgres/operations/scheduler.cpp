// The client computes the occurrences. So a tick or an edit takes two calls: it reads the
// schedules with their versions, computes, and writes only those whose version is still the same.

#include "postgres/operations/scheduler.hpp"

#include "api/arguments/common.hpp"
#include "backend/events.hpp"
#include "core/error.hpp"
#include "core/schedule.hpp"
#include "postgres/engine/op.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/enqueue.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/queue/results.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/scheduler.hpp"
#include "runtime/errors.hpp"

#include <skein/job_keys.hpp>
#include <skein/log.hpp>
#include <skein/schedule.hpp>

#include <absl/strings/str_join.h>

#include <algorithm>
#include <exception>
#include <functional>
#include <iterator>
#include <set>
#include <span>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

/// The source that is notified when any schedule changes; see `waiter::sources`.
constexpr const char* schedules_source = "schedules";

using sql::scheduler::polled_row;
using sql::scheduler::run_row;
using sql::scheduler::schedule_row;

/// Moves the options for its jobs out of a `schedule_row` or a `polled_row`.
template <class Row>
core::job_options take_job_options(Row& row)
{
    core::job_options options;
    if (row.unique_key) {
        options.unique = {std::move(*row.unique_key), row.is_unique_running, row.unique_period,
                          core::conflict_of(row.on_conflict)};
    }
    if (row.limit_key) {
        options.limit = {std::move(*row.limit_key), row.slots};
    }
    options.headers = std::move(row.headers);
    return options;
}

/// Moves the schedule out of a `schedule_row` or a `polled_row`.
template <class Row>
core::schedule take_schedule(Row& row)
{
    return {.name = std::move(row.name),
            .queue = std::move(row.queue),
            .expression = std::move(row.expression),
            .payload = std::move(row.payload),
            .priority = row.priority,
            .expires_in = row.expires_in,
            .max_attempts = row.max_attempts,
            .is_enabled = row.is_enabled,
            .next_fire_at = row.next_at,
            .ends_at = row.ends_at,
            .runs_left = row.runs_left,
            .missed = core::missed_of(row.missed),
            .grace = row.grace,
            .overlap = core::overlap_of(row.overlap),
            .jobs = take_job_options(row),
            .last_job = row.last_job,
            .last_job_at = row.last_job_at};
}

schedule to_public_schedule(schedule_row row)
{
    schedule info = backend::to_public_schedule(take_schedule(row));
    if (row.last_job) {
        info.last_job_id = row.last_job;
        info.last_job_at = to_wall_time(row.last_job_at);
        info.is_last_job_running = row.is_last_job_running;
        info.last_job_end = to_job_end(std::move(row));
    }
    return info;
}

std::vector<schedule> to_public_schedules(std::vector<schedule_row> found)
{
    std::vector<schedule> schedules;
    schedules.reserve(found.size());
    for (schedule_row& row : found) {
        schedules.push_back(to_public_schedule(std::move(row)));
    }
    return schedules;
}

/// The arguments that `insert` and `replace` have in common. They refer to the schedule.
template <class Parameters>
Parameters schedule_arguments(const core::schedule& schedule)
{
    const core::job_keys keys = schedule.jobs.keys();
    const core::unique_key unique = keys.unique.value_or(core::unique_key());
    const core::job_limit limit = keys.limit.value_or(core::job_limit());
    Parameters written{};
    written.name = schedule.name;
    written.queue = schedule.queue;
    written.expression = schedule.expression;
    written.payload = schedule.payload;
    written.priority = schedule.priority;
    written.expires_in = schedule.expires_in;
    written.max_attempts = schedule.max_attempts;
    written.is_enabled = schedule.is_enabled;
    written.next_at = schedule.next_fire_at;
    written.ends_at = schedule.ends_at;
    written.runs_left = schedule.runs_left;
    written.missed = core::text_of(schedule.missed);
    written.grace = schedule.grace;
    written.overlap = core::text_of(schedule.overlap);
    written.unique_key = keys.unique ? std::optional(unique.key) : std::nullopt;
    written.is_unique_running = unique.while_running;
    written.unique_period = unique.period;
    written.on_conflict = core::text_of(keys.on_conflict);
    written.limit_key = keys.limit ? std::optional(limit.key) : std::nullopt;
    written.slots = limit.max_concurrent;
    written.headers = keys.headers;
    return written;
}

/// Adds or changes a schedule. It reads the schedule, computes the new one and writes that. If
/// another process has changed the schedule in between, it starts again.
class schedule_edit final : public waiter {
public:
    /// Computes the new schedule from the current one, if any, and the time in epoch seconds.
    /// Returns nothing if there is nothing to write. An exception fails the operation.
    using edit_function = std::function<std::optional<core::schedule>(
        const std::optional<core::schedule>& current, std::int64_t now)>;

    schedule_edit(std::shared_ptr<const server_scheduler> scheduler, std::string name,
                  edit_function edit)
        : waiter(schedule_schema(), {}), scheduler_(std::move(scheduler)), name_(std::move(name)),
          edit_(std::move(edit))
    {
    }

    std::vector<std::string> sources() const override { return {schedules_source}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }
    bool has_follow_up() const noexcept override { return true; }

    call encode(std::span<const std::shared_ptr<waiter>> /*waiters*/) const override
    {
        if (!edited_) {
            return sql::scheduler::find_for_edit(
                {.clock = scheduler_->clock_argument(), .name = name_});
        }
        if (!version_) {
            return sql::scheduler::insert(
                schedule_arguments<sql::scheduler::insert_parameters>(*edited_));
        }
        auto replacement = schedule_arguments<sql::scheduler::replace_parameters>(*edited_);
        replacement.version = *version_;
        return sql::scheduler::replace(replacement);
    }

    bool decode(rows row) override
    {
        if (edited_) { // the write has returned a row unless the version had changed
            edited_.reset();
            result = row.next();
            return result;
        }
        apply_edit(sql::scheduler::find_for_edit.read(std::move(row)).value());
        return !edited_;
    }

    bool result = false; ///< whether it has written the schedule

private:
    void apply_edit(polled_row row)
    {
        std::optional<core::schedule> current;
        version_.reset();
        if (row.is_found) {
            current = take_schedule(row);
            version_ = row.version;
        }
        edited_ = arguments::checked([&] {
            std::optional<core::schedule> edited = edit_(current, row.now);
            if (edited) {
                core::require_time_zone(current, *edited);
            }
            return edited;
        });
    }

    const std::shared_ptr<const server_scheduler> scheduler_;
    const std::string name_;
    const edit_function edit_;
    const std::string wait_key_ = unique_wait_key();
    std::optional<core::schedule> edited_; ///< set while the next call is the write
    std::optional<std::int64_t> version_;  ///< of the row to replace; absent for a new schedule
};

/// A job that a schedule has created or changed, or in whose favour it has skipped one.
struct scheduled_run {
    std::string queue;
    enqueued_job job;
    std::optional<std::string> headers; ///< as stored
    std::string payload;                ///< empty without an observer
};

/// Whether a row of `fire` stands for a schedule that another transaction has kept from firing.
bool is_locked(const run_row& row) noexcept
{
    return row.outcome == "locked";
}

bool is_waiting(const run_row& row) noexcept
{
    return row.outcome == "waiting";
}

std::vector<core::waiting_schedule> waiting_schedules_in(const std::vector<run_row>& fired)
{
    std::vector<core::waiting_schedule> waiting;
    std::set<std::string_view> served_queues;
    for (const run_row& row : fired) {
        if (is_waiting(row)) {
            waiting.push_back({row.queue, served_queues.contains(row.queue)});
        } else if (!is_locked(row)) {
            served_queues.insert(row.queue);
        }
    }
    return waiting;
}

/// Converts the result of `fire` or `run_now`.
std::vector<scheduled_run> to_runs(std::vector<run_row> fired)
{
    std::vector<scheduled_run> runs;
    for (run_row& row : fired) {
        if (!is_locked(row) && !is_waiting(row)) {
            runs.push_back({std::move(row.queue), to_enqueued_job(row.id, row.outcome),
                            std::move(row.headers), std::move(row.payload)});
        }
    }
    return runs;
}

void report_runs(runtime::event_sink& sink, const std::vector<scheduled_run>& runs)
{
    for (const scheduled_run& run : runs) {
        if (run.job.is_created()) {
            backend::emit_enqueued(sink, {run.queue, run.job.id, run.payload},
                                   backend::job_origin::schedule, run.headers);
        }
    }
}

/// The rest of the backoff that the previous tick has asked for; without one, no timeout.
runtime::timeout remaining_backoff(const std::optional<backend::tick_backoff>& backoff,
                                   runtime::steady_time now)
{
    return backoff && now < backoff->until ? runtime::timeout{backoff->until - now}
                                           : runtime::timeout();
}

/// Waits until schedules are due, computes their occurrences, and enqueues a job for each.
class schedule_tick final : public waiter {
public:
    /// `last` is the result of the previous tick.
    schedule_tick(std::shared_ptr<const server_scheduler> scheduler,
                  const std::optional<backend::tick_backoff>& last, runtime::timeout timeout)
        : waiter(schedule_schema(), timeout), result(last), scheduler_(std::move(scheduler)),
          failures_(scheduler_->engine(), last)
    {
    }

    /// After a tick that has failed as a whole, only the end of the backoff starts the next one.
    std::vector<std::string> sources() const override
    {
        return failures_.is_pausing() && !failures_.last()->tried
                   ? std::vector<std::string>()
                   : std::vector<std::string>{schedules_source};
    }

    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }
    bool has_follow_up() const noexcept override { return !due_.empty(); }

    std::optional<duration> poll_interval() const noexcept override
    {
        return has_locked_schedules_ ? std::optional(duration(0.25)) : std::nullopt;
    }

    call encode(std::span<const std::shared_ptr<waiter>> /*waiters*/) const override
    {
        return due_.empty() ? find_due_call() : fire_call();
    }

    bool decode(rows row) override
    {
        runs_.clear();
        has_locked_schedules_ = false;
        if (!due_.empty()) {
            std::vector<run_row> fired = sql::scheduler::fire.read(std::move(row));
            has_locked_schedules_ = std::ranges::any_of(fired, is_locked);
            back_off(waiting_schedules_in(fired));
            runs_ = to_runs(std::move(fired));
            due_.clear();
            return !has_locked_schedules_;
        }
        std::vector<polled_row> found = sql::scheduler::find_due.read(std::move(row));
        if (found.empty()) {
            return false;
        }
        plan(std::move(found));
        if (due_.empty()) {
            back_off({});
        }
        return due_.empty(); // if no schedule changes, the tick ends without firing
    }

    void report(runtime::event_sink& sink) const override { report_runs(sink, runs_); }

    void failed(const std::exception_ptr& failure) noexcept override
    {
        if (!runtime::is_final(failure)) {
            result = failures_.after_failure(failure);
        }
    }

    std::optional<backend::tick_backoff> result; ///< passed to the next tick

private:
    struct due_schedule {
        std::string name;
        std::int64_t version = 0;
        std::string occurrences;  ///< one for each job, separated by commas
        std::string resume_times; ///< likewise
        std::optional<std::int64_t> next_time;
    };

    [[nodiscard]] call find_due_call() const
    {
        const bool has_refusals = failures_.is_pausing() && failures_.last()->tried;
        return sql::scheduler::find_due(
            {.clock = scheduler_->clock_argument(),
             .last_tick = has_refusals ? failures_.last()->tried : std::nullopt,
             .refused_count =
                 has_refusals ? std::optional(failures_.last()->refused) : std::nullopt});
    }

    /// Fills `due_` from the result of `find_due`, which is not empty.
    void plan(std::vector<polled_row> found)
    {
        const std::int64_t now = found.front().now;
        planned_at_ = now;
        refusals_.clear();
        for (polled_row& row : found) {
            const core::schedule stored = take_schedule(row);
            try {
                const core::due_occurrences due =
                    core::find_due_occurrences(stored, core::cron_grammar::extended, now);
                const std::vector<std::int64_t> resume_times =
                    core::resume_times(stored, core::cron_grammar::extended, due.occurrences, now);
                due_.push_back({stored.name, row.version, absl::StrJoin(due.occurrences, ","),
                                absl::StrJoin(resume_times, ","), due.next});
            } catch (const core::invalid_argument& refusal) {
                refusals_.push_back({stored.name, core::storable_error_text(refusal.what())});
            }
        }
    }

    void back_off(const std::vector<core::waiting_schedule>& waiting)
    {
        result = failures_.after_refusals(refusals_, waiting, planned_at_,
                                          [this](const std::string& line) {
                                              scheduler_->engine()->log(log_level::warning, line);
                                          });
    }

    [[nodiscard]] call fire_call() const
    {
        sql::scheduler::fire_parameters firing{};
        firing.clock = scheduler_->clock_argument();
        for (const due_schedule& due : due_) {
            firing.names.add(due.name);
            firing.versions.add(due.version);
            firing.occurrences.add(due.occurrences);
            firing.resume_times.add(due.resume_times);
            firing.next_times.add_optional(due.next_time);
        }
        firing.is_observed = scheduler_->engine()->has_observer();
        return sql::scheduler::fire(firing);
    }

    const std::shared_ptr<const server_scheduler> scheduler_;
    const backend::tick_failures failures_;
    const std::string wait_key_ = unique_wait_key();
    std::vector<due_schedule> due_; ///< not empty while the next call is the one that fires
    std::vector<core::schedule_refusal> refusals_;
    std::int64_t planned_at_ = 0;
    std::vector<scheduled_run> runs_;
    bool has_locked_schedules_ = false; ///< they are still due
};

/// Enqueues the job of a schedule outside its occurrences.
class schedule_run_now final : public command {
public:
    schedule_run_now(std::shared_ptr<const server_scheduler> scheduler, std::string name)
        : command(schedule_schema()), scheduler_(std::move(scheduler)), name_(std::move(name))
    {
    }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        return sql::scheduler::run_now({.clock = scheduler_->clock_argument(),
                                        .name = name_,
                                        .is_observed = scheduler_->engine()->has_observer()});
    }

    void decode(rows row) override
    {
        runs_ = to_runs(sql::scheduler::run_now.read(std::move(row)));
        if (!runs_.empty()) {
            result = runs_.front().job;
        }
    }

    void report(runtime::event_sink& sink) const override { report_runs(sink, runs_); }

    std::optional<enqueued_job> result;

private:
    const std::shared_ptr<const server_scheduler> scheduler_;
    const std::string name_;
    std::vector<scheduled_run> runs_;
};

/// Without a `limit`, it lists all schedules.
auto list_schedules_call(std::optional<double> now, const core::schedule_filter& filter,
                         const std::optional<std::string>& after, std::optional<std::int64_t> limit)
{
    return sql::scheduler::list({.clock = now,
                                 .after = optional_view(after),
                                 .queue = filter.queue,
                                 .name_part = filter.name_part,
                                 .is_enabled = filter.is_enabled,
                                 .has_ended = filter.has_ended,
                                 .limit = limit});
}

} // namespace

runtime::request<void> server_scheduler::add(backend::new_schedule definition) const
{
    std::string name = definition.name;
    const auto edit = [definition = std::move(definition)](
                          const std::optional<core::schedule>& current, std::int64_t now) {
        return std::optional(core::added_schedule(current, definition.view(), now));
    };
    return std::make_shared<schedule_edit>(self(), std::move(name), edit);
}

runtime::request<bool> server_scheduler::update(std::string name,
                                                backend::schedule_change change) const
{
    const auto edit = [change = std::move(change)](std::optional<core::schedule> current,
                                                   std::int64_t now) {
        const core::schedule_change fields = change.view();
        if (fields.is_empty()) {
            current.reset();
        }
        if (current) {
            core::apply_change(*current, fields, now);
        }
        return current;
    };
    return std::make_shared<schedule_edit>(self(), std::move(name), edit);
}

runtime::request<bool> server_scheduler::remove(std::string name) const
{
    return make_query(schedule_schema(), sql::scheduler::remove({.name = name}));
}

runtime::request<bool> server_scheduler::pause(std::string name) const
{
    return make_query(schedule_schema(), sql::scheduler::pause({.name = name}));
}

runtime::request<bool> server_scheduler::resume(std::string name) const
{
    return make_query(schedule_schema(),
                      sql::scheduler::resume({.name = name, .clock = clock_argument()}));
}

runtime::request<std::optional<enqueued_job>> server_scheduler::run_now(std::string name) const
{
    return std::make_shared<schedule_run_now>(self(), std::move(name));
}

runtime::request<std::vector<schedule>> server_scheduler::list() const
{
    return make_read(schedule_schema(), list_schedules_call(clock_argument(), {}, {}, {}),
                     to_public_schedules);
}

runtime::request<list_page<schedule>> server_scheduler::list(backend::schedule_filter filter,
                                                             std::int64_t limit,
                                                             std::optional<std::string> after) const
{
    const auto read_page = [limit](std::vector<schedule_row> found) {
        list_page<schedule> page;
        for (schedule& next : to_public_schedules(std::move(found))) {
            page.push_back(std::move(next));
        }
        if (!page.empty() && std::cmp_equal(page.size(), limit)) {
            page.next = page.back().name;
        }
        return page;
    };
    return make_read(schedule_schema(),
                     list_schedules_call(clock_argument(), filter.view(), after, limit), read_page);
}

runtime::request<std::optional<schedule>> server_scheduler::find(std::string name) const
{
    return make_read(
        schedule_schema(), sql::scheduler::find({.clock = clock_argument(), .name = name}),
        [](std::optional<schedule_row> row) {
            return row ? std::optional(to_public_schedule(std::move(*row))) : std::nullopt;
        });
}

runtime::request<std::optional<clock::wall_time>> server_scheduler::next_due() const
{
    return make_read(schedule_schema(), sql::scheduler::next_due(), to_wall_time);
}

runtime::request<std::optional<backend::tick_backoff>>
server_scheduler::tick(const std::optional<backend::tick_backoff>& last, bool waits) const
{
    const runtime::timeout immediate{runtime::steady_time::duration::zero()};
    return std::make_shared<schedule_tick>(
        self(), last, waits ? remaining_backoff(last, engine()->steady_now()) : immediate);
}

} // namespace skein::postgres
