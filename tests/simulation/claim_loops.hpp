#pragma once

#include "simulation/scenario.hpp"

#include <skein/task_group.hpp>
#include <skein/until.hpp>

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace skein::simulation {

/// Plain claim loops on a queue and a transport of their own, which are stopped and replaced all
/// the time, and the invariants of a clean stop. They have no worker, so the loops keep their own
/// books instead of the ledger's.
class claim_loops {
public:
    explicit claim_loops(const stage& parts);

    /// Starts the missing loops of a healthy process, and may add work for them and stop one.
    void act(process& host);
    /// Returns the processes that have met a poison job since the last call. Kill them.
    [[nodiscard]] std::vector<process*> take_poisoned() { return std::exchange(poisoned_, {}); }
    /// Call it before and after the processes have run in a tick.
    void note_faults(bool is_locked);
    /// Call it while no process has anything to do.
    void check_tick();

    [[nodiscard]] bool has_work() const;

private:
    enum class stop_method { signal, race, task_group };

    struct loop {
        process* host = nullptr;
        stop_method method = stop_method::signal;
        bool takes_messages = false;
        bool takes_batches = false; ///< of messages
        bool has_ended = false;
        std::stop_source stopper;
        instant stopped_at{};
        asio::cancellation_signal cancellation;

        [[nodiscard]] bool can_go_on() const;
    };

    /// A job or a message.
    struct item {
        std::map<const process*, int> leases; ///< claims minus outcomes, by the observers
        instant active_at{};                  ///< when it was last claimed or worked on
        bool is_running = false;
        bool is_finished = false; ///< its loop has called `ack`
        bool has_lapsed = false;
        bool is_cancelled = false;
        int uncharged_failures = 0;
        bool is_excused = false; ///< a fault may have cost it a lease
        /// The first message of the batch in which it has last been, without a lease of its own.
        std::string leader;
    };

    [[nodiscard]] asio::awaitable<void> produce(process* host);
    [[nodiscard]] asio::awaitable<void> stop(loop* target);
    [[nodiscard]] asio::awaitable<void> run_until_stopped(loop* self);
    [[nodiscard]] asio::awaitable<void> run_loop(loop* self, std::stop_token stop);
    template <class Source>
    [[nodiscard]] asio::awaitable<void> handle_next(loop* self, Source source,
                                                    std::stop_token stop);
    [[nodiscard]] decision<bool> finish(const process& host, message_batch& held);
    [[nodiscard]] asio::awaitable<void> meet_trouble(loop* self, const job* held, item* record);
    [[nodiscard]] asio::awaitable<void> await_cancel(loop* self, const job* held, item* record);
    [[nodiscard]] std::shared_ptr<const instant> begin_suspect(const std::string& name,
                                                               process& host);
    [[nodiscard]] asio::awaitable<void> outlast_lease(loop* self, item* record);
    [[nodiscard]] item& begin(const std::string& name, const process& host);
    void on_event(const process& host, const std::string& name, const std::string& what);

    const stage stage_;
    std::list<loop> loops_;
    std::map<std::string, item> items_;
    /// When the crash suspect on which a process is working has begun.
    std::map<process*, std::weak_ptr<const instant>> suspects_;
    std::vector<process*> poisoned_;
    bool has_poison_ = false;
    std::ptrdiff_t unended_items_ = 0;
    instant locked_at_ = long_ago;
};

} // namespace skein::simulation
