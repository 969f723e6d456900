// `job::sleep`, `job::wait_for` and `job::wait_all`.

#include "api/arguments/common.hpp"
#include "api/arguments/deadlines.hpp"
#include "api/arguments/jobs.hpp"
#include "api/workflow/step_call.hpp"
#include "core/format.hpp"
#include "core/hash.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>
#include <skein/job.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

using job_id_list = std::vector<std::int64_t>;
using optional_ends = std::vector<std::optional<job_end>>;
using wait_limit = std::optional<std::int64_t>; ///< see `core::timed_wait::limit`

wait_limit checked_wait_limit(std::string_view argument, duration limit)
{
    arguments::checked_length(argument, limit, arguments::accepted_length::any);
    if (limit >= arguments::longest_run) {
        return std::nullopt;
    }
    return limit > duration::zero() ? runtime::to_microseconds(limit) : 0;
}

bool is_wait_over(const step_call& call) noexcept
{
    return call.stored() != nullptr && call.stored()->has_ended;
}

// ---- Sleeps and signals -------------------------------------------------------------------------

/// Returns if the wait is over, and otherwise suspends the job.
asio::awaitable<void> poll_wait(step_call* call, wait_limit limit)
{
    if (is_wait_over(*call)) {
        co_return;
    }
    const auto poll = call->workflows->poll_wait(call->lease, {call->key(), limit});
    std::optional<core::wait_status> status = co_await call->perform(poll);
    call->require_fence(status.has_value());
    call->note_progress(status->has_ended, std::move(status->value));
    if (!status->has_ended) {
        call->suspend(status->time_left);
    }
}

/// Returns what the codec has thrown, or null.
std::exception_ptr decode_signal(const step_call& call, const detail::step_decoder& decode) noexcept
{
    try {
        if (const std::optional<std::string>& value = call.stored()->value) {
            decode(*value);
        }
        return nullptr;
    } catch (...) {
        return std::current_exception();
    }
}

/// The engine copies a signal into the wait before anybody has decoded it. A copy that does not fit
/// is removed, unless a later step has built on it. The signal may have been replaced since it was
/// copied, so the wait then looks once more.
asio::awaitable<void> wait_for_signal(step_call* call, wait_limit limit,
                                      detail::step_decoder decode)
{
    const std::string& name = call->key().name;
    if (!is_wait_over(*call) && call->previous() != nullptr && call->previous()->value) {
        throw permanent_failure("the handler waits again for the signal '" + name +
                                "', which it has already received; a signal has one value, so put "
                                "the number of the round in its name");
    }
    std::exception_ptr failure;
    for (int looks_left = is_wait_over(*call) ? 2 : 1; looks_left != 0; --looks_left) {
        co_await poll_wait(call, limit);
        failure = decode_signal(*call, decode);
        if (!failure || !call->is_latest()) {
            break;
        }
        const auto removal = call->workflows->reopen_wait(call->lease, call->key().number);
        const bool is_removed = co_await call->perform(removal);
        call->require_fence(is_removed);
        call->note_stored(false);
    }
    if (failure) {
        throw error(errc::invalid_payload,
                    "the value of the signal '" + name +
                        "' cannot be decoded: " + runtime::text_of(failure) +
                        (call->is_latest()
                             ? "; correct it with replace_signal, or with skein signal --replace"
                             : ""));
    }
}

// ---- Waits for jobs -----------------------------------------------------------------------------

/// Returns the name of a wait. Waits for other ids must not share it, so a list with gaps gets a
/// checksum. `ids` is sorted.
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
    return core::format("{} jobs from {} (#{})", ids.size(), range, checksum);
}

