#pragma once

#include "simulation/scenario.hpp"
#include "simulation/small_disk.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace skein::simulation {

/// Fills a small disk with jobs, again and again, and checks that they all end once there is room.
/// The rest of the service shares that disk. These jobs are many and all alike, so they have a
/// queue of their own, which the ledger does not follow.
class floods {
public:
    explicit floods(const stage& parts);

    /// Fills a `drop_oldest` queue that has no worker.
    [[nodiscard]] asio::awaitable<void> fill_ring(database db);
    void start_worker(process& host);

    /// May start a flood, and checks that the last one drains. Called in each tick.
    void act(process& client, bool has_able_worker);

    [[nodiscard]] bool has_work() const { return is_filling_ || !live_jobs_.empty(); }

private:
    [[nodiscard]] asio::awaitable<void> flood(database db);
    [[nodiscard]] asio::awaitable<void> check_ring(database db);
    [[nodiscard]] asio::awaitable<void> handle();
    void on_event(const job_event& event);
    void make_room_if_needed();

    const stage stage_;
    small_disk disk_;
    std::uint64_t foreign_bytes_; ///< what other programs usually take
    std::set<std::int64_t> live_jobs_;
    bool is_filling_ = false;
    instant next_flood_at_;
    instant failures_end_at_{};
    std::string error_text_;
    instant stalled_for_{};
};

} // namespace skein::simulation
