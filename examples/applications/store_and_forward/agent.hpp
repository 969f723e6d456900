#pragma once

#include "broker.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/thread_pool.hpp>

#include <cstdint>
#include <future>
#include <span>
#include <string>

struct reading {
    std::int64_t time = 0; ///< in seconds since 1970, by the device's clock, which may be wrong
    std::string report;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(reading, time, report)

/// Keeps the newest readings on the disk, and uploads them in the background while it exists.
class agent {
public:
    agent(const skein::database& db, broker uplink);
    ~agent() { tasks_.request_stop(); }

    /// Once this has returned, the reading survives a power cut.
    ///
    /// Throws `skein::error`, also if such an error has ended the uploads.
    void store(const reading& sample) const;

private:
    using items = std::span<skein::batch_item<reading>>;

    void upload(items batch) const;
    [[nodiscard]] bool publish(items batch) const;

    skein::database db_;
    skein::queue readings_;
    broker broker_;
    asio::thread_pool network_{1}; ///< for the calls of `broker_`, which block
    skein::task_group tasks_;
    std::shared_future<void> end_of_tasks_; ///< its destructor waits for them
};
