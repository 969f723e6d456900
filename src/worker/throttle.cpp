// Takes the permit of a throttled job or message; see `skein::throttled`.
//
// A job without a permit is held in a waiting list; see core/waiting_list.hpp. The list only says
// when it is worth trying. A job runs once it has taken a real permit, so the limit holds whatever
// happens to the list.

#include "worker/throttle.hpp"

#include "api/arguments/common.hpp"
#include "backend/queue.hpp"
#include "backend/rate_limit.hpp"
#include "backend/transport.hpp"
#include "backend/uncounted_wait.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "runtime/standing_clock.hpp"

#include <skein/detail/batch.hpp>
#include <skein/throttled.hpp>

#include <algorithm>
#include <cstdint>
#include <exception>
#include <optional>
#include <string>

namespace skein::worker {

core::list_rate list_rate_of(const rate_limit& limit)
{
    const backend::rate_limit_settings& settings = backend::rate_limit::of(limit)->settings();
    return {settings.name, settings.pace
                               ? core::release_rule::of_pace(*settings.pace)
                               : core::release_rule::of_windows(settings.permits, settings.per)};
}

namespace {

/// A task that comes slightly before its permit waits for it in its slot, to save a claim.
constexpr std::chrono::microseconds max_wait_in_slot = std::chrono::milliseconds{50};

constexpr std::chrono::seconds pause_after_failure{1};

/// The limit of one key.
struct keyed_limit {
    keyed_limit(const rate_limit& limit, const std::optional<std::string>& key)
        : permits(backend::rate_limit::of(limit)), rate(list_rate_of(limit))
    {
        if (key) {
            backend::rate_limit_settings settings = permits->settings();
            settings.name = arguments::owned_name("key, with the name of its rate limit",
                                                  settings.name + '/' + *key);
            permits = permits->sibling(std::move(settings));
        }
    }

    [[nodiscard]] const std::string& name() const noexcept { return permits->settings().name; }

    std::shared_ptr<const backend::rate_limit> permits;
    core::list_rate rate;
};

/// Returns with a permit that comes within `patience`, or throws `no_permit`.
asio::awaitable<void> take_permit(keyed_limit limit, std::chrono::microseconds patience)
{
    const std::shared_ptr<runtime::engine> engine = limit.permits->engine();
    const auto attempt = limit.permits->try_take();
    const permit_outcome permit = co_await runtime::await_request(engine, attempt);
    if (permit) {
        co_return;
    }
    if (permit.retry_after < patience && !runtime::standing_clock::affects(*engine)) {
        const auto wait = limit.permits->take({patience});
        const permit_outcome awaited = co_await runtime::await_request(engine, wait);
        if (awaited) {
            co_return;
        }
    }
    const duration longest = std::chrono::microseconds(core::release_rule::max_length);
    const auto until_permit =
        std::chrono::round<std::chrono::microseconds>(std::min(permit.retry_after, longest));
    throw no_permit({limit.name(), limit.rate, until_permit.count()});
}

/// A job that any list has released may try every limit. With one `throttled` inside another, it
/// could otherwise pass from list to list forever.
///
/// Other jobs do not wait in their slots, because the backlog of one key would occupy all slots.
asio::awaitable<void> admit_job(keyed_limit limit, std::shared_ptr<backend::job_lease> lease)
{
    const auto lookup = lease->queue->standing_at_list(limit.name(), lease->fence);
    const core::list_standing standing =
        co_await runtime::await_request(lease->queue->engine(), lookup);
    if (standing == core::list_standing::behind) {
        throw no_permit({limit.name(), limit.rate, std::nullopt});
    }
    const bool is_released = standing == core::list_standing::released;
    auto permit = take_permit(limit, is_released ? max_wait_in_slot : std::chrono::microseconds());
    co_await std::move(permit);
}

/// A message waits in its slot for at most half the time between two permits. So one that has just
/// lost a permit is parked, and leaves the slot to other keys.
asio::awaitable<void> admit_message(const keyed_limit& limit)
{
    const std::chrono::microseconds half_a_turn(limit.rate.rule.time_per_job() / 2);
    return take_permit(limit, std::min(half_a_turn, max_wait_in_slot));
}

/// Lets a stop of the worker withdraw a call at once, for as long as it exists.
class withdrawable_wait {
public:
    explicit withdrawable_wait(backend::handler_state& handler) : handler_(handler)
    {
        ++handler_.queued_calls;
    }
    withdrawable_wait(const withdrawable_wait&) = delete;
    withdrawable_wait& operator=(const withdrawable_wait&) = delete;
    ~withdrawable_wait() { --handler_.queued_calls; }

private:
    backend::handler_state& handler_;
};

/// A batch waits in its slot. A waiting list would release one job for each permit, and so break
/// the batch up.
asio::awaitable<void> admit_batch(rate_limit limit, std::shared_ptr<backend::lease> first)
{
    backend::handler_state& handler = first->handler;
    {
        const withdrawable_wait waiting(handler);
        if (!*handler.is_worker_stopping) {
            co_await limit.take();
        }
    }
    if (*handler.is_worker_stopping) {
        handler.is_withdrawn = true;
        std::rethrow_exception(runtime::cancelled_failure());
    }
}

/// Awaits an admission, which costs the task neither time nor, if it fails, an attempt. `engine` is
/// that of the task, and not always that of the limit.
asio::awaitable<void> await_admission(asio::awaitable<void> admission, std::string limit_name,
                                      std::shared_ptr<backend::lease> lease,
                                      std::shared_ptr<runtime::engine> engine)
{
    const backend::uncounted_wait pause(*lease, *engine);
    try {
        co_await std::move(admission);
    } catch (const error& failure) {
        engine->log_soon(log_level::warning,
                         runtime::in_one_line("no permit of '" + limit_name +
                                              "' can be taken: " + failure.what()));
        throw snooze(pause_after_failure);
    }
}

} // namespace

} // namespace skein::worker

namespace skein::detail {

asio::awaitable<void> await_turn(const rate_limit& limit, const std::optional<std::string>& key,
                                 const job& held)
{
    const worker::keyed_limit keyed(limit, key);
    const std::shared_ptr<backend::job_lease>& lease = backend::job_lease::of(held);
    return worker::await_admission(worker::admit_job(keyed, lease), keyed.name(), lease,
                                   lease->queue->engine());
}

asio::awaitable<void> await_turn(const rate_limit& limit, const std::optional<std::string>& key,
                                 const message& held)
{
    const worker::keyed_limit keyed(limit, key);
    const std::shared_ptr<backend::message_lease>& lease = backend::message_lease::of(held);
    return worker::await_admission(worker::admit_message(keyed), keyed.name(), lease,
                                   lease->transport->engine());
}

asio::awaitable<void> await_turn(const rate_limit& limit, const std::optional<std::string>& /*key*/,
                                 const batch_base& held)
{
    const auto& first = backend::job_lease::of(batch_access::first_job(held));
    return worker::await_admission(worker::admit_batch(limit, first),
                                   backend::rate_limit::of(limit)->settings().name, first,
                                   first->queue->engine());
}

} // namespace skein::detail
