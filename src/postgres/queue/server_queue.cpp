#include "postgres/queue/server_queue.hpp"

#include "port/job_lease.hpp"
#include "postgres/lease_keeper.hpp"
#include "postgres/query.hpp"
#include "postgres/queue/job_claim.hpp"
#include "postgres/queue/job_creation.hpp"
#include "postgres/queue/job_finish.hpp"
#include "postgres/queue/job_rows.hpp"
#include "rules/page_size.hpp"
#include "rules/saturating.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/seconds.hpp"

#include <limits>
#include <optional>

namespace skein::postgres {

namespace {

using runtime::await_result;

const queue_calls& calls()
{
    return queue_calls::all();
}

bool has_row(rows found)
{
    return found.next();
}

/// A number in a single row; zero without one.
std::int64_t read_number(rows found)
{
    return found.next() ? found.integer(0) : 0;
}

std::vector<std::int64_t> read_ids(rows found)
{
    std::vector<std::int64_t> ids;
    while (found.next()) {
        ids.push_back(found.integer(0));
    }
    return ids;
}

// How many jobs a sweep buries in one commit, so that others do not wait long.
constexpr std::int64_t slice_of_sweep = 500;

void tell_cancelled(runtime::event_sink& to, const std::string& queue,
                    const std::vector<std::int64_t>& ids)
{
    for (const std::int64_t id : ids) {
        to.tell([&](observer& who) { who.on_job({item_event::cancelled, queue, id}); });
    }
}

parameter ids_of(const std::vector<std::int64_t>& all)
{
    array<std::int64_t> ids;
    for (const std::int64_t each : all) {
        ids.add(each);
    }
    return ids.take();
}

/// $2 to $8 of the statements that select live jobs.
void add_filter(std::vector<parameter>& to, const port::job_filter& wanted)
{
    const rules::job_filter filter = wanted.view();
    // The states have the same numbers here and in `job_state`.
    to.push_back(filter.state ? value_of(static_cast<std::int64_t>(*filter.state)) : std::nullopt);
    to.push_back(value_of(filter.unique_key));
    to.push_back(value_of(filter.concurrency_key));
    to.push_back(value_of(filter.min_priority));
    to.push_back(value_of(filter.created_before));
    to.push_back(value_of(filter.due_before));
    to.push_back(value_of(filter.payload_part));
}

// States of ended jobs, as the tables have them.
constexpr std::int64_t finished = 4;
constexpr std::int64_t dead = 5;

/// $2 to $7 of the statements that select ended jobs.
void add_filter(std::vector<parameter>& to, const port::letter_filter& wanted)
{
    to.push_back(value_of(dead));
    to.push_back(value_of(wanted.died_before));
    to.push_back(value_of(wanted.died_since));
    to.push_back(value_of(optional_view(wanted.last_error)));
    to.push_back(value_of(optional_view(wanted.error_part)));
    to.push_back(value_of(optional_view(wanted.payload_part)));
}

void add_place(std::vector<parameter>& to, const std::optional<port::job_cursor>& after)
{
    to.push_back(after ? value_of(after->time) : std::nullopt);
    to.push_back(after ? value_of(after->id) : std::nullopt);
}

} // namespace

bool server_queue::is_like(const port::queue& other) const noexcept
{
    return engine() == other.engine() && name_ == other.name();
}

std::shared_ptr<const port::database_claims>
server_queue::choice(std::vector<std::shared_ptr<const port::queue>> all) const
{
    return std::make_shared<server_choice>(std::move(all));
}

runtime::request<std::vector<job>> server_queue::claim(port::job_wish wish,
                                                       runtime::patience how_long) const
{
    return std::make_shared<job_claim>(shared_from_this(), line_, std::move(wish), how_long);
}

std::shared_ptr<runtime::operation> server_queue::keep(std::shared_ptr<port::lease_book> leases,
                                                       std::chrono::nanoseconds pause) const
{
    return std::make_shared<lease_keeper>(std::move(leases), pause,
                                          [here = engine()](lease_keeper::leases held) {
                                              return extend_jobs(here, std::move(held));
                                          });
}

runtime::request<std::vector<enqueued_job>> server_queue::enqueue(port::new_jobs jobs) const
{
    return std::make_shared<job_enqueue>(self(), std::move(jobs));
}

runtime::request<std::vector<retry_outcome>> server_queue::finish(port::ended_jobs&& ended,
                                                                  bool /*waits_for_lock*/) const
{
    return std::make_shared<job_finish>(*engine(), std::move(ended));
}

runtime::request<std::shared_ptr<port::job_lease>>
server_queue::attach(rules::job_fence fence) const
{
    call wanted{calls().attach,
                {its_name(), value_of(fence.id), value_of(std::string_view(fence.worker_id)),
                 value_of(fence.attempts)}};
    const auto read = [of = self(), held = std::move(fence)](rows found) {
        if (!found.next()) {
            return std::shared_ptr<port::job_lease>();
        }
        rules::claimed_job claimed{.fence = held,
                                   .payload = std::string(found.text(0)),
                                   .max_attempts = found.integer(2),
                                   .claimed_at = found.integer(5),
                                   .claim_expires_at = found.integer(3),
                                   .run_at = found.integer(4),
                                   .note = {found.optional_text(6), found.optional_text(7)},
                                   .has_notes = true};
        return std::make_shared<port::job_lease>(of, std::move(claimed), of->settings().visibility,
                                                 true);
    };
    return make_query(calls().schema, std::move(wanted), read);
}

runtime::request<bool> server_queue::save_checkpoint(std::shared_ptr<port::job_lease> lease,
                                                     std::string state) const
{
    const rules::job_fence& fence = lease->fence;
    const auto saving =
        make_query(calls().schema,
                   {calls().save_checkpoint,
                    {value_of(fence.id), value_of(std::string_view(fence.worker_id)),
                     value_of(fence.attempts), value_of(std::string_view(state))}},
                   has_row);
    saving->say = [lease](runtime::event_sink& to, bool is_saved) {
        if (!is_saved) {
            item_event event = lost_event(*lease);
            event.verb = "save_checkpoint";
            to.tell([&](observer& who) { who.on_job(event); });
        }
    };
    return saving;
}

runtime::request<std::optional<job_info>> server_queue::find(std::int64_t id) const
{
    return make_read(
        calls().schema, {calls().find, {its_name(), value_of(id), moment()}},
        [](rows found) { return found.next() ? std::optional(read_info(found)) : std::nullopt; });
}

runtime::request<list_page<job_info>>
server_queue::list_with(const std::shared_ptr<const statement>& which,
                        std::vector<parameter> parameters, std::int64_t limit) const
{
    parameters.push_back(value_of(limit));
    parameters.push_back(moment());
    return make_read(calls().schema, {which, std::move(parameters)}, [limit](rows found) {
        list_page<job_info> page;
        while (found.next()) {
            page.push_back(read_info(found));
        }
        if (std::cmp_equal(page.size(), limit) || rules::fills_a_page(page)) {
            page.next = page.back().cursor;
        }
        return page;
    });
}

runtime::request<list_page<job_info>>
server_queue::list(port::job_filter filter, const std::optional<port::job_cursor>& after,
                   std::int64_t limit) const
{
    std::vector<parameter> parameters{its_name()};
    add_filter(parameters, filter);
    std::optional<std::int64_t> turn;
    if (after) {
        turn = after->state == job_state::scheduled ? 0
               : after->state == job_state::pending ? 1
                                                    : 2;
    }
    parameters.push_back(value_of(turn));
    parameters.push_back(after ? value_of(after->priority) : std::nullopt);
    add_place(parameters, after);
    return list_with(calls().list, std::move(parameters), limit);
}

runtime::request<list_page<job_info>>
server_queue::list_finished(const std::optional<port::job_cursor>& after, std::int64_t limit) const
{
    std::vector<parameter> parameters{its_name()};
    add_filter(parameters, port::letter_filter());
    parameters[1] = value_of(finished);
    add_place(parameters, after);
    return list_with(calls().list_ended, std::move(parameters), limit);
}

runtime::request<queue_counts> server_queue::counts() const
{
    return make_read(calls().schema, {calls().counts, {moment(), its_name()}}, [](rows found) {
        return found.next() ? read_queue_counts(found) : queue_counts();
    });
}

runtime::request<bool> server_queue::is_paused() const
{
    return make_read(calls().schema, {calls().is_paused, {its_name()}}, has_row);
}

runtime::request<std::optional<clock::wall_time>> server_queue::next_due() const
{
    return make_read(calls().schema, {calls().next_due, {its_name(), moment()}},
                     [](rows found) { return found.next() ? read_time(found, 0) : std::nullopt; });
}

runtime::request<bool> server_queue::cancel(std::int64_t id) const
{
    const auto cancelling = make_query(calls().schema, {calls().cancel, {its_name(), ids_of({id})}},
                                       has_row, {source_});
    cancelling->say = [of = self(), id](runtime::event_sink& to, bool is_cancelled) {
        if (is_cancelled) {
            tell_cancelled(to, of->name(), {id});
        }
    };
    return cancelling;
}

/// The next jobs that the filter selects, by rising ids.
asio::awaitable<std::vector<std::int64_t>> server_queue::select(const port::job_filter& filter,
                                                                std::int64_t after) const
{
    std::vector<parameter> parameters{its_name()};
    add_filter(parameters, filter);
    parameters.push_back(value_of(after));
    parameters.push_back(moment());
    return await_result(
        engine(), make_query(calls().schema, {calls().select, std::move(parameters)}, read_ids));
}

asio::awaitable<std::size_t> server_queue::cancel_many(port::job_filter filter) const
{
    return cancel_selected(self(), std::move(filter));
}

/// In slices, by rising ids. Jobs that are enqueued meanwhile are left alone.
asio::awaitable<std::size_t> server_queue::cancel_selected(queue_handle of, port::job_filter filter)
{
    std::size_t count = 0;
    std::int64_t last = 0;
    while (true) {
        const std::vector<std::int64_t> ids = co_await of->select(filter, last);
        if (ids.empty()) {
            co_return count;
        }
        last = ids.back();
        const auto cancelling =
            make_query(calls().schema, {calls().cancel, {of->its_name(), ids_of(ids)}}, read_ids,
                       {of->source_});
        cancelling->say = [of](runtime::event_sink& to, const std::vector<std::int64_t>& gone) {
            tell_cancelled(to, of->name(), gone);
        };
        const std::vector<std::int64_t> gone = co_await await_result(of->engine(), cancelling);
        count += gone.size();
    }
}

runtime::request<bool> server_queue::change(std::int64_t id, port::job_change wanted) const
{
    const rules::job_change change = wanted.view(engine()->wall_now());
    return make_query(
        calls().schema,
        {calls().change,
         {its_name(), value_of(id), moment(), value_of(change.payload), value_of(change.priority),
          value_of(change.run_at), wanted.delay ? value_of(wanted.delay->count()) : std::nullopt}},
        [](rows found) { return found.next() && found.flag(0); }, {source_});
}

asio::awaitable<std::size_t> server_queue::change_many(port::job_filter filter,
                                                       port::job_change wanted) const
{
    return change_selected(self(), std::move(filter), std::move(wanted));
}

asio::awaitable<std::size_t> server_queue::change_selected(queue_handle of, port::job_filter filter,
                                                           port::job_change wanted)
{
    std::size_t count = 0;
    std::int64_t last = 0;
    while (true) {
        const std::vector<std::int64_t> ids = co_await of->select(filter, last);
        if (ids.empty()) {
            co_return count;
        }
        last = ids.back();
        for (const std::int64_t id : ids) {
            const bool is_changed =
                co_await runtime::await_request(of->engine(), of->change(id, wanted));
            count += is_changed ? 1 : 0;
        }
    }
}

runtime::request<bool> server_queue::request_stop(std::int64_t id) const
{
    return make_query(calls().schema, {calls().request_stop, {its_name(), value_of(id), moment()}},
                      has_row);
}

asio::awaitable<bool> server_queue::pause() const
{
    return await_result(engine(),
                        make_query(calls().schema, {calls().pause, {its_name()}}, has_row));
}

asio::awaitable<bool> server_queue::resume() const
{
    return await_result(
        engine(), make_query(calls().schema, {calls().resume, {its_name()}}, has_row, {source_}));
}

asio::awaitable<std::size_t> server_queue::sweep() const
{
    return sweep_all(self());
}

asio::awaitable<std::size_t> server_queue::sweep_all(queue_handle of)
{
    std::size_t count = 0;
    std::size_t more = 0;
    do {
        more = co_await runtime::await_request(of->engine(), of->sweep(slice_of_sweep));
        count += more;
    } while (more != 0);
    co_return count;
}

runtime::request<std::size_t> server_queue::sweep_at_once() const
{
    return sweep(std::numeric_limits<std::int64_t>::max());
}

/// `most`: of each kind, expired jobs and those whose last lease has lapsed.
runtime::request<std::size_t> server_queue::sweep(std::int64_t most) const
{
    return make_query(
        calls().schema, {calls().sweep, {its_name(), moment(), value_of(most)}},
        [](rows found) { return static_cast<std::size_t>(read_number(std::move(found))); },
        {source_});
}

runtime::request<std::optional<job_info>> server_queue::find_letter(std::int64_t id) const
{
    return make_read(
        calls().schema, {calls().find, {its_name(), value_of(id), moment()}}, [](rows found) {
            std::optional<job_info> letter;
            if (found.next()) {
                letter = read_info(found);
            }
            return letter && letter->state == job_state::dead ? std::move(letter) : std::nullopt;
        });
}

runtime::request<list_page<job_info>>
server_queue::list_letters(port::letter_filter filter, const std::optional<port::job_cursor>& after,
                           std::int64_t limit) const
{
    std::vector<parameter> parameters{its_name()};
    add_filter(parameters, filter);
    add_place(parameters, after);
    return list_with(filter.newest_first ? calls().list_newest : calls().list_ended,
                     std::move(parameters), limit);
}

runtime::request<std::optional<std::int64_t>> server_queue::redrive(std::int64_t id) const
{
    return std::make_shared<job_redrive>(self(), id);
}

asio::awaitable<std::map<std::int64_t, std::int64_t>>
server_queue::redrive_many(port::letter_filter filter) const
{
    return redrive_selected(self(), std::move(filter));
}

asio::awaitable<std::map<std::int64_t, std::int64_t>>
server_queue::redrive_selected(queue_handle of, port::letter_filter filter)
{
    std::map<std::int64_t, std::int64_t> all;
    while (true) {
        const std::vector<std::int64_t> ids =
            co_await of->select_letters(filter, rules::dead_letter_limits());
        if (ids.empty()) {
            co_return all;
        }
        for (const std::int64_t id : ids) {
            const std::optional<std::int64_t> made =
                co_await runtime::await_request(of->engine(), of->redrive(id));
            if (made) {
                all.emplace(id, *made);
            }
        }
    }
}

runtime::request<bool> server_queue::remove_letter(std::int64_t id) const
{
    return make_query(calls().schema, {calls().remove_letter, {its_name(), value_of(id)}},
                      [](rows found) { return read_number(std::move(found)) != 0; });
}

asio::awaitable<std::size_t> server_queue::remove_letters(port::letter_filter filter,
                                                          rules::dead_letter_limits limits) const
{
    return remove_selected(self(), std::move(filter), limits);
}

asio::awaitable<std::size_t> server_queue::remove_selected(queue_handle of,
                                                           port::letter_filter filter,
                                                           rules::dead_letter_limits limits)
{
    std::size_t count = 0;
    while (true) {
        const std::vector<std::int64_t> ids = co_await of->select_letters(filter, limits);
        if (ids.empty()) {
            co_return count;
        }
        const auto removed =
            make_query(calls().schema, {calls().remove_letters, {ids_of(ids)}}, read_number);
        const std::int64_t more = co_await await_result(of->engine(), removed);
        count += static_cast<std::size_t>(more);
    }
}

/// The first letters that the filter selects and the limits do not keep, oldest first.
asio::awaitable<std::vector<std::int64_t>>
server_queue::select_letters(const port::letter_filter& filter,
                             const rules::dead_letter_limits& limits) const
{
    std::vector<parameter> parameters{its_name()};
    add_filter(parameters, filter);
    parameters.push_back(limits.older_than
                             ? value_of(rules::saturating_subtract(
                                   runtime::to_seconds(engine()->wall_now()), *limits.older_than))
                             : std::nullopt);
    parameters.push_back(value_of(limits.keep));
    return await_result(
        engine(),
        make_query(calls().schema, {calls().select_letters, std::move(parameters)}, read_ids));
}

} // namespace skein::postgres
