#pragma once

#include "backend/lease.hpp"
#include "runtime/caller.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"

#include <chrono>
#include <cstddef>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <vector>

namespace skein::backend {

struct job_claim_request;
struct job_lease;
struct message_claim_request;
struct message_lease;

/// Renews a lease for as long as its handle lives, and until its decision is committed. Safe from
/// the thread that uses the handle. A second call does nothing.
void renew_while_held(const std::shared_ptr<job_lease>& held);
void renew_while_held(const std::shared_ptr<message_lease>& held);

/// An engine calls this for each lease that it makes for a claim, since the caller's executor may
/// be too busy to receive it soon. It calls `renew_while_held`, unless the user has named the
/// length of the lease, or a worker claims.
void renew_if_wanted(const job_claim_request& claim, const std::shared_ptr<job_lease>& held);
void renew_if_wanted(const message_claim_request& claim,
                     const std::shared_ptr<message_lease>& held);

/// A lost lease or a stop request. Each is reported once.
struct lease_event {
    std::weak_ptr<backend::lease> lease;
    lease_status status = lease_status::lost;
};

/// Keeps leases alive. It runs on the engine's strand, so that a blocking holder cannot delay it,
/// and only while there are leases. It does not own them, so one that was dropped is not extended.
/// It reads the clocks once a second, and goes by whichever has advanced more.
class heartbeat final : public runtime::lease_holder,
                        public std::enable_shared_from_this<heartbeat> {
public:
    /// Whose leases it keeps.
    enum class role {
        /// Those of one worker. It extends them together, after each third of their length. In
        /// between, it writes new progress and checks for cancellations and stop requests.
        worker,
        /// Those of all other handles whose leases have this length. It extends each once a third
        /// of it is over, so that short work costs no statement. It checks each job every 5 s. It
        /// goes on after closing, and does not keep the database's context running.
        handles,
    };

    heartbeat(std::shared_ptr<runtime::engine> engine, duration shortest_lease, role served);

    // These are safe from any thread.

    /// A lease that `grows` is extended by as long as it has been held, between its first length
    /// and `default_visibility`. So an outage interrupts only work that is cheap to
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
        lease_status reported = lease_status::held;
    };

    /// A lease, and the length by which to extend it now.
    struct due_lease {
        std::shared_ptr<backend::lease> lease;
        duration length;
    };

    using jobs = std::vector<std::shared_ptr<job_lease>>;
    using operations = std::vector<std::shared_ptr<runtime::operation>>;

    /// Operations that were started together. Each lease is extended by its own operation, so that
    /// a refusal does not affect the others. The operations still share a commit.
    struct round {
        runtime::clock_reading start;
        bool extends_all = false; ///< all that are due
        /// If it succeeds, no lease has been granted earlier than this.
        runtime::clock_reading oldest_grant = start;
        operations running = {}; ///< emptied once all of them have completed
        std::size_t completed = 0;
        std::exception_ptr failure = {}; ///< of any extension
    };

    // These run on the engine's strand.

    bool is_overdue() const override;
    operations extend_now() override;

    void start(const runtime::clock_reading& first_claim);
    void make_overdue();
    void wait_for_tick();
    void tick();
    [[nodiscard]] bool was_clock_set_back() const;
    [[nodiscard]] std::vector<entry> entries();
    [[nodiscard]] std::vector<due_lease> leases_to_extend(round& current);
    [[nodiscard]] operations begin_round(bool extends_all);
    void add_extension(const std::shared_ptr<round>& current, const due_lease& due);
    void add_check(const std::shared_ptr<round>& current, const jobs& checked);
    void check_handles();
    void report_all(const jobs& checked, const std::vector<lease_status>& statuses);
    template <class Then>
    void when_done(runtime::operation& awaited, Then then);
    void on_completed(round& ended);
    bool report(const std::shared_ptr<backend::lease>& lease, lease_status status);
    void report_final(const std::exception_ptr& failure);

    const std::shared_ptr<runtime::engine> engine_;
    const std::chrono::nanoseconds interval_; ///< between two extensions
    const role role_;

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
    bool is_checking_handles_ = false;
    runtime::clock_reading extended_at_; ///< `oldest_grant` of the last round that got an answer
    runtime::clock_reading tried_at_;    ///< the start of the last extension
    std::weak_ptr<round> last_round_;
    bool has_failed_ = false; ///< whether the last extension failed
};

} // namespace skein::backend
