#pragma once

#include "support/manual_fixture.hpp"

#include <skein/channel.hpp>
#include <skein/error.hpp>
#include <skein/maintenance.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// The channel "orders".
class channel_fixture : public manual_fixture {
protected:
    listener listen(std::string_view channel = "orders")
    {
        return db_.run(db_.database().channel(channel).listen());
    }

    std::int64_t notify(std::string_view payload, std::string_view channel = "orders")
    {
        return db_.run(db_.database().channel(channel).notify(payload));
    }

    /// Notifies with the numbers from `first` to `last`.
    void notify_all(int first, int last, std::string_view channel = "orders")
    {
        for (int index = first; index <= last; ++index) {
            notify(std::to_string(index), channel);
        }
    }

    std::size_t prune(const retention& limits)
    {
        return db_.run(db_.database().prune_notifications(limits));
    }

    /// The payloads that a listener can read now, up to a thousand; "lagged 1-3" where it reports
    /// that.
    std::vector<std::string> drain(listener& inbox) { return drain(db_, inbox); }

    /// Drains a listener of another database.
    static std::vector<std::string> drain(manual_database& its, listener& inbox)
    {
        std::vector<std::string> all;
        while (all.size() < 1000) {
            try {
                const std::optional<notification> note = its.run(inbox.try_next());
                if (!note) {
                    break;
                }
                all.push_back(note->payload);
            } catch (const lagged& told) {
                all.push_back("lagged " + std::to_string(told.first()) + '-' +
                              std::to_string(told.last()));
            }
        }
        return all;
    }

    channel orders_ = db_.database().channel("orders");
};

} // namespace skein::support
