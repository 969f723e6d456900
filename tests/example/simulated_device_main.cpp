// The agent with a manual clock that starts in 1970, on a disk that can lose its power. The test
// sends it commands, each a word and a number. It answers each with the size of its backlog.
//
//     simulated_device <database> <socket of the broker> <folder for what survives a power cut>

#include "../../examples/applications/store_and_forward/agent.hpp"

#include "support/forgetful_disk.hpp"

#include <skein/testing/manual_clock.hpp>

#include <atomic>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>

using namespace std::chrono_literals;

int main(int /*argc*/, char* argv[])
{
    skein::support::forgetful_disk disk;
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    std::atomic<bool> has_been_offline = false;
    const auto log = [&](skein::log_level, std::string_view text) {
        if (text.find("the broker takes no messages") != std::string_view::npos) {
            has_been_offline = true;
        }
    };
    const skein::database db(argv[1], {.log = log, .clock = clock});
    const agent device(db, {.host = argv[2], .port = 0});
    const skein::queue readings = db.queue("readings");

    // Ten minutes must not pass in the middle of an upload. So this waits until the worker has
    // paused, and leaves the steady clock alone, which would end the pause.
    bool is_paused = false;
    const auto set_clock = [&](skein::clock::wall_time time) {
        while (!is_paused && skein::sync_wait(readings.usage()).jobs != 0) {
            is_paused = has_been_offline && skein::sync_wait(readings.counts()).processing == 0;
        }
        clock->set_wall(time);
    };

    std::size_t padding = 1200;
    std::string command;
    for (unsigned number = 0; std::cin >> command >> number;) {
        if (command == "sample") {
            set_clock(clock->wall_now() + 10min);
            device.store({.time = clock->wall_now().time_since_epoch() / 1s,
                          .report = std::to_string(number) + std::string(padding, ' ')});
        } else if (command == "set_padding") {
            padding = number;
        } else if (command == "maintain_once") {
            skein::sync_wait(db.maintain_once());
        } else if (command == "advance") {
            clock->advance(number * 1s);
        } else if (command == "set_clock") {
            set_clock(skein::clock::wall_time(number * 1s));
        } else if (command == "set_clock_while_online") {
            clock->set_wall(skein::clock::wall_time(number * 1s));
        } else if (command == "cut_power") {
            disk.lose_power(argv[3], number);
            std::raise(SIGKILL);
        }
        std::cout << skein::sync_wait(readings.usage()).jobs << std::endl;
    }
    std::_Exit(EXIT_FAILURE); // the test has died
}
