// The steps and waits of `job`. Each looks in the claim's `step_log` first, and asks the engine
// only for what has not ended yet.

#include "api/arguments/common.hpp"
#include "api/arguments/deadlines.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/queue.hpp"
#include "backend/step_log.hpp"
#include "backend/workflows.hpp"
#include "core/hash.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>
#include <skein/job.hpp>
#include <skein/middleware.hpp>
#include <skein/queue.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

using leased_job = std::shared_ptr<backend::job_lease>;
using step_call = backend::step_log::call;
using job_id_list = std::vector<std::int64_t>;

/// Does the work of a step inside its transaction, and sets the step's value and children.
using transaction_step = std::function<void(transaction&, core::finished_step&)>;

backend::step_log& log_of(backend::job_lease& lease)
{
    lease.is_attempt_started = true;
    if (!lease.steps) {
        lease.steps = std::make_shared<backend::step_log>();
    }
    return *lease.steps;
}

[[noreturn]] void throw_lease_lost(const backend::job_lease& lease, const core::step_key& key)
{
    throw error(errc::lease_lost,
                "the step '" + key.name + "' of job " + std::to_string(lease.fence.id) +
                    " was not stored, because this worker no longer holds the job");
}

/// A job's steps go when it ends or gets another payload. A holder that has lost the job must not
/// conclude from their absence that they have yet to run.
asio::awaitable<void> require_still_ours(leased_job lease)
{
    const auto check = lease->queue->check({lease});
    const std::vector<backend::lease_status> statuses =
        co_await runtime::await_request(lease->queue->engine(), check);
    if (statuses.front() == backend::lease_status::lost) {
        throw error(errc::lease_lost,
                    "the steps of job " + std::to_string(lease->fence.id) +
                        " cannot go on, because this worker no longer holds the job");
    }
}

asio::awaitable<void> load_steps(leased_job lease)
{
    if (!lease->steps->is_loaded()) {
        const auto read = lease->queue->make_workflows()->steps(lease->fence.id);
        std::vector<step_info> steps =
            co_await runtime::await_request(lease->queue->engine(), read);
        if (lease->fence.attempts > 1) { // the first claim has no steps to miss
            co_await require_still_ours(lease);
        }
        lease->steps->load(std::move(steps));
    }
    lease->steps->require_running();
}

/// Awaits a write. If nobody knows whether it has happened, the log no longer matches the database,
/// and a step that the handler tried again could take effect twice.
template <class Result>
asio::awaitable<Result> write_step(leased_job lease, runtime::request<Result> write)
{
    try {
        co_return co_await runtime::await_request(lease->queue->engine(), write);
    } catch (const error& failure) {
        if (failure.code() == errc::outcome_unknown) {
            lease->steps->give_up(std::current_exception());
        }
        throw;
    }
}

std::int64_t microseconds_since(const backend::job_lease& lease, runtime::steady_time start)
{
    return std::chrono::floor<std::chrono::microseconds>(lease.engine().steady_now() - start)
        .count();
}

// ---- Steps --------------------------------------------------------------------------------------

/// The step's work is done, so its value is stored even if the database is being closed.
runtime::request<bool> make_step_save(const leased_job& lease, const core::finished_step& step)
{
    runtime::request<bool> save = lease->queue->make_workflows()->save_step(lease, step);
    save.op->allow_while_closing();
    return save;
}

/// Stores the value of a function that has returned. `call` must outlive the coroutine.
asio::awaitable<void> save_value(leased_job lease, step_call* call, core::finished_step step)
{
    const auto save = make_step_save(lease, step);
    const bool is_saved = co_await write_step(lease, save);
    if (!is_saved) {
        throw_lease_lost(*lease, step.key);
    }
    call->note_stored({step.key.number, true, std::move(step.value)});
}

