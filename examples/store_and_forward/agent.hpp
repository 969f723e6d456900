#pragma once

#include "broker.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/thread_pool.hpp>

#include <chrono>
#include <cstdint>
#include <stop_token>
#include <string>

struct reading {
    std::int64_t time = 0; ///< in seconds since 1970, by the device's clock, which may be wrong
    std::string report;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(reading, time, report)

/// Keeps the newest readings on the disk until a broker has them. It must outlive its coroutines.
class agent {
public:
    /// Blocks until the capacity of the queue is stored.
    agent(const skein::database& db, broker uplink);

    /// Once this has returned, the reading survives a power cut.
    asio::awaitable<void> store(reading sample);

    /// Uploads readings until it is stopped. While the broker is out of reach, it tries to connect
    /// after each `retry_pause`, and writes nothing to the disk.
    asio::awaitable<void> forward(std::chrono::milliseconds retry_pause, std::stop_token stop);

private:
    asio::awaitable<void> forward_while_online(std::stop_token stop);
    void upload(const skein::batch<reading>& batch) const;

    skein::queue readings_;
    broker broker_;
    asio::thread_pool network_{1}; ///< for the calls of `broker_`, which block
};
