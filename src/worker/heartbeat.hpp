#pragma once

#include "backend/lease.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <chrono>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

namespace skein::worker {

/// A lost lease or a stop request. Each is reported once.
struct lease_event {
    std::weak_ptr<backend::lease> lease;
    backend::lease_status status = backend::lease_status::lost;
};

/// Keeps the leases of one worker alive. It runs on the engine's strand, so that a blocking handler
/// cannot delay it, and only while there are leases.
///
/// It extends all leases together after each third of their length, on whichever clock gets there
/// first. In between, once a second, it writes new progress and checks for cancellations and stop
/// requests. It does not own the leases, so one that the worker has dropped is not extended.
class heartbeat final : public runtime::lease_holder,
                        public std::enable_shared_from_this<heartbeat> {
public:
    heartbeat(std::shared_ptr<runtime::engine> engine, duration shortest_lease);

    // The worker calls these, on any thread.

    /// A lease that `grows` is extended by as long as it has been held, between its first length
    /// and `backend::default_visibility`. So an outage interrupts only work that is cheap to
    /// repeat, and a crash delays work that has taken long anyway.
    void add(const std::shared_ptr<backend::lease>& lease, bool grows);
    void remove(backend::lease& lease);

    /// Makes it read the clocks now, since one of them has jumped.
    void look_at_clocks();

    /// Resumes `listener` once, as soon as there is an event or a failure to take.
    void notify(std::unique_ptr<runtime::caller> listener);
    [[nodiscard]] std::vector<lease_event> take_events();
    /// Returns the error that has made the database unusable, or null.
    [[nodiscard]] std::exception_ptr take_failure();

    /// Called when the worker has ended.
    void stop();

private:
    struct entry {
        std::weak_ptr<backend::lease> lease;
        std::optional<runtime::steady_time> grows_since;
        backend::lease_status reported = backend::lease_status::held;
    };

    /// A lease, and the length by which to extend it now.
    struct due_lease {
        std::shared_ptr<backend::lease> lease;
        duration length;
    };

    using leases = std::vector<std::shared_ptr<backend::lease>>;
    using operations = std::vector<std::shared_ptr<runtime::operation>>;

    /// Operations that were started together. Each lease is extended by its own operation, so that
    /// a refusal does not affect the others. The operations still share a commit.
    struct round {
        runtime::clock_reading start;
        bool extends_all = false;
        operations running = {};
        std::exception_ptr failure = {}; ///< of any extension
    };

    // These run on the engine's strand.

    bool is_overdue() const override;
    operations extend_now() override;

    void start(const runtime::clock_reading& first_claim);
    void make_overdue();
    void wait_for_tick();
    void tick();
    [[nodiscard]] std::vector<due_lease> leases_to_extend(const runtime::clock_reading& now);
    [[nodiscard]] operations begin_round(bool extends_all);
    void add_extension(const std::shared_ptr<round>& current, const due_lease& due);
    void add_check(const std::shared_ptr<round>& current, const leases& checked);
    template <class Then>
    void when_done(runtime::operation& awaited, Then then);
    void on_completed(round& ended, const runtime::operation& completed);
    bool report(const std::shared_ptr<backend::lease>& lease, backend::lease_status status);
    void report_final(const std::exception_ptr& failure);

    const std::shared_ptr<runtime::engine> engine_;
    const std::chrono::nanoseconds interval_; ///< between two extensions

    std::mutex mutex_; ///< guards the members up to the next blank line
    std::unordered_map<const backend::lease*, entry> leases_;
    bool is_running_ = false;
    bool is_stopped_ = false;
    std::weak_ptr<runtime::operation> timer_;
    std::vector<lease_event> events_;
    std::exception_ptr failure_;
    std::unique_ptr<runtime::caller> listener_;

    bool is_ticking_ = false;
    bool has_timer_ = false;
    runtime::clock_reading extended_at_; ///< the start of the last extension that got an answer
    runtime::clock_reading tried_at_;    ///< the start of the last extension
    std::weak_ptr<round> last_round_;
    bool has_failed_ = false; ///< whether the last extension failed
};

} // namespace skein::worker
