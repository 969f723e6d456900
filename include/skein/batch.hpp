#pragma once

#include <skein/clock.hpp>
#include <skein/detail/batch.hpp>
#include <skein/detail/handler.hpp>
#include <skein/job.hpp>
#include <skein/worker_options.hpp>

#include <cstddef>
#include <exception>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::inline v1_0 {

/// One job of a `batch`, with its decoded payload.
///
/// A *mark* gives this job an outcome of its own, whether the handler then returns or throws.
/// Marking writes nothing yet, and the last mark wins. Marks are written when the handler has
/// ended, together with the outcomes of the other jobs.
///
/// Threads: use one item from one thread at a time; different items are independent.
template <class Payload = std::string_view>
class batch_item {
public:
    /// Returns the payload, which the handler may move away.
    [[nodiscard]] Payload& payload() noexcept { return payload_; }
    [[nodiscard]] const Payload& payload() const noexcept { return payload_; }

    /// Returns the job. If the handler settles it, for example with `ack(tx)`, a mark is ignored.
    [[nodiscard]] skein::job& job() const noexcept { return *entry_->held; }

    /// Marks the job as done.
    void mark_done() { mark(way::returned); }

    /// Marks the job as done, and keeps `result` as if a handler of one job had returned it.
    template <detail::storable Result>
    void mark_done(const Result& result)
    {
        detail::record_result(result, mark(way::returned));
    }

    /// Marks the job for a retry, as if a handler of one job had thrown `error`. The job is
    /// retried after its backoff or, if this was its last attempt, becomes a dead letter. If the
    /// worker cancels the handler because it shuts down, or because of another job of the batch,
    /// or if the handler throws `unavailable`, this job is given back instead, and loses no
    /// attempt.
    void mark_retried(std::string_view error) { mark(way::failed).reason = error; }

    /// Marks the job as a dead letter, even if attempts are left; like `permanent_failure`.
    void mark_dead(std::string_view error) { mark(way::failed_for_good).reason = error; }

    /// Marks the job as postponed by `delay`, without counting the attempt; like `snooze`.
    void mark_snoozed(duration delay) { mark(way::snoozed).delay = delay; }

    /// Marks the job to be given back in its old place, without counting the attempt; like
    /// `job::release`. It is due at once; if the destination is offline, throw `unavailable`.
    void mark_released() { mark(way::released); }

private:
    friend class batch<Payload>;
    using way = detail::handled::way;

    explicit batch_item(detail::batch_entry& entry)
        : entry_(&entry), payload_(detail::decoded<Payload>(entry.held->payload()))
    {
    }

    detail::handled& mark(way how)
    {
        detail::handled& outcome = entry_->mark.emplace();
        outcome.how = how;
        return outcome;
    }

    detail::batch_entry* entry_;
    Payload payload_;
};

/// The jobs of one call of a batch handler, in claim order; see `batched`. It is never empty. The
/// batch and its items are valid until the handler ends.
///
/// `Payload`: `std::string_view` or `std::string` for the raw payloads, or a type with a
/// `payload_codec`.
template <class Payload = std::string_view>
class batch : public detail::batch_base {
    static_assert(detail::decodable<Payload>,
                  "the payloads of a batch are std::string_view, std::string, or a type with a "
                  "payload_codec (see <skein/json.hpp>)");

public:
    /// The type of the payloads.
    using payload_type = Payload;

    /// Returns the number of jobs.
    [[nodiscard]] std::size_t size() const noexcept { return items_.size(); }

    /// Returns the item at `index`, which must be less than `size()`.
    [[nodiscard]] batch_item<Payload>& operator[](std::size_t index) { return items_[index]; }
    [[nodiscard]] const batch_item<Payload>& operator[](std::size_t index) const
    {
        return items_[index];
    }

    /// Returns contiguous iterators over the items.
    [[nodiscard]] auto begin() noexcept { return items_.begin(); }
    [[nodiscard]] auto end() noexcept { return items_.end(); }
    [[nodiscard]] auto begin() const noexcept { return items_.begin(); }
    [[nodiscard]] auto end() const noexcept { return items_.end(); }

private:
    friend struct detail::batch_access;

    explicit batch(std::span<detail::batch_entry> entries) : batch_base(entries)
    {
        items_.reserve(entries.size());
        for (detail::batch_entry& entry : entries) {
            if (entry.mark) {
                continue; // an earlier call has dealt with the job
            }
            try {
                items_.push_back(batch_item<Payload>(entry));
            } catch (...) {
                entry.mark = detail::handled_failure(std::current_exception());
            }
        }
    }

