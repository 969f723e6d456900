// Finds, lists and counts jobs. These operations only read, so they also work on a schema that has
// not been upgraded.

#include "postgres/operations/queue/inspect.hpp"

#include "backend/headers.hpp"
#include "backend/job.hpp"
#include "core/envelope.hpp"
#include "core/error.hpp"
#include "core/page_size.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/candidates.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/queue/inspect.hpp"
#include "postgres/wire/escaped_text.hpp"
#include "runtime/time.hpp"

#include <nlohmann/json.hpp>

#include <utility>

namespace skein::postgres {

namespace {

static_assert(job_state(sql::constants::shown_pending) == job_state::pending &&
              job_state(sql::constants::shown_scheduled) == job_state::scheduled &&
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

job_info read_job_info(const rows& row)
{
    using column = sql::queue::inspect::find_columns;
    job_info info;
    info.id = row.integer(column::id);
    info.queue = row.text(column::queue);
    info.payload = row.text(column::payload);
    info.kind = core::kind_of(info.payload);
    info.state = static_cast<job_state>(row.integer(column::shown));
    info.priority = row.integer(column::priority);
    info.run_at = runtime::from_seconds(row.integer(column::run_at));
    info.is_held = row.flag(column::is_held);
    info.attempts = row.integer(column::attempts);
    info.max_attempts = row.integer(column::max_attempts);
    info.created_at = runtime::from_seconds(row.integer(column::created_at));
    if (!row.is_null(column::headers)) {
        info.headers = backend::read_headers(row.text(column::headers));
    }
    info.errors = read_errors(row.text(column::errors));
    info.progress = read_progress(row, column::progress, column::progress_text);

    if (info.state == job_state::processing) {
        info.worker = row.optional_text(column::worker);
        info.leased_until = read_time(row, column::leased_until);
        info.claimed_at = read_time(row, column::claimed_at);
    }
    if (info.state != job_state::finished && info.state != job_state::dead) {
        info.expires_at = read_time(row, column::expires_at);
    }
    if (info.state == job_state::dead) {
        info.died_at = read_time(row, column::ended_at);
        info.last_error = row.optional_text(column::last_error);
        add_last_error(info);
    } else if (info.state == job_state::finished) {
        info.finished_at = read_time(row, column::ended_at);
    }

    info.cursor = backend::job_cursor{.priority = row.integer(column::turn_priority),
                                      .time = row.integer(column::turn_time),
                                      .id = info.id,
                                      .state = info.state}
                      .text();
    if (row.flag(column::is_due)) {
        info.state = job_state::pending; // after the cursor, since lists sort it as scheduled
    }
    return info;
}

std::optional<job_info> read_optional_job(rows row)
{
    return row.next() ? std::optional(read_job_info(row)) : std::nullopt;
}

queue_counts read_queue_counts(const rows& row)
{
    using column = sql::queue::inspect::count_queue_columns;
    queue_counts counts;
    counts.pending = row.count(column::pending);
    counts.scheduled = row.count(column::scheduled);
    counts.held = row.count(column::held);
    counts.processing = row.count(column::processing);
    counts.lapsed = row.count(column::lapsed);
    counts.finished = row.count(column::finished);
    counts.dead = row.count(column::dead);
    counts.oldest_ready = read_time(row, column::oldest_pending);
    counts.next_due = read_time(row, column::next_due);
    return counts;
}

call find_call(const server_queue& queue, std::int64_t id)
{
    static const auto prepared =
        make_statement("skein_queue_find", sql::queue::inspect::find, with_names({1}));
    return {prepared, {queue.name_parameter(), value_of(id), queue.now_parameter()}};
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

/// Appends the parameters with which every list ends, and reads one page. With a test, the
/// server returns candidates; see candidates.hpp.
runtime::request<list_page<job_info>> list_jobs(const server_queue& queue, call listing,
                                                const candidate_test& matches,
                                                const std::optional<backend::job_cursor>& after,
                                                std::int64_t limit)
{
    listing.parameters.insert(listing.parameters.end(),
                              {after ? value_of(after->time) : std::nullopt,
                               after ? value_of(after->id) : std::nullopt, value_of(limit),
                               queue.now_parameter()});
    return make_read(queue_schema(), std::move(listing), [matches, limit](rows row) {
        list_page<job_info> page;
        while (row.next()) {
            page.push_back(read_job_info(row));
        }
        if (std::cmp_equal(page.size(), limit) || core::fills_a_page(page)) {
            page.next = page.back().cursor;
        }
        std::erase_if(page, [&](const job_info& job) {
            return matches && !matches(job.id, job.payload, job.last_error.value_or(""));
        });
        return page;
    });
}

call list_ended_call(const server_queue& queue, std::int64_t state,
                     const core::dead_letter_filter& filter)
{
    static const auto oldest_first =
        make_statement("skein_queue_list_ended", sql::queue::inspect::list_ended, with_names({1}));
    static const auto newest_first = make_statement(
        "skein_queue_list_newest", sql::queue::inspect::list_ended_newest_first, with_names({1}));
    return {filter.newest_first ? newest_first : oldest_first,
            ended_filter_parameters(queue, state, filter)};
}

} // namespace

std::optional<clock::wall_time> read_time(const rows& row, int column)
{
    return row.is_null(column) ? std::nullopt
                               : std::optional(runtime::from_seconds(row.integer(column)));
}

std::optional<job_progress> read_progress(const rows& row, int fraction_column, int text_column)
{
    if (row.is_null(fraction_column)) {
        return std::nullopt;
    }
    return job_progress{row.real(fraction_column), std::string(row.text(text_column))};
}

std::vector<parameter> live_filter_parameters(const server_queue& queue,
                                              const core::job_filter& filter)
{
    return {queue.name_parameter(),
            filter.state ? value_of(static_cast<std::int64_t>(*filter.state)) : std::nullopt,
            value_of(optional_view(filter.unique_key)),
            value_of(optional_view(filter.concurrency_key)),
            value_of(filter.min_priority),
            value_of(filter.created_before),
            value_of(filter.due_before),
            value_of(optional_view(filter.payload_part)),
            value_of(optional_view(filter.kind)),
            value_of(filter.is_retrying)};
}

std::vector<parameter> ended_filter_parameters(const server_queue& queue, std::int64_t state,
                                               const core::dead_letter_filter& filter)
{
    return {queue.name_parameter(),
            value_of(state),
            value_of(filter.died_before),
            value_of(filter.died_since),
            value_of(optional_view(filter.last_error)),
            value_of(optional_view(filter.error_part)),
            value_of(optional_view(filter.payload_part)),
            value_of(optional_view(filter.kind))};
}

runtime::request<std::optional<job_info>> server_queue::find(std::int64_t id) const
{
    return make_read(queue_schema(), find_call(*this, id), read_optional_job);
}

runtime::request<std::optional<job_info>> server_queue::find_dead_letter(std::int64_t id) const
{
    return make_read(queue_schema(), find_call(*this, id), [](rows row) {
        std::optional<job_info> info = read_optional_job(std::move(row));
        return info && info->state == job_state::dead ? std::move(info) : std::nullopt;
    });
}

runtime::request<std::optional<job_info>> find_job(const server_engine& engine, std::int64_t id)
{
    static const auto prepared =
        make_statement("skein_queue_find_any", sql::queue::inspect::find_in_any_queue);
    return make_read(queue_schema(), {prepared, {value_of(id), engine.now_parameter()}},
                     read_optional_job);
}

runtime::request<list_page<job_info>>
server_queue::list(core::job_filter filter, const std::optional<backend::job_cursor>& after,
                   std::int64_t limit) const
{
    static const auto prepared = make_statement(
        "skein_queue_list_live", sql::queue::inspect::list_live, live_filter_names());
    std::vector<parameter> parameters = live_filter_parameters(*this, filter);
    parameters.push_back(after ? value_of(turn_of(after->state)) : std::nullopt);
    parameters.push_back(after ? value_of(after->priority) : std::nullopt);
    return list_jobs(*this, {prepared, std::move(parameters)}, test_of(filter), after, limit);
}

runtime::request<list_page<job_info>>
server_queue::list_finished(const std::optional<backend::job_cursor>& after,
                            std::int64_t limit) const
{
    return list_jobs(*this, list_ended_call(*this, sql::constants::finished, {}), {}, after, limit);
}

runtime::request<list_page<job_info>>
server_queue::list_dead_letters(core::dead_letter_filter filter,
                                const std::optional<backend::job_cursor>& after,
                                std::int64_t limit) const
{
    return list_jobs(*this, list_ended_call(*this, sql::constants::dead, filter), test_of(filter),
                     after, limit);
}

runtime::request<queue_counts> server_queue::counts() const
{
    static const auto prepared =
        make_statement("skein_queue_count", sql::queue::inspect::count_queue, with_names({2}));
    return make_read(queue_schema(), {prepared, {now_parameter(), name_parameter()}},
                     [](rows row) { return row.next() ? read_queue_counts(row) : queue_counts(); });
}

runtime::request<std::map<std::string, queue_counts>> count_queues(const server_engine& engine)
{
    using column = sql::queue::inspect::count_queue_columns;
    static const auto prepared =
        make_statement("skein_queue_count_all", sql::queue::inspect::count_all_queues);
    return make_read(queue_schema(), {prepared, {engine.now_parameter()}}, [](rows row) {
        std::map<std::string, queue_counts> counts;
        while (row.next()) {
            counts.emplace(row.text(column::queue), read_queue_counts(row));
        }
        return counts;
    });
}

runtime::request<core::job_standing> server_queue::standing(std::int64_t id) const
{
    const auto read = [](rows row) {
        using column = sql::queue::inspect::standing_columns;
        if (!row.next()) {
            return core::job_standing();
        }
        return core::job_standing{row.integer(column::jobs_ahead),
                                  row.optional_text(column::limit_key), row.integer(column::slots)};
    };
    return make_read(queue_schema(),
                     make_call(sql::queue::inspect::standing, {value_of(id), now_parameter()}),
                     read);
}

runtime::request<std::int64_t> server_queue::uncounted_attempts(std::int64_t id) const
{
    static const auto prepared =
        make_statement("skein_queue_uncounted_attempts", sql::queue::inspect::uncounted_attempts);
    return make_read(queue_schema(), {prepared, {value_of(id)}},
                     [](rows row) { return row.next() ? row.integer(0) : 0; });
}

runtime::request<bool> server_queue::is_paused() const
{
    static const auto prepared =
        make_statement("skein_queue_is_paused", sql::queue::inspect::is_paused, with_names({1}));
    return make_read(queue_schema(), {prepared, {name_parameter()}}, read_has_row);
}

runtime::request<std::optional<clock::wall_time>> server_queue::next_due() const
{
    static const auto prepared =
        make_statement("skein_queue_next_due", sql::queue::inspect::next_due, with_names({1}));
    return make_read(queue_schema(), {prepared, {name_parameter(), now_parameter()}},
                     [](rows row) { return row.next() ? read_time(row, 0) : std::nullopt; });
}

} // namespace skein::postgres
