#pragma once

#include "worker/run_context.hpp"

#include <skein/clock.hpp>

#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <vector>

namespace skein::worker {

/// Claims tasks for the free slots of a run. At most one claim is in flight.
class intake {
public:
    explicit intake(run_context& run) : run_(run) {}

    /// Starts a claim for up to `free_slots` tasks, unless one is in flight or the intake is
    /// backing off after a failure.
    void claim(std::size_t free_slots);

    /// Like `claim`, but the claim returns immediately, possibly empty. Cancels a waiting claim.
    /// Outside of tests, the run gets no empty claim while the source has a backlog.
    void claim_without_waiting(std::size_t free_slots);

    /// Like `claim`, for tasks that may have to wait for a slot. It returns immediately.
    void prefetch(claim_size size);

    /// Whether prefetching is likely to find tasks: the last claim got all that it asked for, and
    /// only tasks that can be prefetched.
    [[nodiscard]] bool should_prefetch() const noexcept { return should_prefetch_; }

    /// Replaces a claim that waits, so that it looks at the database at once.
    void look_again();

    /// Stops claiming. A claim that is in flight may still deliver tasks.
    void stop();

    [[nodiscard]] bool is_idle() const noexcept { return claim_.op == nullptr; }
    /// Whether it backs off after a failure.
    [[nodiscard]] bool is_paused() const noexcept { return pause_ != nullptr; }

private:
    void begin_claim(const claim_size& size, claim_kind kind);
    void on_claim_completed(const std::exception_ptr& failure);
    void on_claimed(std::vector<std::shared_ptr<task>> claimed);
    void look_for_backlog();
    void pause_after(const std::exception_ptr& failure);

    run_context& run_;
    task_claim claim_;                        ///< the claim in flight
    claim_kind kind_ = claim_kind::immediate; ///< of that claim
    std::size_t max_count_ = 0;               ///< of that claim
    bool should_prefetch_ = false;
    bool is_looking_for_backlog_ = false;
    bool is_stopped_ = false;
    std::int64_t failures_ = 0; ///< consecutive failures
    std::unique_ptr<skein::alarm> pause_;
};

} // namespace skein::worker