/// The value of the step: an array with an object for each id, which is empty for a job that has
/// finished without a result. A job that was still live has null.
std::string encode_ends(const optional_ends& ends)
{
    nlohmann::json list = nlohmann::json::array();
    for (const std::optional<job_end>& known : ends) {
        if (!known) {
            list.emplace_back();
            continue;
        }
        const job_end& end = *known;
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

optional_ends decode_ends(const std::string& text)
{
    optional_ends ends;
    for (const nlohmann::json& entry : nlohmann::json::parse(text)) {
        if (entry.is_null()) {
            ends.emplace_back();
            continue;
        }
        job_end& end = ends.emplace_back().emplace();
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

/// Whether the stored outcomes of the awaited jobs are final. A first attempt checks failed jobs
/// again, because an operator may have redriven them and then this job. A later attempt does not,
/// because a compensation may already have taken effect without being stored.
bool has_final_ends(const step_call& call)
{
    if (!is_wait_over(call) || !call.is_latest() || call.lease->attempt > 1) {
        return is_wait_over(call);
    }
    const optional_ends ends = decode_ends(call.stored()->value.value_or("[]"));
    const auto is_live = [](const auto& end) { return !end.has_value(); };
    const auto has_finished = [](const auto& end) { return end->outcome == job_outcome::finished; };
    return std::ranges::any_of(ends, is_live) || std::ranges::all_of(ends, has_finished);
}

/// Stores the ends of the jobs, or suspends the job.
asio::awaitable<void> store_ends(step_call* call, const job_id_list* ids, wait_limit limit)
{
    if (std::ranges::binary_search(*ids, call->lease->fence.id)) {
        throw permanent_failure("job_ids: " + std::to_string(call->lease->fence.id) +
                                " is the waiting job itself; a job can wait only for other jobs");
    }
    const auto look = call->workflows->await_jobs(call->lease, {call->key(), limit}, *ids);
    const std::optional<backend::awaited_jobs> jobs = co_await call->perform(look);
    call->require_fence(jobs.has_value());
    if (jobs->unknown_id) {
        throw permanent_failure("job_ids: there has never been a job " +
                                std::to_string(*jobs->unknown_id) +
                                "; pass the ids of committed jobs");
    }
    call->note_progress(false);
    if (!jobs->ends) {
        call->suspend(jobs->time_left);
    }
    std::string value = encode_ends(*jobs->ends);
    arguments::require_room(call->lease->engine(), value);
    auto commit = call->write({call->key(), value});
    const bool is_saved = co_await std::move(commit);
    call->require_fence(is_saved);
    call->note_stored(true, std::move(value));
}

asio::awaitable<void> find_ends(step_call* call, const job_id_list* ids, wait_limit limit,
                                optional_ends* ends)
{
    if (!has_final_ends(*call)) {
        co_await store_ends(call, ids, limit);
    }
    *ends = decode_ends(call->stored()->value.value_or("[]"));
}

asio::awaitable<optional_ends> wait_for_jobs(leased_job lease, job_id_list job_ids,
                                             wait_limit limit)
{
    optional_ends ends;
    const job_id_list ids = arguments::sorted_and_distinct(job_ids);
    if (ids.empty()) {
        log_of(*lease).require_running();
        co_return ends;
    }
    optional_ends ends_of_ids;
    auto wait = step_call::run(lease, step_kind::jobs, name_of_wait(ids), [&](step_call* call) {
        return find_ends(call, &ids, limit, &ends_of_ids);
    });
    co_await std::move(wait);
    ends.reserve(job_ids.size());
    for (const std::int64_t id : job_ids) {
        const auto index = std::ranges::lower_bound(ids, id) - ids.begin();
        ends.push_back(ends_of_ids.at(static_cast<std::size_t>(index)));
    }
    co_return ends;
}

/// Without a limit, only an operator can end the wait while a job is live.
asio::awaitable<std::vector<job_end>> with_unknown_ends(asio::awaitable<optional_ends> wait)
{
    optional_ends known_ends = co_await std::move(wait);
    std::vector<job_end> ends(known_ends.size());
    std::ranges::transform(known_ends, ends.begin(),
                           [](auto& end) { return std::move(end).value_or(job_end()); });
    co_return ends;
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<void> job::sleep(std::string_view name, duration length)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        const api::wait_limit limit = api::checked_wait_limit("length", length);
        return api::step_call::run(
            lease_, step_kind::sleep, arguments::owned_step_name("name", name),
            [limit](api::step_call* call) { return api::poll_wait(call, limit); });
    });
}

asio::awaitable<void> job::receive_signal(std::string_view signal, duration limit,
                                          detail::step_decoder decode)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        const api::wait_limit length = api::checked_wait_limit("limit", limit);
        return api::step_call::run(lease_, step_kind::signal,
                                   arguments::owned_step_name("signal", signal),
                                   [length, decode = std::move(decode)](api::step_call* call) {
                                       return api::wait_for_signal(call, length, decode);
                                   });
    });
}

asio::awaitable<std::vector<job_end>> job::wait_all(std::span<const std::int64_t> job_ids)
{
    return api::with_unknown_ends(wait_all(job_ids, forever));
}

asio::awaitable<std::vector<std::optional<job_end>>>
job::wait_all(std::span<const std::int64_t> job_ids, duration limit)
{
    return runtime::await_verb(lease_->queue->engine(), [&] {
        return api::wait_for_jobs(lease_, {job_ids.begin(), job_ids.end()},
                                  api::checked_wait_limit("limit", limit));
    });
}

} // namespace skein::inline v1_0
