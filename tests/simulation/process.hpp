#pragma once

#include "simulation/storage.hpp"
#include "simulation/world.hpp"
#include "support/asio.hpp"

#include <skein/database.hpp>
#include <skein/observer.hpp>

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

namespace skein::runtime {
class engine;
}

namespace skein::simulation {

/// What is wrong with a process.
enum class condition {
    healthy,
    frozen,  ///< it runs nothing, as after SIGSTOP
    cut_off, ///< it runs, but cannot use its database
    closing, ///< it runs, but has closed its database
    killed,
};

/// A database object with a context of its own, whose handlers run in a random order, and only
/// when the simulation lets them.
class process {
public:
    using observer_factory = std::function<std::shared_ptr<observer>(process&)>;

    process(world& surroundings, storage& data, std::string process_name,
            const observer_factory& make_observer);
    process(const process&) = delete;
    process& operator=(const process&) = delete;
    ~process();

    [[nodiscard]] const database& db() const { return *database_; }

    /// Starts a coroutine. It may fail only with an error of the database, and only if that was
    /// locked, full, out of reach or closed.
    void spawn(asio::awaitable<void> work, asio::cancellation_slot cancellation = {});
    [[nodiscard]] bool has_coroutines() const { return coroutines_ != 0; }

    /// Runs handlers until none is ready, and the server has answered. Returns whether any ran.
    bool settle();
    [[nodiscard]] bool awaits_server() const;

    /// Ends the sleeps that are over, or whose stop token has fired.
    void wake_sleepers();
    [[nodiscard]] asio::awaitable<void> sleep(instant length, std::stop_token stop = {});

    /// Runs each function on a thread of its own. Only one of all threads runs at a time.
    [[nodiscard]] asio::any_io_executor threads();
    /// Like `sleep`, for a function on such a thread.
    void block(instant length, std::stop_token stop);

    /// A killed process runs no further handler, and releases nothing that it holds.
    void set_condition(condition next);
    /// Makes it count as impaired until now.
    void excuse() { recovered_at_ = world_.now(); }
    [[nodiscard]] condition state() const { return condition_; }
    [[nodiscard]] bool was_impaired_since(instant time) const;
    [[nodiscard]] std::optional<instant> killed_at() const { return killed_at_; }

    const std::string name;
    /// The last time at which it could not look at its clock or its leases.
    instant blind_until = long_ago;
    /// Until this time it may be pausing after failures of its database.
    instant backs_off_until = long_ago;
    /// The last time at which it held or ran a crash suspect.
    instant had_suspect_at = long_ago;
    /// How many of its handlers are in a step, which they have yet to report to the ledger.
    int open_steps = 0;

private:
    class plain_thread;
    class thread_executor;
    struct sleeper {
        instant wakes_at;
        std::stop_token stop;
        std::function<void()> wake;
    };

    void destroy();

    world& world_;
    storage& storage_;
    condition condition_ = condition::healthy;
    instant recovered_at_ = long_ago;
    std::optional<instant> killed_at_;
    int coroutines_ = 0;
    std::list<sleeper> sleepers_;
    std::list<plain_thread> threads_;
    std::unique_ptr<asio::io_context> context_ = std::make_unique<asio::io_context>();
    asio::any_io_executor executor_;
    std::optional<database> database_;
    std::weak_ptr<runtime::engine> engine_;
};

} // namespace skein::simulation
