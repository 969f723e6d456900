#pragma once

#include "simulation/ledger.hpp"
#include "simulation/scenario.hpp"

#include <skein/database.hpp>

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>

namespace skein::simulation {

/// Checks that work gets done, by asking the database as an operator would.
class liveness {
public:
    /// How long a job may wait beside a free slot without a reason. A claim that waits on a server
    /// notices a step of the clock only at its next poll, within 5 s.
    static constexpr instant patience = std::chrono::seconds{6};

    liveness(const stage& parts, std::list<worker>& workers) : stage_(parts), workers_(workers) {}

    /// Notes which workers could take a job. Called at the end of each tick.
    void watch_slots();

    /// Asks why some of the waiting jobs do not run, if a slot has been free for long.
    [[nodiscard]] asio::awaitable<void> inspect(database db);

    /// A job that has waited for longer than `patience`, as of the last inspection.
    [[nodiscard]] const std::optional<job_explanation>& late_job() const { return late_job_; }

    /// Finds out whether all jobs, messages and events have been handled.
    [[nodiscard]] asio::awaitable<void> look_for_work(database db);
    [[nodiscard]] bool has_work() const { return has_work_; }

    /// Checks that each job and message that is gone has had an end of its own.
    [[nodiscard]] asio::awaitable<void> check_nothing_is_lost(database db);

private:
    struct wait {
        std::int64_t attempts = 0;
        instant since{};
    };

    [[nodiscard]] bool has_idle_worker(const std::string& queue) const;
    [[nodiscard]] bool waits_without_reason(const job_explanation& explanation) const;

    const stage stage_;
    std::list<worker>& workers_;
    std::map<std::int64_t, wait> waits_; ///< by job id
    std::optional<job_explanation> late_job_;
    bool has_work_ = true;
};

} // namespace skein::simulation
