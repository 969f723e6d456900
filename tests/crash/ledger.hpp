#pragma once

#include <cstdint>
#include <istream>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace skein::crash {

/// What services were told before they were killed, in lines of `<life> <verb> <topic> <number>`:
///
///     added     skein has accepted it: somebody must get it
///     holds     it was handed out; nobody else may hold anything of the topic
///     in_order  nothing with a higher number may have come before it
///     leaves    its work is done, and its end is on the way
///     finished  skein has accepted its end: it must never come again
///     called    this job must have a result in the end
///     wrong     the service itself has seen something wrong
class ledger {
public:
    explicit ledger(std::istream& lines);

    /// The promises that were broken, provided that the last life has done all that was left.
    std::vector<std::string> faults;
    std::vector<std::int64_t> calls;

private:
    struct topic {
        std::set<std::int64_t> added;
        std::set<std::int64_t> done;
        std::set<std::int64_t> finished;
        std::int64_t highest = 0;
        int held_in = 0; ///< a life
    };

    /// Returns what is wrong with it, or null.
    const char* enter(int life, const std::string& verb, topic& about, std::int64_t number);

    std::map<std::string, topic> topics_;
};

} // namespace skein::crash
