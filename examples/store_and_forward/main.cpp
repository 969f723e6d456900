// An agent that samples this machine's use of memory every ten minutes, and uploads the readings to
// an MQTT broker. While it is offline, it keeps those of the last week.
//
//     store_and_forward <database> <host> <port>

#include "agent.hpp"
#include "pause.hpp"

#include "../rethrow.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>

namespace {

using namespace std::chrono_literals;

reading read_sensor()
{
    std::string report;
    if (!std::getline(std::ifstream("/proc/meminfo"), report, '\0')) {
        throw std::runtime_error("/proc/meminfo cannot be read");
    }
    return {.time = std::chrono::system_clock::now().time_since_epoch() / 1s, .report = report};
}

asio::awaitable<void> take_readings(agent& device, std::stop_token stop)
{
    while (!stop.stop_requested()) {
        const reading sample = read_sensor();
        co_await device.store(sample);
        co_await pause_for(10min, stop);
    }
}

void run_agent(const std::string& file, const broker& uplink)
{
    const auto log = [](skein::log_level, std::string_view text) { std::clog << text << '\n'; };
    asio::io_context io;
    const skein::database db(file, {.log = log});
    agent device(db, uplink);

    skein::task_group tasks;
    tasks.start([&](auto stop) { return take_readings(device, stop); });
    tasks.start([&](auto stop) { return device.forward(30s, stop); });
    tasks.start([&](auto stop) { return db.maintain({}, stop); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });
    asio::co_spawn(io, tasks.join(), rethrow);
    io.run();
}

} // namespace

int main(int argc, char* argv[])
{
    if (argc != 4) {
        std::cerr << "usage: store_and_forward <database> <host> <port>\n";
        return EXIT_FAILURE;
    }
    try {
        run_agent(argv[1], {.host = argv[2], .port = std::stoi(argv[3])});
    } catch (const std::exception& failure) {
        std::cerr << "store_and_forward: " << failure.what() << '\n';
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
