// Finds, lists and counts jobs. These operations only read.

#include "postgres/operations/queue/inspect.hpp"

#include "backend/census.hpp"
#include "backend/headers.hpp"
#include "backend/job.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/page_size.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/candidates.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/census.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/queue/counts.hpp"
#include "postgres/sql/queue/forecast.hpp"
#include "postgres/sql/queue/list.hpp"
#include "postgres/wire/escaped_text.hpp"
#include "runtime/time.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <utility>

namespace skein::postgres {

namespace {

static_assert(job_state(sql::constants::shown_pending) == job_state::pending &&
              job_state(sql::constants::shown_scheduled) == job_state::scheduled &&
              job_state(sql::constants::shown_held) == job_state::held &&
              job_state(sql::constants::shown_suspended) == job_state::suspended &&
              job_state(sql::constants::shown_processing) == job_state::processing &&
              job_state(sql::constants::shown_finished) == job_state::finished &&
              job_state(sql::constants::shown_dead) == job_state::dead);
static_assert(sql::constants::max_page_bytes == core::max_page_bytes);
static_assert(sql::constants::kept_errors == core::max_attempt_errors);
static_assert(sql::constants::max_error_length == core::max_attempt_error_bytes);

/// Cuts each text again, because the server limits its characters and not its bytes.
std::vector<attempt_error> read_errors(std::string_view text)
{
    std::vector<attempt_error> errors;
    for (const nlohmann::json& entry : nlohmann::json::parse(unescaped_json(text))) {
        errors.push_back({entry.at("attempt").get<std::int64_t>(),
                          runtime::from_seconds(entry.at("at").get<std::int64_t>()),
                          core::storable_error_text(entry.at("text").get<std::string>(),
                                                    core::max_attempt_error_bytes)});
    }
    return errors;
}

/// Completes the errors of a dead letter. That of its last attempt is stored only in `last_error`.
void add_last_error(job_info& info)
{
    if (info.attempts == 0 || !info.last_error || *info.last_error == core::expired_error) {
        return;
    }
    if (info.errors.size() == core::max_attempt_errors) {
        info.errors.erase(info.errors.begin());
    }
    info.errors.push_back(
        {info.attempts, *info.died_at,
         core::storable_error_text(*info.last_error, core::max_attempt_error_bytes)});
}

/// A due time as users see it: exact until it has come, and rounded down afterwards. `due_at` is
/// the exact form of `second`, if it has one. It and `now` are in microseconds.
clock::wall_time shown_due_time(std::int64_t second, std::optional<std::int64_t> due_at,
                                std::int64_t now) noexcept
{
    if (!due_at) {
        return runtime::from_seconds(second);
    }
    return *due_at > now
               ? runtime::from_microseconds(*due_at)
               : runtime::from_seconds(core::exact_time::from_microseconds(*due_at).second);
}

/// The state by which a list sorts a job. Neither a pause nor the passing of time changes it.
job_state listed_state_of(job_state shown, std::int64_t turn)
{
    if (shown == job_state::processing || shown == job_state::finished ||
        shown == job_state::dead) {
        return shown;
    }
    return turn == sql::constants::turn_pending ? job_state::pending : job_state::scheduled;
}

job_info to_job_info(sql::queue::list::job_row&& row)
{
    job_info info;
    info.id = row.id;
    info.queue = std::move(row.queue);
    info.payload = std::move(row.payload);
    info.kind = core::kind_of(info.payload);
    info.state = static_cast<job_state>(row.shown);
    info.priority = row.priority;
    info.run_at = shown_due_time(row.run_at, row.due_at, row.exact_now);
    info.holds = backend::holds_of(row.is_paused, row.holding_key, row.list);
    if (info.state == job_state::suspended) {
        info.wait = backend::wait_of(row);
    }
    const core::attempt_history history{.uncounted = row.uncounted, .lapses = row.lapses};
    info.attempts = history.attempts_of(row.attempts);
    info.max_attempts = history.max_attempts_of(row.max_attempts);
    info.lapses = history.lapses;
    info.created_at = runtime::from_seconds(row.created_at);
    if (row.headers) {
        info.headers = backend::read_headers(*row.headers);
    }
    info.errors = read_errors(row.errors);
    info.progress = to_job_progress(row.progress, std::move(row.progress_text));

    if (info.state != job_state::finished) {
        info.unique_key = std::move(row.unique_key);
        info.concurrency_key = std::move(row.limit_key);
    }
    if (info.state == job_state::processing) {
        info.worker = std::move(row.worker);
        info.leased_until = to_wall_time(row.leased_until);
        info.claimed_at = to_wall_time(row.claimed_at);
    }
    if (info.state != job_state::finished && info.state != job_state::dead) {
        info.expires_at = to_wall_time(row.expires_at);
    }
    if (info.state == job_state::dead) {
        info.died_at = to_wall_time(row.ended_at);
        info.last_error = std::move(row.last_error);
        if (row.origin_transport && row.origin_group) {
            info.origin =
                message_origin{*std::move(row.origin_transport), *std::move(row.origin_group)};
        }
        add_last_error(info);
    } else if (info.state == job_state::finished) {
        info.finished_at = to_wall_time(row.ended_at);
    }

    info.cursor = backend::job_cursor{.priority = row.turn_priority,
                                      .time = row.turn_time,
                                      .id = row.turn_number,
                                      .state = listed_state_of(info.state, row.turn)}
                      .text();
    return info;
}

queue_counts to_queue_counts(const sql::queue::counts::counts_row& row)
{
    queue_counts counts;
    counts.pending = static_cast<std::size_t>(row.pending);
    counts.scheduled = static_cast<std::size_t>(row.scheduled);
    counts.held = static_cast<std::size_t>(row.held);
    counts.suspended = static_cast<std::size_t>(row.suspended);
    counts.processing = static_cast<std::size_t>(row.processing);
    counts.lapsed = static_cast<std::size_t>(row.lapsed);
    counts.finished = static_cast<std::size_t>(row.finished);
    counts.dead = static_cast<std::size_t>(row.dead);
    counts.oldest_ready = to_wall_time(
        row.oldest_due_at ? core::exact_time::from_microseconds(*row.oldest_due_at).second
                          : row.oldest_pending);
    counts.next_due =
        row.next_due_at ? runtime::from_microseconds(*row.next_due_at) : to_wall_time(row.next_due);
    return counts;
}

core::job_standing to_standing(const std::vector<sql::queue::counts::standing_row>& found)
{
    if (found.empty()) {
        return {};
    }
    const sql::queue::counts::standing_row& first = found.front();
    core::job_standing standing{.jobs_ahead = first.jobs_ahead,
                                .concurrency_key = first.limit_key,
                                .key_slots = first.slots.value_or(0),
                                .claimed_of_key = first.claimed_of_key,
                                .is_delayed = first.is_delayed,
                                .has_been_claimed = first.has_been_claimed,
                                .may_have_more_ahead = first.may_have_more_ahead,
                                .claimed_of_queue = first.claimed_of_queue,
                                .former_key_rates = first.former_key_rates,
                                .is_stop_requested = first.is_stop_requested};
    for (const auto& row : found) {
        if (row.key_holder) {
            standing.key_holders.push_back(*row.key_holder);
        }
    }
    return standing;
}

/// Finds one job, in a call that all such operations share.
class job_find final : public command {
public:
    /// Without `queue` or `state`, the job may have any.
    job_find(std::optional<double> clock, std::int64_t id, std::optional<std::string> queue = {},
             std::optional<job_state> state = {})
        : command(queue_schema()), id_(id), clock_(clock), queue_(std::move(queue)), state_(state)
    {
    }