asio::awaitable<std::string> run_function(leased_job lease, std::string name,
                                          detail::step_function function)
{
    step_call call(log_of(*lease), step_kind::function, std::move(name));
    co_await load_steps(lease);
    if (call.stored() != nullptr) {
        co_return call.pass().value_or("");
    }
    const runtime::steady_time start = lease->engine().steady_now();
    core::finished_step step;
    if (function.coroutine) {
        step.value = co_await function.coroutine();
    } else {
        step.value = function.plain();
    }
    arguments::require_room(lease->engine(), step.value);
    step.key = call.key();
    step.elapsed = microseconds_since(*lease, start);
    try {
        co_await save_value(lease, &call, step);
    } catch (...) {
        // The work is done, so its value is stored even though the handler cannot wait for that.
        if (is_cancellation(std::current_exception())) {
            lease->steps->give_up(std::current_exception());
            lease->engine().submit(make_step_save(lease, step).op);
        }
        throw;
    }
    co_return call.pass().value_or("");
}

asio::awaitable<std::string> run_in_transaction(leased_job lease, step_kind kind, std::string name,
                                                transaction_step work)
{
    step_call call(log_of(*lease), kind, std::move(name));
    co_await load_steps(lease);
    if (call.stored() != nullptr) {
        co_return call.pass().value_or("");
    }
    const auto workflows = lease->queue->make_workflows();
    const runtime::steady_time start = lease->engine().steady_now();
    core::finished_step step;
    step.key = call.key();
    const auto commit = workflows->transaction([&](transaction& tx) {
        work(tx, step);
        arguments::require_room(lease->engine(), step.value);
        step.elapsed = microseconds_since(*lease, start);
        if (!runtime::run_in(runtime::open_transaction::of(tx), lease->engine(),
                             workflows->save_step(lease, step))) {
            throw_lease_lost(*lease, step.key);
        }
    });
    co_await write_step(lease, commit);
    call.note_stored({step.key.number, true, std::move(step.value)});
    co_return call.pass().value_or("");
}

transaction_step enqueue_as_children(std::int64_t parent_id, queue target,
                                     std::vector<new_job> children)
{
    return [parent_id, target = std::move(target),
            children = std::move(children)](transaction& tx, core::finished_step& step) {
        job_id_list ids;
        for (const enqueued_job& child : target.enqueue_many(tx, children)) {
            if (child.id == parent_id) {
                throw permanent_failure("the child at position " + std::to_string(ids.size()) +
                                        " of '" + step.key.name +
                                        "' has the unique key that its parent holds");
            }
            ids.push_back(child.id);
        }
        step.value = nlohmann::json(ids).dump();
        step.children = arguments::sorted_and_distinct(ids);
    };
}

asio::awaitable<job_id_list> decode_ids(asio::awaitable<std::string> step)
{
    const std::string text = co_await std::move(step);
    co_return nlohmann::json::parse(text).get<job_id_list>();
}

// ---- Sleeps and signals -------------------------------------------------------------------------

std::optional<std::int64_t> checked_wait_limit(std::string_view argument, duration limit)
{
    arguments::checked_length(argument, limit, arguments::accepted_length::any);
    if (limit >= arguments::longest_run) {
        return std::nullopt;
    }
    return limit > duration::zero() ? runtime::to_microseconds(limit) : 0;
}

asio::awaitable<std::optional<std::string>> wait_with_limit(leased_job lease, step_kind kind,
                                                            std::string name,
                                                            std::optional<std::int64_t> limit)
{
    step_call call(log_of(*lease), kind, std::move(name));
    co_await load_steps(lease);
    if (call.stored() != nullptr && call.stored()->has_ended) {
        co_return call.pass();
    }
    const core::timed_wait wait{call.key(), limit};
    const auto poll = lease->queue->make_workflows()->poll_wait(lease, wait);
    std::optional<core::wait_status> status = co_await write_step(lease, poll);
    if (!status) {
        throw_lease_lost(*lease, wait.key);
    }
    call.note_stored({wait.key.number, status->has_ended, std::move(status->value)});
    if (!status->has_ended) {
        lease->steps->suspend({wait.key.number, kind},
                              status->time_left
                                  ? duration(std::chrono::microseconds{*status->time_left})
                                  : duration(arguments::longest_run));
    }
    co_return call.pass();
}

