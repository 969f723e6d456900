#pragma once

#include <skein/observer.hpp>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace skein::support {

/// Records events, one line for each.
class recording_observer final : public observer {
public:
    /// The events since the last call, in order.
    [[nodiscard]] std::vector<std::string> take() { return std::exchange(lines_, {}); }

    /// The events since the last call, without commits, locks, reads and checkpoints.
    [[nodiscard]] std::vector<std::string> take_deeds();

    void on_job(const job_event& event) override;
    void on_message(const message_event& event) override;
    void on_event(const topic_event& event) override;
    void on_notification(const channel_event& event) override;
    void on_storage(const storage_event& event) override;

private:
    std::vector<std::string> lines_;
};

} // namespace skein::support
