#pragma once

#include "simulation/scenario.hpp"

#include <skein/queue_settings.hpp>

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>

namespace skein::simulation {

/// A bounded queue with producers and a worker in every process, and the invariants of its
/// capacity. Its jobs may vanish at any time, so it keeps its own books instead of the ledger's.
class capacities {
public:
    explicit capacities(const stage& parts);

    void start_worker(process& host);
    /// Starts an enqueue in that process, or cancels one.
    void produce(process& host);
    /// Enqueues for a handler of another queue, which waits meanwhile.
    [[nodiscard]] asio::awaitable<void> forward(process* host);
    /// Notes the child of a workflow, which has no event if it was dropped at once.
    void on_child(std::int64_t id) { enqueued_.insert(id); }
    /// Stores another capacity.
    [[nodiscard]] asio::awaitable<void> replace_settings(database db);
    /// Compares the queue with the books. Call it while no process has anything to do.
    [[nodiscard]] asio::awaitable<void> inspect(database db);

    /// Whether jobs or enqueues were left at the last inspection.
    [[nodiscard]] bool has_work() const { return has_work_; }
    [[nodiscard]] asio::awaitable<void> check_drops(database db);

private:
    /// One call of `enqueue_many`.
    struct producer {
        process* host = nullptr;
        std::string payload;
        std::int64_t jobs = 0;
        std::int64_t first_id = 0; ///< 0 until it has succeeded
        instant began_at{};
        instant lacked_room_at{}; ///< or had another reason to wait
        bool may_be_refused = false;
        bool is_over = false;
        asio::cancellation_signal cancellation;

        [[nodiscard]] bool fits(const queue_settings& settings, const queue_usage& usage) const;
        [[nodiscard]] bool may_wait_under(const queue_settings& settings) const;
        [[nodiscard]] bool is_waiting() const
        {
            return !is_over && host->state() != condition::killed;
        }
    };

    [[nodiscard]] producer& add_producer(process& host);
    [[nodiscard]] asio::awaitable<void> enqueue(producer* self);
    [[nodiscard]] asio::awaitable<void> handle(process* host, job* held);
    void on_event(const process& host, const job_event& event);
    void check_order(const producer& served);
    void check_usage(const queue_usage& usage, const queue_counts& counts);
    void allow_for(const queue_settings& settings);
    void require(bool holds, const std::string& fault) const;

    const stage stage_;
    queue_settings settings_;
    std::optional<queue_settings> next_settings_; ///< while they are being stored
    std::int64_t highest_limit_ = 0;              ///< of jobs, since the last inspection
    bool may_have_dropped_ = false;               ///< likewise
    queue_usage usage_;                           ///< at the last inspection
    bool has_work_ = true;
    std::list<producer> producers_;
    std::set<std::string> unwritten_payloads_; ///< of refused and cancelled enqueues
    std::set<std::int64_t> enqueued_;
    std::set<std::int64_t> dropped_;
    std::set<std::int64_t> dropped_on_arrival_;
    std::set<std::int64_t> ended_; ///< acknowledged, failed or cancelled
    std::set<std::int64_t> begun_; ///< those with a stored step
    std::int64_t deaths_ = 0;
};

} // namespace skein::simulation
