#pragma once

#include "simulation/limits.hpp"
#include "simulation/records.hpp"
#include "simulation/world.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace skein::simulation {

/// Checks that keys take turns: a job that is ready is not overtaken by a job of the same priority
/// that its key releases later.
///
/// It follows only the jobs that were due at once, until they are first claimed or changed. Its
/// times are positions in the history, which also order the events of one tick.
class turns {
public:
    turns(world& surroundings, const limits& rules) : world_(surroundings), rules_(rules) {}

    /// Called for a new job, and for one that has come back.
    void on_added(const item_record& job);
    void on_claimed(const item_record& job);
    void forget(const item_record& job);

    /// Called at the end of each tick, since the jobs of one claim are reported in any order.
    void check();

private:
    struct entry {
        const item_record* job;
        std::size_t since;
    };

    struct key_record {
        const item_record* latest_job = nullptr;
        std::size_t full_at = 0; ///< each job that it held then was released later
    };

    void check_overtaking(const entry& released);

    world& world_;
    const limits& rules_;
    std::map<std::int64_t, entry> waiting_;
    std::map<std::int64_t, entry> ready_; ///< those of them that have their key to themselves
    std::map<std::string, key_record> keys_;
    std::vector<entry> released_; ///< claimed in this tick, with the earliest time of their release
};

} // namespace skein::simulation