asio::awaitable<void> expect_deadline(asio::awaitable<std::optional<std::string>> wait)
{
    [[maybe_unused]] const std::optional<std::string> no_value = co_await std::move(wait);
}

// ---- Waits for jobs -----------------------------------------------------------------------------

/// Returns the name of a wait. Waits for other ids must not share it, so that a new version of a
/// handler can reorder them: a list with gaps therefore gets a checksum. `ids` is sorted.
std::string name_of_wait(const job_id_list& ids)
{
    if (ids.size() == 1) {
        return "job " + std::to_string(ids.front());
    }
    const std::string range = std::to_string(ids.front()) + " to " + std::to_string(ids.back());
    if (ids.front() + std::ssize(ids) - 1 == ids.back()) {
        return "jobs " + range;
    }
    const auto checksum = static_cast<std::uint32_t>(core::stable_hash(nlohmann::json(ids).dump()));
    return std::to_string(ids.size()) + " jobs from " + range + " (#" + std::to_string(checksum) +
           ')';
}

/// The value of the step: an array with an object for each id, which is empty for a job that has
/// finished without a result.
std::string encode_ends(const std::vector<job_end>& ends)
{
    nlohmann::json list = nlohmann::json::array();
    for (const job_end& end : ends) {
        nlohmann::json& entry = list.emplace_back(nlohmann::json::object());
        if (end.outcome != job_outcome::finished) {
            entry["outcome"] = static_cast<int>(end.outcome);
        }
        if (end.result) {
            entry["result"] = *end.result;
        }
        if (end.last_error) {
            entry["error"] = *end.last_error;
        }
        if (end.died_at) {
            entry["died_at"] = runtime::to_seconds(*end.died_at);
        }
    }
    return list.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::vector<job_end> decode_ends(const std::string& text)
{
    std::vector<job_end> ends;
    for (const nlohmann::json& entry : nlohmann::json::parse(text)) {
        job_end& end = ends.emplace_back();
        end.outcome = entry.value("outcome", job_outcome::finished);
        if (entry.contains("result")) {
            end.result = entry["result"].get<std::string>();
        }
        if (entry.contains("error")) {
            end.last_error = entry["error"].get<std::string>();
        }
        if (entry.contains("died_at")) {
            end.died_at = runtime::from_seconds(entry["died_at"].get<std::int64_t>());
        }
    }
    return ends;
}

/// Whether the stored ends still apply. A failure does so only once a later step has built on it.
bool is_final(const step_call& call)
{
    const auto has_finished = [](const job_end& end) {
        return end.outcome == job_outcome::finished;
    };
    return call.stored() != nullptr && call.stored()->has_ended &&
           (!call.is_latest() ||
            std::ranges::all_of(decode_ends(call.stored()->value.value_or("[]")), has_finished));
}

/// Stores the ends of the jobs, or suspends the job. `call` must outlive the coroutine.
asio::awaitable<void> store_ends(leased_job lease, step_call* call, job_id_list ids)
{
    core::finished_step step;
    step.key = call->key();
    const auto look = lease->queue->make_workflows()->await_jobs(lease, step.key, std::move(ids));
    const std::optional<backend::awaited_jobs> jobs = co_await write_step(lease, look);
    if (!jobs) {
        throw_lease_lost(*lease, step.key);
    }
    if (jobs->unknown_id) {
        throw permanent_failure("job_ids: there has never been a job " +
                                std::to_string(*jobs->unknown_id) +
                                "; pass the ids of committed jobs");
    }
    call->note_stored({step.key.number});
    if (!jobs->ends) {
        lease->steps->suspend({step.key.number, step_kind::jobs}, duration::zero());
    }
    step.value = encode_ends(*jobs->ends);
    arguments::require_room(lease->engine(), step.value);
    co_await save_value(lease, call, std::move(step));
}

asio::awaitable<std::vector<job_end>> wait_for_jobs(leased_job lease, job_id_list job_ids)
{
    std::vector<job_end> ends;
    const job_id_list ids = arguments::sorted_and_distinct(job_ids);
    if (ids.empty()) {
        log_of(*lease).require_running();
        co_return ends;
    }
    step_call call(log_of(*lease), step_kind::jobs, name_of_wait(ids));
    if (std::ranges::binary_search(ids, lease->fence.id)) {
        throw permanent_failure("job_ids: " + std::to_string(lease->fence.id) +
                                " is the waiting job itself; a job can wait only for other jobs");
    }
    co_await load_steps(lease);
    if (!is_final(call)) {
        co_await store_ends(lease, &call, ids);
    }
    const std::vector<job_end> ends_of_ids = decode_ends(call.pass().value_or("[]"));
    ends.reserve(job_ids.size());
    for (const std::int64_t id : job_ids) {
        const auto index = std::ranges::lower_bound(ids, id) - ids.begin();
        ends.push_back(ends_of_ids.at(static_cast<std::size_t>(index)));
    }
    co_return ends;
}

} // namespace

} // namespace skein::api

