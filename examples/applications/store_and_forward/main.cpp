// An agent that samples this machine's use of memory every ten minutes, and uploads the readings to
// an MQTT broker. While it is offline, it keeps those of the last week.
//
//     store_and_forward <database> <host> <port> [<milliseconds between readings>]

#include "agent.hpp"

#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string>
#include <system_error>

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

/// Moves a closed database out of the way. It replaces the last one that was set aside, so that
/// repeated damage cannot fill the disk.
void set_aside(const std::string& file)
{
    std::error_code ignored; // the log and its index may be absent
    for (const char* const suffix : {"-shm", "-wal", ""}) {
        std::filesystem::remove(file + ".damaged" + suffix, ignored);
        std::filesystem::rename(file + suffix, file + ".damaged" + suffix, ignored);
    }
}

/// Stores a reading, and first starts the agent unless it runs. Returns whether that has worked.
bool try_store(std::optional<agent>& device, const std::string& file, const broker& uplink,
               const reading& sample)
{
    try {
        if (!device) {
            device.emplace(skein::database(file), uplink);
        }
        device->store(sample);
        return true;
    } catch (const skein::error& failure) {
        std::clog << failure.what() << '\n';
        if (failure.code() != skein::errc::disk_full) { // on a full disk, the uploads go on
            device.reset();
        }
        if (failure.code() == skein::errc::damaged) {
            set_aside(file);
        }
        return false;
    }
}

void take_readings(const std::string& file, const broker& uplink, std::chrono::milliseconds pause)
{
    asio::io_context io;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { io.stop(); });

    std::optional<agent> device;
    while (!io.stopped()) {
        const reading sample = read_sensor();
        bool is_stored = try_store(device, file, uplink, sample);
        if (!device) { // it may start now, for example with a new file
            is_stored = try_store(device, file, uplink, sample);
        }
        const nlohmann::json message{{"readings", nlohmann::json::array({sample})}};
        if (!is_stored && !uplink.publish("readings", message.dump())) {
            std::clog << "A reading is lost: it can be neither stored nor sent.\n";
        }
        io.run_for(pause);
    }
}

} // namespace

int main(int argc, char* argv[])
{
    if (argc != 4 && argc != 5) {
        std::cerr << "usage: store_and_forward <database> <host> <port> [<milliseconds>]\n";
        return EXIT_FAILURE;
    }
    try {
        take_readings(argv[1], {.host = argv[2], .port = std::stoi(argv[3])},
                      argc == 5 ? std::stoi(argv[4]) * 1ms : 10min);
    } catch (const std::exception& failure) {
        std::cerr << "store_and_forward: " << failure.what() << '\n';
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
