#pragma once

#include "simulation/ledger.hpp"
#include "simulation/scenario.hpp"

#include <skein/database.hpp>

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <vector>

namespace skein::simulation {

/// Checks that work gets done: by the ledger, and by asking the database as an operator would.
class liveness {
public:
    /// How long a job may wait beside a free slot without a reason. A claim that waits on a server
    /// notices a step of the clock only at its next poll, within 5 s.
    static constexpr instant patience = std::chrono::seconds{6};

    /// Applies if no rate, crash or step of the clock is involved. A process looks every 100 ms
    /// for what others have written to a file.
    static constexpr instant short_patience = 4 * tick;

    liveness(const stage& parts, std::list<worker>& workers) : stage_(parts), workers_(workers) {}

    /// Notes which workers could take a job. Called at the end of each tick.
    void watch_slots();

    /// Returns a job that has waited beside a free slot for too long, or null. Called after
    /// `watch_slots`, and may be repeated.
    [[nodiscard]] const item_record* find_late_job();

    /// Asks why some jobs do not run, and checks the answers. Those also tell `find_late_job` what
    /// the ledger cannot: when a lease has lapsed, and when a delay ends after a step of the clock.
    [[nodiscard]] asio::awaitable<void> inspect(database db);

    /// Finds out whether all jobs, messages and events have been handled.
    [[nodiscard]] asio::awaitable<void> look_for_work(database db);
    [[nodiscard]] bool has_work() const { return has_work_; }

    /// Checks that each job and message that is gone has had an end of its own.
    [[nodiscard]] asio::awaitable<void> check_nothing_is_lost(database db);

private:
    struct wait {
        std::size_t claims = 0;
        instant patience{};
        instant since{};
    };

    [[nodiscard]] std::vector<const item_record*> sample_waiting_jobs() const;
    [[nodiscard]] std::optional<instant> slot_free_since(const item_record& job) const;
    [[nodiscard]] bool is_claimable(const item_record& job) const;
    [[nodiscard]] instant patience_with(const item_record& job) const;
    [[nodiscard]] bool may_await_suspect_pass(const item_record& job) const;

    const stage stage_;
    std::list<worker>& workers_;
    std::map<std::int64_t, wait> waits_; ///< by job id
    /// The jobs that were claimable by their latest explanation, with the number of their claims.
    std::map<std::int64_t, std::size_t> explained_as_claimable_;
    bool has_work_ = true;
};

} // namespace skein::simulation
