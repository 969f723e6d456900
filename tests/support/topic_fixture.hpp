#pragma once

#include <skein/stream.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

using numbers = std::vector<std::int64_t>;

inline numbers offsets_of(const std::vector<stream_event>& events)
{
    numbers all;
    for (const stream_event& each : events) {
        all.push_back(each.offset);
    }
    return all;
}

/// A topic, for tests on a file and on other engines. `Fixture`: `manual_fixture` or an
/// `engine_suite`.
template <class Fixture>
class topic_fixture : public Fixture {
protected:
    std::int64_t publish(std::string_view payload = "null")
    {
        return this->run(stream_.publish(payload));
    }

    /// This many events in one commit; their payloads are the numbers from 1.
    numbers publish_many(int count)
    {
        std::vector<std::string> texts;
        for (int each = 1; each <= count; ++each) {
            texts.push_back(std::to_string(each));
        }
        std::vector<new_event> events;
        for (const std::string& each : texts) {
            events.push_back({.payload = each});
        }
        return this->run(stream_.publish_many(events));
    }

    consumer consume(std::string_view name = "c", const consumer_options& options = {})
    {
        return this->run(stream_.consumer(name, options));
    }

    std::size_t prune(const retention& limits) { return this->run(stream_.prune(limits)); }

    /// The offsets of the topic's existing events.
    numbers left() { return offsets_of(this->run(stream_.read_since(0, 1000))); }

    /// The offsets of all events that a consumer can read now.
    numbers drain(consumer& who)
    {
        numbers all;
        while (const auto event = this->run(who.try_next())) {
            all.push_back(event->offset);
        }
        return all;
    }

    std::optional<std::int64_t> saved(std::string_view name = "c")
    {
        const auto all = this->run(stream_.consumers());
        const auto found = all.find(std::string(name));
        return found == all.end() ? std::nullopt : std::optional(found->second);
    }

    skein::stream stream_ = this->engine().stream("orders");
};

} // namespace skein::support
