// The claims of a `queue` and of a `queue_choice`.

#include "api/arguments/common.hpp"
#include "api/arguments/jobs.hpp"
#include "backend/queue.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/errors.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <skein/clock.hpp>
#include <skein/detail/defer_errors.hpp>
#include <skein/error.hpp>
#include <skein/job.hpp>
#include <skein/log.hpp>
#include <skein/queue.hpp>
#include <skein/queue_choice.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

/// One database's share of a claim across several databases.
struct claim_part {
    std::shared_ptr<const backend::local_claim_source> source;
    backend::job_claim_request request;
};

/// A claim across several databases, for `runtime::await_run`. It claims from all of them at once,
/// and the first to deliver jobs wins. Jobs that the others have claimed by then are given back,
/// and those attempts do not count.
///
/// The result is empty once every database has timed out or failed. Until then, databases that have
/// already answered are asked again, so that a slow one does not delay their jobs. The claim fails
/// only if all databases have failed.
class claim_race final : public std::enable_shared_from_this<claim_race> {
public:
    claim_race(const asio::any_io_executor& executor, std::vector<claim_part> parts,
               const runtime::timeout& timeout);

    // Thread-safe.

    void start(std::unique_ptr<runtime::caller> caller);
    void cancel();

    /// Valid once the race has ended.
    [[nodiscard]] std::vector<job> take_jobs() noexcept { return std::move(jobs_); }

private:
    /// The state of the claim in one database.
    struct lane {
        claim_part part;
        std::optional<runtime::steady_time> deadline; ///< absent: waits indefinitely
        std::shared_ptr<runtime::operation> running;
        bool has_ended = false; ///< it has timed out or failed
    };

    [[nodiscard]] static runtime::timeout time_left(const lane& target);
    void claim_in(lane& target);
    void on_claim_completed(lane& target, const std::exception_ptr& failure,
                            std::vector<job>& claimed);
    void retry_later(lane& failed);
    void on_lane_ended(lane& target, const std::exception_ptr& failure);
    void end(std::exception_ptr failure);

    /// Keeps the caller's context running until every database has answered, so that surplus jobs
    /// can be given back.
    const asio::any_io_executor busy_;
    const runtime::strand strand_; ///< guards the members below
    std::vector<lane> lanes_;
    std::unique_ptr<runtime::caller> caller_; ///< null once the race has ended
    std::vector<job> jobs_;
    std::exception_ptr first_failure_;
    bool has_answer_ = false; ///< some database timed out rather than failed
};

// The pause before a database that has failed is asked again.
constexpr runtime::steady_time::duration pause_after_failure = std::chrono::seconds{1};

claim_race::claim_race(const asio::any_io_executor& executor, std::vector<claim_part> parts,
                       const runtime::timeout& timeout)
    : busy_(asio::prefer(executor, asio::execution::outstanding_work.tracked)), strand_(executor)
{
    for (claim_part& part : parts) {
        lane& added = lanes_.emplace_back();
        added.part = std::move(part);
        if (timeout.limit) {
            added.deadline = added.part.source->engine()->steady_now() + *timeout.limit;
        }
    }
}

void claim_race::start(std::unique_ptr<runtime::caller> caller)
{
    asio::post(strand_, [race = shared_from_this(), caller = std::move(caller)]() mutable {
        race->caller_ = std::move(caller);
        for (lane& target : race->lanes_) {
            race->claim_in(target);
        }
    });
}

void claim_race::cancel()
{
    asio::post(strand_, [race = shared_from_this()] {
        if (race->caller_) {
            race->end(runtime::cancelled_failure());
        }
    });
}

runtime::timeout claim_race::time_left(const lane& target)
{
    if (!target.deadline) {
        return {};
    }
    const auto length = *target.deadline - target.part.source->engine()->steady_now();
    return {std::max(length, length.zero())};
}

void claim_race::claim_in(lane& target)
{
    const backend::local_claim_source& source = *target.part.source;
    const runtime::request<std::vector<job>> claim =
        source.claim(target.part.request, time_left(target));
    target.running = claim.op;
    runtime::perform(
        *source.engine(), strand_, claim.op,
        [race = shared_from_this(), &target, claim](const std::exception_ptr& failure) {
            race->on_claim_completed(target, failure, *claim.result);
        });
}

