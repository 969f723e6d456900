#pragma once

#include "support/asio.hpp"

#include <skein/database.hpp>
#include <skein/queue.hpp>
#include <skein/schedule.hpp>
#include <skein/testing/manual_clock.hpp>
#include <skein/transport.hpp>

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace skein::model {

/// The first one has the schedule.
inline constexpr std::array<std::string_view, 2> queue_names{"q", "r"};

/// An engine on trial, or the one in memory that says what is right.
class subject {
public:
    virtual ~subject() = default;

    [[nodiscard]] queue jobs(std::string_view name) { return opened().queue(name); }
    [[nodiscard]] transport messages(const transport_options& options = {})
    {
        return opened().transport(options);
    }

    /// Runs the context until no handler is ready and no call is on its way.
    void settle();

    /// Goes on as a new process would: with what is stored, and nothing else.
    virtual void restart() = 0;

    /// Restarts from the files that a killed process leaves behind.
    virtual void kill() { restart(); }

    /// Runs `work` in a transaction that is then rolled back.
    virtual void roll_back(const std::function<void(transaction&)>& work) = 0;

    /// Publishes as a program that knows only the shared tables.
    virtual void publish_as_stranger(const std::string& group, const std::string& payload) = 0;

    /// Enqueues as such a program, where jobs have shared tables.
    virtual void enqueue_as_stranger(const queue& target, const std::string& payload);

    /// Claims a message as such a program. Then it acknowledges it, or dies.
    /// Returns the payload; "nothing" if there is no message.
    virtual std::string claim_as_stranger(duration lease, bool dies) = 0;

    /// Acknowledges a job as such a program. Returns whether the claim still held.
    virtual bool ack_as_stranger(const queue& source, const job_fence& fence);

    /// Acknowledges a message as such a program, or gives it back with a delay.
    virtual void finish_as_stranger(message held, std::optional<duration> delay);

    /// Replaces the only schedule by one whose moments are the multiples of `period`, a divisor of
    /// a minute.
    virtual void set_schedule(std::chrono::seconds period, const schedule_options& options) = 0;

    /// Runs a scheduler until no moment is due. Returns the next one.
    virtual std::optional<clock::wall_time> serve_schedule() = 0;

    asio::io_context context;
    const std::shared_ptr<testing::manual_clock> time =
        std::make_shared<testing::manual_clock>(clock::wall_time(std::chrono::years{50}));

private:
    [[nodiscard]] virtual const database& opened() = 0;
};

/// An engine whose data outlives its process.
class lasting_subject : public subject {
public:
    void restart() override;
    void roll_back(const std::function<void(transaction&)>& work) override;
    void publish_as_stranger(const std::string& group, const std::string& payload) override;
    void set_schedule(std::chrono::seconds period, const schedule_options& options) override;
    std::optional<clock::wall_time> serve_schedule() override;

protected:
    [[nodiscard]] double epoch_now() const;

private:
    [[nodiscard]] virtual database open() = 0;
    virtual void run_sql(const std::string& statements) = 0;
    const database& opened() final { return database_ ? *database_ : database_.emplace(open()); }

    std::optional<database> database_;
};

[[nodiscard]] std::unique_ptr<subject> in_memory();
[[nodiscard]] std::unique_ptr<subject> on_a_file();
[[nodiscard]] std::unique_ptr<subject> on_a_file_in_utf16();
/// A file with a transport's tables as the format defines them, which skein must upgrade.
[[nodiscard]] std::unique_ptr<subject> on_the_shared_format();
[[nodiscard]] std::unique_ptr<subject> on_a_server();

} // namespace skein::model