    std::vector<batch_item<Payload>> items_;
};

/// Makes a handler that is called with many jobs at once:
///
///     const auto upload = [&](skein::batch<reading>& readings) -> asio::awaitable<void> {
///         request body;
///         for (auto& item : readings) {
///             if (item.payload().is_plausible()) {
///                 body.add(item.payload());
///             } else {
///                 item.mark_dead("out of range");
///             }
///         }
///         co_await server.send(body);
///     };
///     co_await skein::run(queue, skein::batched(upload, {.max_size = 100, .max_wait = 1s}));
///
/// `handler`: a coroutine that takes `batch<T>&`, may take a `std::stop_token` after it, and
/// returns nothing. It may be wrapped in `blocking`, `throttled` and `around`; `batched` goes
/// outermost. With a relay, pass the sink instead; see `stream::relay`.
/// Returns: a handler for `run` or `testing::drain` on queues. Those functions throw
/// `errc::invalid_argument` for invalid `options`, and for a `worker_options::prefetch` other
/// than 0.
///
/// **Filling.** `concurrency` counts batches. While a slot is free, the worker fills one batch, and
/// calls the handler when the batch is full or `max_wait` has passed. A drain never waits. The jobs
/// are leased and have heartbeats meanwhile, so they count as running, and start even if they
/// expire or their queue is paused. A stop gives them back without counting the attempt. If a
/// concurrency limit or the queue's capacity allows fewer jobs than `max_size`, each batch waits
/// for all of `max_wait`. A batch is full at `max_size`, or if its next job would exceed
/// `max_bytes`.
///
/// **Outcomes.** The way in which the handler ends applies to each job without a mark (see
/// `batch_item`), as described at `run`. A job whose payload cannot be decoded, or is of another
/// kind, has its usual outcome, and the handler does not see it.
///
/// **One bad job** does not turn the other jobs into dead letters. If the handler throws, exceeds
/// its time limit or crashes, all of its jobs have used an attempt. But a job in its last attempt
/// always gets a batch of its own, and is not kept leased while it waits for one. A job whose lease
/// has just lapsed usually runs alone, too. `permanent_failure` does not say which job is to blame,
/// so it is an ordinary failure unless the job is alone. That has two limits:
///
/// - Jobs with `max_attempts = 1` are never batched. The worker logs a warning about the first.
/// - A crash also hits the other handlers of the process; see `run`.
///
/// **Cancellation.** The time limit is for one call, and begins after the filling. If one job is
/// cancelled, is asked to stop or loses its lease, the handler is cancelled. However it then ends,
/// the other jobs that have no mark are given back without counting the attempt. While a batch
/// fills, such a job is simply removed from the batch. The worker notices these events within a
/// second.
///
/// **Order.** A batch keeps its slot until its outcomes are written. So a single worker with
/// `concurrency = 1` handles jobs strictly in claim order, also if they are released, the handler
/// throws `unavailable`, or the worker is stopped. Later jobs overtake those that fail or are
/// snoozed. After a crash, they also overtake the interrupted batch until its leases have lapsed;
/// to prevent that, start the next worker after those leases have lapsed.
///
/// **Rates.** The rates of `queue::replace_settings` count jobs. `throttled` takes one permit for
/// each call, and cannot have a key. The batch waits for the permit in its slot. That wait does not
/// count toward the time limit, and a stop gives the batch back at once. If `throttled` wraps
/// `blocking`, the batch waits on its thread, and is snoozed without a delay after 10 s.
///
/// **Middleware** takes the batch in place of the job, and runs once for each batch. Marks are kept
/// if the middleware calls the handler again. Payloads are decoded before the middleware runs, on
/// the executor of `run`, also for `blocking`.
///
/// **Steps and waits** work for each job. Catch the `suspension` of a wait or a failed step to
/// continue with the other jobs. If the `suspension` escapes from the handler, the handler is
/// called again with the jobs that are neither suspended, settled nor marked; after a second such
/// call, with each of them alone. So mark each job as soon as it is done. A `step_failure` that
/// escapes makes its own job a dead letter, and the unmarked jobs are given back.
///
/// **Observers and reports** count jobs, and each job has the running time of its batch. In
/// `worker_info`, each slot stands for a batch, and a slot whose batch is still filling does not
/// count as busy. A hung handler is named after its first job.
template <class Handler>
[[nodiscard]] detail::batched_handler<std::decay_t<Handler>> batched(Handler&& handler,
                                                                     batch_options options = {})
{
    detail::require_passable<Handler>();
    return {std::forward<Handler>(handler), options};
}

} // namespace skein::inline v1_0
