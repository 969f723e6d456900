#pragma once

#include <skein/queue.hpp>
#include <skein/schedule.hpp>
#include <skein/testing/manual_clock.hpp>
#include <skein/transport.hpp>

#include <asio/io_context.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace skein::model {

/// An engine on trial, or the one in memory that says what is right.
class subject {
public:
    virtual ~subject() = default;

    [[nodiscard]] virtual queue jobs() = 0;
    [[nodiscard]] virtual transport messages() = 0;

    /// Goes on as a new process would: with what is stored, and nothing else.
    virtual void restart() = 0;

    /// The same, from what a process leaves behind that has not closed its database.
    virtual void kill() { restart(); }

    /// Runs `work` in a transaction that is then rolled back.
    virtual void roll_back(const std::function<void(transaction&)>& work) = 0;

    /// Publishes as a program that knows only the shared tables.
    virtual void publish_as_stranger(const std::string& group, const std::string& payload) = 0;

    /// Enqueues as such a program, where jobs have shared tables.
    virtual void enqueue_as_stranger(const std::string& payload);

    /// Claims a message as such a program. Then it acknowledges it, or dies.
    /// Returns the payload; "nothing" if there is no message.
    virtual std::string claim_as_stranger(duration lease, bool dies) = 0;

    /// Acknowledges a job as such a program. Returns whether the claim still held.
    virtual bool ack_as_stranger(const std::string& fence);

    /// Replaces the only schedule by one whose moments are the multiples of `period`, a divisor of
    /// a minute.
    virtual void set_schedule(std::chrono::seconds period, const schedule_options& options) = 0;

    /// Runs a scheduler until no moment is due. Returns the next one.
    virtual std::optional<clock::wall_time> serve_schedule() = 0;

    asio::io_context context;
    const std::shared_ptr<testing::manual_clock> time =
        std::make_shared<testing::manual_clock>(clock::wall_time(std::chrono::years{50}));
};

[[nodiscard]] std::unique_ptr<subject> in_memory();
[[nodiscard]] std::unique_ptr<subject> on_a_file();
[[nodiscard]] std::unique_ptr<subject> on_a_file_in_utf16();
[[nodiscard]] std::unique_ptr<subject> on_a_server();

} // namespace skein::model