void claim_race::on_claim_completed(lane& target, const std::exception_ptr& failure,
                                    std::vector<job>& claimed)
{
    target.running.reset();
    if (!caller_) {
        return; // the race is over, so the jobs' handles give them back
    }
    if (!claimed.empty()) {
        jobs_ = std::move(claimed);
        end(nullptr);
        return;
    }
    const bool is_final = failure && runtime::is_final(failure);
    if (failure && !is_final) {
        target.part.source->engine()->log_soon(
            log_level::warning, "no jobs are claimed: " + runtime::one_line_of(failure));
    }
    if (!failure || is_final || time_left(target).is_immediate()) {
        on_lane_ended(target, failure);
    }
    if (caller_ && !is_final) {
        failure ? retry_later(target) : claim_in(target);
    }
}

void claim_race::retry_later(lane& failed)
{
    runtime::engine& engine = *failed.part.source->engine();
    const auto length =
        std::min(pause_after_failure, time_left(failed).limit.value_or(pause_after_failure));
    failed.running = engine.make_pause({length}, {});
    runtime::perform(engine, strand_, failed.running,
                     [race = shared_from_this(), &failed](const std::exception_ptr& /*closed*/) {
                         if (race->caller_) {
                             race->claim_in(failed);
                         }
                     });
}

/// Records that a database has timed out or failed, and ends the race if it was the last one.
void claim_race::on_lane_ended(lane& target, const std::exception_ptr& failure)
{
    target.deadline.reset();
    target.has_ended = true;
    has_answer_ = has_answer_ || !failure;
    first_failure_ = first_failure_ ? first_failure_ : failure;
    if (std::ranges::all_of(lanes_, &lane::has_ended)) {
        end(has_answer_ ? nullptr : first_failure_);
    }
}

void claim_race::end(std::exception_ptr failure)
{
    for (const lane& target : lanes_) {
        if (target.running) {
            target.part.source->engine()->cancel(target.running);
        }
    }
    const std::unique_ptr<runtime::caller> caller = std::move(caller_);
    caller->resume(std::move(failure));
}

} // namespace

} // namespace skein::api

namespace skein::inline v0_3 {

namespace {

using queue_handles = std::vector<std::shared_ptr<const backend::queue>>;
using local_source_list = std::vector<std::shared_ptr<const backend::local_claim_source>>;

// Each poll for a waiting claim queries all of its queues.
constexpr std::size_t max_queues = 100;

void require_choice(const queue_handles& queues)
{
    if (queues.empty() || queues.size() > max_queues) {
        throw error(errc::invalid_argument, "queues: " + std::to_string(queues.size()) +
                                                " of them; 1 to " + std::to_string(max_queues) +
                                                " are accepted");
    }
    for (auto queue = queues.begin(); queue != queues.end(); ++queue) {
        const auto is_same = [&](const auto& other) { return other->is_same_as(**queue); };
        if (std::any_of(queues.begin(), queue, is_same)) {
            throw error(errc::invalid_argument,
                        "queues: '" + (*queue)->name() + "' is there twice; once is accepted");
        }
    }
}

/// Queues of several databases.
class multi_database_source final : public backend::claim_source {
public:
    explicit multi_database_source(local_source_list parts) : parts_(std::move(parts)) {}

