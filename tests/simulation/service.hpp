#pragma once

#include "simulation/ledger.hpp"
#include "simulation/process.hpp"
#include "simulation/scenario.hpp"

#include <list>
#include <string>

namespace skein::simulation {

/// The programs that the processes run: workers with random options and handlers, schedulers and
/// relays.
class service {
public:
    explicit service(const stage& parts) : stage_(parts) {}

    /// Starts in a new process what the scenario asks for.
    void start(process& host);

    /// Stops a worker gracefully, and starts another one in the same process.
    void restart(worker& old);

    /// Restarts the workers that have an earlier rate. At the end of a run, also restarts those
    /// that do not know all kinds.
    void upgrade();

    /// Includes those that have been stopped or killed.
    [[nodiscard]] std::list<worker>& workers() { return workers_; }

private:
    void start_worker(process& host, const std::string& queue);

    const stage stage_;
    std::list<worker> workers_;
};

} // namespace skein::simulation
