#pragma once

#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/topic_fixture.hpp"

#include <skein/stream.hpp>

#include <chrono>
#include <stdexcept>
#include <string>
#include <vector>

namespace skein::support {

/// A relayed topic, and a sink that records its events.
class relay_fixture : public topic_fixture {
protected:
    operation<void> start_relay(std::string_view name = "r", relay_options options = {})
    {
        return start_relay(stream_, name, options);
    }

    operation<void> start_relay(const skein::stream& topic, std::string_view name,
                                relay_options options = {})
    {
        const auto take = [this](std::string_view id, const stream_event& event) {
            return take_note(id, event);
        };
        return db_.launch(topic.relay(name, take, options));
    }

    /// Throws as often as requested, and holds events while requested.
    asio::awaitable<void> take_note(std::string_view id, const stream_event& event)
    {
        calls_.emplace_back(id);
        moments_.push_back(db_.clock().steady_now());
        while (is_held_) {
            gate_.expires_at(asio::steady_timer::time_point::max());
            asio_error_code opened;
            co_await gate_.async_wait(asio::redirect_error(asio::use_awaitable, opened));
        }
        if (failures_ > 0) {
            --failures_;
            throw std::runtime_error("the broker is away");
        }
        taken_.push_back(event.offset);
    }

    /// Lets the sink go on with the events that it holds.
    void open_gate()
    {
        is_held_ = false;
        gate_.cancel();
        db_.settle();
    }

    /// Lets time pass as a real clock does.
    void pass(std::chrono::milliseconds time)
    {
        constexpr std::chrono::milliseconds step{10};
        for (; time > time.zero(); time -= step) {
            db_.advance(step);
        }
    }

    std::vector<std::string> calls_; ///< the ids of the events it was given
    std::vector<std::chrono::steady_clock::time_point> moments_; ///< when
    numbers taken_;        ///< the offsets of the events it did not refuse
    int failures_ = 0;     ///< of the next calls
    bool is_held_ = false; ///< it does not return
    asio::steady_timer gate_{db_.context()};
};

} // namespace skein::support