namespace skein::detail {

void refuse_stored_value(std::string_view subject, std::string_view name,
                         const std::exception_ptr& failure)
{
    throw error(errc::invalid_payload, "the value of the " + std::string(subject) + " '" +
                                           std::string(name) +
                                           "' cannot be decoded: " + runtime::text_of(failure));
}

void rewind_steps(const job& held, std::optional<std::size_t>& position)
{
    const api::leased_job& lease = backend::job_lease::of(held);
    backend::step_log* const log = lease ? lease->steps.get() : nullptr;
    if (!position) {
        position = log != nullptr ? log->position() : 0;
    } else if (log != nullptr) {
        log->rewind(*position);
    }
}

} // namespace skein::detail

namespace skein::inline v1_0 {

asio::awaitable<std::string> job::run_step(std::string_view name, detail::step_function function)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        std::string own_name = arguments::owned_step_name("name", name);
        if (!function.in_transaction) {
            return api::run_function(lease_, std::move(own_name), std::move(function));
        }
        return api::run_in_transaction(
            lease_, step_kind::function, std::move(own_name),
            [work = std::move(function.in_transaction)](
                transaction& tx, core::finished_step& step) { step.value = work(tx); });
    });
}

asio::awaitable<void> job::sleep(std::string_view name, duration length)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        return api::expect_deadline(
            api::wait_with_limit(lease_, step_kind::sleep, arguments::owned_step_name("name", name),
                                 api::checked_wait_limit("length", length)));
    });
}

asio::awaitable<std::optional<std::string>> job::wait_for_text(std::string_view signal,
                                                               duration limit)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        return api::wait_with_limit(lease_, step_kind::signal,
                                    arguments::owned_step_name("signal", signal),
                                    api::checked_wait_limit("limit", limit));
    });
}

asio::awaitable<std::vector<std::int64_t>>
job::enqueue_children(std::string_view name, const skein::queue& target, range_of<new_job> children)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        std::vector<new_job> buffer;
        const std::span<const new_job> items = children.items(buffer);
        if (buffer.empty()) {
            buffer.assign(items.begin(), items.end());
        }
        return api::decode_ids(api::run_in_transaction(
            lease_, step_kind::children, arguments::owned_step_name("name", name),
            api::enqueue_as_children(id(), target, std::move(buffer))));
    });
}

asio::awaitable<std::vector<job_end>> job::wait_all(std::span<const std::int64_t> job_ids)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        return api::wait_for_jobs(lease_, {job_ids.begin(), job_ids.end()});
    });
}

} // namespace skein::inline v1_0
