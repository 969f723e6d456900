#pragma once

#include "api/consumer_ledger.hpp"
#include "api/log_follower.hpp"
#include "backend/stream.hpp"
#include "runtime/engine_hold.hpp"

#include <skein/consumer.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

/// The state behind a `consumer`.
class consumer_state {
public:
    consumer_state(std::shared_ptr<const backend::topic> topic, std::string name,
                   const consumer_options& options, const backend::consumer_position& position)
        : topic_(std::move(topic)), name_(std::move(name)), auto_save_(options.auto_save),
          ledger_(std::make_shared<consumer_ledger>(position.saved)),
          follower_(topic_, position.start), started_(position.start.read), saved_(position.saved),
          handed_out_(position.start.read)
    {
    }

    [[nodiscard]] const backend::topic& topic() const noexcept { return *topic_; }
    [[nodiscard]] const std::string& name() const noexcept { return name_; }

    /// Returns the last offset handed out, or else the offset that it started after. Thread-safe.
    [[nodiscard]] std::int64_t offset() const noexcept { return handed_out_; }

    /// Returns the last offset handed out, if any. Thread-safe.
    [[nodiscard]] std::optional<std::int64_t> handed_out() const noexcept
    {
        const std::int64_t last = handed_out_;
        return last != started_ ? std::optional(last) : std::nullopt;
    }

    // These save `offset`, or else the last offset handed out, if any.

    /// Starts a `runtime::decision`, which survives cancellation and outages. The result says
    /// whether the saved offset moved.
    [[nodiscard]] asio::awaitable<bool> decide_to_save(std::optional<std::int64_t> offset) const;
    /// Fails the transaction if the `consumer_ledger` objects.
    void save_in(runtime::open_transaction& tx, std::optional<std::int64_t> offset) const;

    /// Returns up to `max_count` events, or none on timeout. The call, and not its `co_await`,
    /// declares the earlier events processed.
    [[nodiscard]] static asio::awaitable<std::vector<stream_event>>
    next(std::shared_ptr<consumer_state> self, std::size_t max_count, runtime::timeout timeout);

    /// Creates a consumer at its starting position, and registers its name if it is new.
    static asio::awaitable<consumer> make(std::shared_ptr<const backend::topic> topic,
                                          std::string name, consumer_options options);

private:
    class parting_save;

    static asio::awaitable<std::vector<stream_event>>
    take_next(std::shared_ptr<consumer_state> self, std::size_t max_count, runtime::timeout timeout,
              parting_save if_interrupted);
    static asio::awaitable<void> save_automatically(std::shared_ptr<consumer_state> self,
                                                    runtime::timeout timeout);

    const std::shared_ptr<const backend::topic> topic_;
    const std::string name_;
    const bool auto_save_;
    const std::shared_ptr<consumer_ledger> ledger_;
    log_follower<stream_event> follower_;
    const std::int64_t started_;
    std::atomic<std::int64_t> saved_; ///< the last offset known to be saved
    std::atomic<std::int64_t> handed_out_;
    // The follower's `call_guard` protects these two.
    runtime::engine_hold hold_;  ///< lets the caller save the events that it is working on
    std::size_t read_ahead_ = 0; ///< the size of the next read while it is behind
};

} // namespace skein::api