    local_source_list local_sources() const override { return parts_; }

private:
    const local_source_list parts_;
};

/// Returns one source per database, and preserves the order of the queues within each.
local_source_list group_by_database(const queue_handles& queues)
{
    std::vector<queue_handles> groups;
    for (const auto& queue : queues) {
        const auto group = std::ranges::find_if(groups, [&](const queue_handles& members) {
            return members.front()->engine() == queue->engine();
        });
        if (group == groups.end()) {
            groups.push_back({queue});
        } else {
            group->push_back(queue);
        }
    }
    local_source_list parts;
    for (const queue_handles& group : groups) {
        parts.push_back(group.front()->choice(group));
    }
    return parts;
}

/// `take` converts the claimed jobs to the result, as in `runtime::await_request`.
template <class Take>
asio::awaitable<std::invoke_result_t<Take, std::vector<job>>>
race(std::vector<api::claim_part> parts, runtime::timeout timeout, Take take)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const auto running = std::make_shared<api::claim_race>(executor, std::move(parts), timeout);
    co_await runtime::await_run(running);
    co_return take(running->take_jobs());
}

template <class Take>
auto claim_from(const backend::claim_source& claims, std::size_t max_count,
                const claim_options& options, runtime::timeout timeout, Take take)
{
    const auto request_for = [&](const backend::local_claim_source& part) {
        part.engine()->require_outside_callback();
        return arguments::checked_claim(*part.engine(), max_count, options);
    };
    if (const backend::local_claim_source* const only = claims.as_local()) {
        return runtime::await_request(only->engine(), only->claim(request_for(*only), timeout),
                                      take);
    }
    std::vector<api::claim_part> parts;
    for (const auto& local_source : claims.local_sources()) {
        local_source->engine()->require_writable("a claim");
        parts.push_back({local_source, request_for(*local_source)});
    }
    return race(std::move(parts), timeout, take);
}

std::vector<job> take_all(std::vector<job>&& claimed) noexcept
{
    return std::move(claimed);
}

} // namespace

queue_choice::queue_choice(const queue& only) noexcept : claims_(only.state_) {}

queue_choice::queue_choice(std::span<const queue> queues)
{
    queue_handles states;
    for (const queue& queue : queues) {
        states.push_back(queue.state_);
    }
    require_choice(states);
    local_source_list parts = group_by_database(states);
    if (parts.size() == 1) {
        claims_ = std::move(parts.front());
    } else {
        claims_ = std::make_shared<multi_database_source>(std::move(parts));
    }
}

queue_choice::queue_choice(std::initializer_list<queue> queues)
    : queue_choice(std::span<const queue>(queues.begin(), queues.size()))
{
}

asio::awaitable<job> queue_choice::claim(claim_options options) const
{
    return detail::defer_errors(
        [&] { return claim_from(*claims_, 1, options, {}, runtime::only_one()); });
}

asio::awaitable<job> queue_choice::claim(std::string_view worker) const
{
    return claim({.worker = worker});
}

asio::awaitable<std::optional<job>> queue_choice::try_claim(claim_options options) const
{
    return claim_within(duration::zero(), options);
}

asio::awaitable<std::optional<job>> queue_choice::claim_within(duration limit,
                                                               claim_options options) const
{
    return detail::defer_errors([&] {
        return claim_from(*claims_, 1, options, arguments::checked_timeout(limit),
                          runtime::one_or_none());
    });
}

asio::awaitable<std::vector<job>> queue_choice::claim_many(std::size_t max_count,
                                                           claim_options options) const
{
    return detail::defer_errors(
        [&] { return claim_from(*claims_, max_count, options, {}, take_all); });
}

asio::awaitable<std::vector<job>>
queue_choice::claim_many_within(duration limit, std::size_t max_count, claim_options options) const
{
    return detail::defer_errors([&] {
        return claim_from(*claims_, max_count, options, arguments::checked_timeout(limit),
                          take_all);
    });
}

asio::awaitable<job> queue::claim(claim_options options) const
{
    return detail::defer_errors(
        [&] { return claim_from(*state_, 1, options, {}, runtime::only_one()); });
}

asio::awaitable<job> queue::claim(std::string_view worker) const
{
    return claim({.worker = worker});
}

asio::awaitable<std::optional<job>> queue::try_claim(claim_options options) const
{
    return claim_within(duration::zero(), options);
}

asio::awaitable<std::optional<job>> queue::claim_within(duration limit, claim_options options) const
{
    return detail::defer_errors([&] {
        return claim_from(*state_, 1, options, arguments::checked_timeout(limit),
                          runtime::one_or_none());
    });
}

asio::awaitable<std::vector<job>> queue::claim_many(std::size_t max_count,
                                                    claim_options options) const
{
    return detail::defer_errors(
        [&] { return claim_from(*state_, max_count, options, {}, take_all); });
}

asio::awaitable<std::vector<job>> queue::claim_many_within(duration limit, std::size_t max_count,
                                                           claim_options options) const
{
    return detail::defer_errors([&] {
        return claim_from(*state_, max_count, options, arguments::checked_timeout(limit), take_all);
    });
}

} // namespace skein::inline v0_3
