#pragma once

#include "support/child_process.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace skein::support {

using child = std::unique_ptr<child_process>;

/// Starts a process that runs this verb on the database. process/ has the verbs.
[[nodiscard]] child start_process(const std::string& verb, const std::filesystem::path& database,
                                  const std::vector<std::string>& more = {});

/// All lines that it prints until it ends.
std::vector<std::string> rest_of(child_process& process);

/// Kills the process, and returns the lines that it has printed but this process has not read.
std::vector<std::string> last_words_of(child_process& process);

/// Releases processes that print "ready" at the same moment.
void let_go(const std::vector<child>& all);

/// How often the processes print each line until they end; expects that they end well.
std::map<std::string, int> said_by(const std::vector<child>& all);

/// Kills one of the processes after another at random moments, and starts another in its place.
/// Each prints a line for everything it has done; a victim may do up to `max_pause` things before.
/// Returns when all have ended by themselves, with the number of killed ones.
template <class Start>
int kill_at_random(std::size_t processes, int kills, unsigned max_pause, Start&& start)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    std::vector<child> all;
    for (std::size_t iteration = 0; iteration < processes; ++iteration) {
        all.push_back(start());
    }
    int killed = 0;
    for (int iteration = 0; iteration < kills; ++iteration) {
        child& victim = all[chance() % processes];
        auto left = 1 + chance() % max_pause;
        while (left != 0 && victim->read_line()) {
            --left;
        }
        if (left == 0) {
            victim->kill();
            victim = start();
            ++killed;
        }
    }
    said_by(all);
    return killed;
}

} // namespace skein::support