    const void* kind() const noexcept override { return &sql::queue::list::find; }
    bool only_reads() const noexcept override { return true; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        array<std::int64_t> ids;
        for (const std::shared_ptr<command>& member : commands) {
            ids.add(static_cast<const job_find&>(*member).id_);
        }
        const auto& newest = static_cast<const job_find&>(*commands.back());
        return sql::queue::list::find({.ids = std::move(ids), .clock = newest.clock_});
    }

    void decode(rows row) override
    {
        auto found = sql::queue::list::find.read(std::move(row));
        if (found && (!queue_ || found->queue == *queue_) &&
            (!state_ || job_state(found->shown) == *state_)) {
            result = to_job_info(*std::move(found));
        }
    }

    std::optional<job_info> result;

private:
    const std::int64_t id_;
    const std::optional<double> clock_;
    const std::optional<std::string> queue_;
    const std::optional<job_state> state_;
};

/// The first time at which a job is due, and the settings of its key and its queue admit it.
std::optional<clock::wall_time> to_next_due(std::optional<sql::queue::forecast::next_due_row> row)
{
    if (!row || !row->second) {
        return std::nullopt;
    }
    clock::wall_time due = shown_due_time(*row->second, row->due_at, row->exact_now);
    if (row->queue_permit_at) {
        due = std::max(due, runtime::from_microseconds(*row->queue_permit_at));
    }
    if (row->place_at) {
        due = std::max(due, runtime::from_seconds(*row->place_at));
    }
    return due;
}

/// Where the jobs of a live state come in a list.
std::int64_t turn_of(job_state state)
{
    if (state == job_state::scheduled) {
        return sql::constants::turn_scheduled;
    }
    return state == job_state::pending ? sql::constants::turn_pending
                                       : sql::constants::turn_processing;
}

/// The position before the first job of a list.
backend::job_cursor start_of_list(bool is_descending = false)
{
    const std::int64_t end = is_descending ? std::numeric_limits<std::int64_t>::max()
                                           : std::numeric_limits<std::int64_t>::min();
    return {.time = end, .id = end, .state = job_state::scheduled};
}

/// Sets the arguments that every list has after its filter, and reads one page. With a test, the
/// server returns candidates; see candidates.hpp.
template <class Parameters, class Result>
runtime::request<list_page<job_info>>
list_jobs(const server_queue& queue, const query<Parameters, Result>& listing, Parameters arguments,
          const candidate_test& matches, const backend::job_cursor& after, std::int64_t limit)
{
    arguments.after_time = after.time;
    arguments.after_id = after.id;
    arguments.limit = limit;
    arguments.clock = queue.clock_argument();
    const auto to_page = [matches, limit](std::vector<sql::queue::list::job_row> found) {
        const bool has_stopped = !found.empty() && found.back().is_last_checked;
        const bool ends_with_mismatch = has_stopped && !found.back().is_match;
        list_page<job_info> page;
        for (auto& row : found) {
            page.push_back(to_job_info(std::move(row)));
        }
        if (has_stopped || std::cmp_equal(page.size(), limit) || core::fills_a_page(page)) {
            page.next = page.back().cursor;
        }
        if (ends_with_mismatch) {
            page.pop_back();
        }
        std::erase_if(page, [&](const job_info& job) {
            return matches && !matches(job.id, job.payload, job.last_error.value_or(""));
        });
        return page;
    };
    return make_read(queue_schema(), listing(arguments), to_page);
}

runtime::request<list_page<job_info>>
list_ended_jobs(const server_queue& queue, std::int64_t state,
                const core::dead_letter_filter& filter,
                const std::optional<backend::job_cursor>& after, std::int64_t limit)
{
    const auto list_with =
        [&]<class Parameters, class Result>(const query<Parameters, Result>& listing) {
            return list_jobs(
                queue, listing, ended_filter_arguments<Parameters>(queue.name(), state, filter),
                test_of(filter), after.value_or(start_of_list(filter.newest_first)), limit);
        };
    return filter.newest_first ? list_with(sql::queue::list::list_ended_newest_first)
                               : list_with(sql::queue::list::list_ended);
}

} // namespace

std::optional<clock::wall_time> to_wall_time(std::optional<std::int64_t> seconds)
{
    return seconds.transform(runtime::from_seconds);
}

std::optional<job_progress> to_job_progress(std::optional<double> fraction,
                                            std::optional<std::string> text)
{
    if (!fraction) {
        return std::nullopt;
    }
    return job_progress{*fraction, std::move(text).value_or("")};
}

runtime::request<std::optional<job_info>> server_queue::find(std::int64_t id) const
{
    return std::make_shared<job_find>(clock_argument(), id, name());
}

runtime::request<std::optional<job_info>> server_queue::find_dead_letter(std::int64_t id) const
{
    return std::make_shared<job_find>(clock_argument(), id, name(), job_state::dead);
}

runtime::request<std::optional<job_info>> find_job(const server_engine& engine, std::int64_t id)
{
    return std::make_shared<job_find>(engine.clock_argument(), id);
}

runtime::request<list_page<job_info>>
server_queue::list(core::job_filter filter, const std::optional<backend::job_cursor>& after,
                   std::int64_t limit) const
{
    auto arguments = live_filter_arguments<sql::queue::list::list_live_parameters>(name_, filter);
    const backend::job_cursor start = after.value_or(start_of_list());
    arguments.after_turn = turn_of(start.state);
    arguments.after_priority = start.priority;
    return list_jobs(*this, sql::queue::list::list_live, arguments, test_of(filter), start, limit);
}

runtime::request<list_page<job_info>>
server_queue::list_finished(const std::optional<backend::job_cursor>& after,
                            std::int64_t limit) const
{
    return list_ended_jobs(*this, sql::constants::finished, {}, after, limit);
}

runtime::request<list_page<job_info>>
server_queue::list_dead_letters(core::dead_letter_filter filter,
                                const std::optional<backend::job_cursor>& after,
                                std::int64_t limit) const
{
    return list_ended_jobs(*this, sql::constants::dead, filter, after, limit);
}

runtime::request<queue_counts> server_queue::counts() const
{
    return make_read(queue_schema(),
                     sql::queue::counts::count_queue({.clock = clock_argument(), .queue = name_}),
                     [](const auto& row) { return row ? to_queue_counts(*row) : queue_counts(); });
}

runtime::request<std::vector<key_count>> server_queue::key_counts(std::int64_t limit) const
{
    const auto to_counts = [](std::vector<sql::census::count_keys_row> keys) {
        std::vector<key_count> counts;
        counts.reserve(keys.size());
        for (auto& row : keys) {
            counts.push_back({.key = std::move(row.key),
                              .live = static_cast<std::size_t>(row.live),
                              .processing = static_cast<std::size_t>(row.processing),
                              .is_estimated = row.is_estimated,
                              .settings = {row.concurrency}});
        }
        return counts;
    };
    return make_read(
        queue_schema(),
        sql::census::count_keys.unprepared(
            {.queue = name_, .max_jobs = backend::max_counted_keyed_jobs, .limit = limit}),
        to_counts);
}

runtime::request<std::map<std::string, queue_counts>> count_queues(const server_engine& engine)
{
    const auto by_queue = [](const std::vector<sql::queue::counts::counts_row>& queues) {
        std::map<std::string, queue_counts> counts;
        for (const auto& row : queues) {
            counts.emplace(row.queue, to_queue_counts(row));
        }
        return counts;
    };
    return make_read(queue_schema(),
                     sql::queue::counts::count_all_queues({.clock = engine.clock_argument()}),
                     by_queue);
}

runtime::request<core::job_standing> server_queue::standing(std::int64_t id) const
{
    return make_read(queue_schema(),
                     sql::queue::counts::standing.unprepared({.id = id,
                                                              .clock = clock_argument(),
                                                              .limit = core::max_jobs_ahead,
                                                              .holders = core::max_key_holders}),
                     to_standing);
}

runtime::request<bool> server_queue::is_paused() const
{
    return make_read(queue_schema(), sql::queue::forecast::is_paused({.queue = name_}));
}

runtime::request<std::optional<clock::wall_time>> server_queue::next_due() const
{
    return make_read(queue_schema(),
                     sql::queue::forecast::next_due({.queue = name_, .clock = clock_argument()}),
                     to_next_due);
}

} // namespace skein::postgres
