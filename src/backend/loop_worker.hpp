#pragma once

#include "backend/reporter.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {

class claim_source;
class loop_slot;
class transport;

/// Stands for claim loops in the worker registry: those of all queues of a database object, or
/// those of one transport. A loop has no beginning and no end, so this worker infers both from its
/// slots. Its slots and its timer keep it alive. Safe from any thread.
///
///     unregistered ── slots are in use for 2 s ──▶ registered
///           ▲                                          │
///           └─────────── none is, for a minute ────────┘
class loop_worker final : public std::enable_shared_from_this<loop_worker> {
public:
    /// `worker` has the name and, if it has one, the transport.
    loop_worker(std::shared_ptr<runtime::engine> engine,
                std::shared_ptr<const worker_registry> registry, worker_info worker);

    /// See `reporter::make_last_report`. Call it on the strand.
    [[nodiscard]] std::shared_ptr<runtime::operation> make_last_report();

private:
    friend class loop_slot;

    /// How many slots use something, or when the last one stopped.
    struct usage {
        std::size_t slots = 0;
        runtime::steady_time idle_since;

        [[nodiscard]] std::chrono::nanoseconds idle_time(runtime::steady_time now) const noexcept
        {
            return slots == 0 ? now - idle_since : std::chrono::nanoseconds::zero();
        }
    };

    // These need the lock.

    [[nodiscard]] usage& usage_of(const std::string& queue);
    void add_slot();
    void report_slots();
    void wake();
    [[nodiscard]] std::chrono::nanoseconds update();
    [[nodiscard]] std::chrono::nanoseconds update_unregistered(runtime::steady_time now);
    void forget_idle_queues(runtime::steady_time now);

    const std::shared_ptr<runtime::engine> engine_;
    const std::shared_ptr<reporter> reporter_;

    std::mutex mutex_; ///< guards the rest, and the state of the slots
    std::map<std::string, usage, std::less<>> queues_;
    std::pair<const std::string, usage>* latest_queue_ = nullptr; ///< saves most lookups
    usage all_;
    std::size_t busy_slots_ = 0;
    std::size_t most_slots_ = 0;
    std::optional<runtime::steady_time> active_since_; ///< short breaks included
    bool is_registered_ = false;
    bool has_timer_ = false;
};

/// A place in a `loop_worker`: a claim that waits, or a job or message that is not decided yet. A
/// slot without a worker does nothing. One that lacks memory is left out of the reports, which must
/// never affect the work.
class loop_slot {
public:
    loop_slot() = default;
    loop_slot(const loop_slot&) = delete;
    loop_slot& operator=(const loop_slot&) = delete;
    ~loop_slot() { end(); }

    /// Call one of these, at most once. `worker` may be null.
    void begin_wait(std::shared_ptr<loop_worker> worker, const claim_source& source) noexcept;
    void begin_wait(std::shared_ptr<loop_worker> worker, const transport& source) noexcept;
    /// `queue` is null for a message.
    void begin_work(std::shared_ptr<loop_worker> worker, const std::string* queue) noexcept;
    /// A cheaper way to end `waiting` and begin work in its queue or transport. Returns false,
    /// having done nothing, if that slot is not in use or waits for several queues.
    [[nodiscard]] bool take_over(loop_slot& waiting) noexcept;

    /// Frees the slot. A second call does nothing.
    void end() noexcept;

    /// Ends the slot, and counts the attempt that has run from `began_at` to the slot's end.
    void record(ended_attempt attempt, runtime::steady_time began_at);

    [[nodiscard]] bool has_worker() const noexcept { return worker_ != nullptr; }

private:
    template <class AddQueues>
    void begin(std::shared_ptr<loop_worker> worker, bool is_busy, AddQueues add_queues) noexcept;

    std::shared_ptr<loop_worker> worker_;
    runtime::small_vector<loop_worker::usage*> queues_;
    runtime::steady_time ended_at_;
    std::atomic<bool> has_ended_ = false;
    bool is_busy_ = false;
};

/// Finds the `loop_worker`s of one database object. Safe from any thread.
class loop_workers {
public:
    /// Return null if the database does not report its loops. `name` is used for a new worker, and
    /// may be empty.
    [[nodiscard]] std::shared_ptr<loop_worker> of(const claim_source& source,
                                                  std::string_view name);
    [[nodiscard]] std::shared_ptr<loop_worker> of(const transport& source, std::string_view name);

    /// Call it on the strand.
    [[nodiscard]] std::vector<std::shared_ptr<runtime::operation>> make_last_reports();

private:
    std::mutex mutex_;
    std::weak_ptr<loop_worker> of_queues_;
    std::map<std::string, std::weak_ptr<loop_worker>> of_transports_; ///< by prefix
};

} // namespace skein::backend
