// The agent with a manual clock that starts in 1970, on a disk that can lose its power. test.py
// sends it commands, each a word and a number. It answers each with the size of its backlog.
//
//     simulated_device <database> <socket of the broker> <folder for what survives a power cut>

#include "../../rethrow.hpp"
#include "../agent.hpp"

#include "support/forgetful_disk.hpp"

#include <skein/testing/manual_clock.hpp>

#include <asio/co_spawn.hpp>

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
    const skein::database db(argv[1], {.clock = clock});
    agent device(db, {.host = argv[2], .port = 0});

    asio::thread_pool background(1);
    asio::co_spawn(background, device.forward(20ms, {}), rethrow);

    const skein::queue readings = db.queue("readings");
    std::string command;
    for (unsigned number = 0; std::cin >> command >> number;) {
        if (command == "sample") {
            clock->advance(10min);
            const std::string report = std::to_string(number) + std::string(1200, ' ');
            skein::sync_wait(device.store(
                {.time = clock->wall_now().time_since_epoch() / 1s, .report = report}));
        } else if (command == "maintain_once") {
            skein::sync_wait(db.maintain_once());
        } else if (command == "start_maintenance") {
            asio::co_spawn(background, db.maintain(), rethrow);
        } else if (command == "advance") {
            clock->advance(number * 1s);
        } else if (command == "set_clock") {
            clock->set_wall(skein::clock::wall_time(number * 1s));
        } else if (command == "cut_power") {
            disk.lose_power(argv[3], number);
            std::raise(SIGKILL);
        }
        std::cout << skein::sync_wait(readings.usage()).jobs << std::endl;
    }
    std::_Exit(EXIT_FAILURE); // the test has died
}
