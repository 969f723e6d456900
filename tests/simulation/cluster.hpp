#pragma once

#include "simulation/process.hpp"
#include "simulation/scenario.hpp"
#include "simulation/service.hpp"

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <vector>

namespace skein::simulation {

/// The processes of a run, and what befalls them: faults that pass, and conditions that last.
class cluster {
public:
    /// Calls `start_programs` for each new process except the client.
    cluster(const stage& parts, scenario& plan, service& programs,
            std::function<void(process&)> start_programs);

    /// Begins and ends faults, and starts missing processes. Called at the start of each tick.
    void cause_faults();
    /// Kills a process, unless a fault has struck it already.
    void crash(process& victim);
    /// Runs the processes in a random order, until none has anything to do.
    void settle();

    /// The process of producers and operators. Only a reboot strikes it.
    [[nodiscard]] process& client() { return clients_.back(); }
    [[nodiscard]] std::vector<process*> living();
    [[nodiscard]] bool is_blind(const process& host) const;
    [[nodiscard]] bool has_faults() const { return !recoveries_.empty(); }
    [[nodiscard]] int wall_steps() const { return wall_steps_; }

private:
    void cause_fault();
    void aim_fault();
    [[nodiscard]] bool is_time_to_leap() const;
    void step_clock(std::optional<instant> length = {});
    void change_rate();
    void block_everyone(instant length);
    void kill(process& victim, instant length);
    void freeze(process& victim, instant length);
    void cut_off(process& victim, instant length);
    void close(process& victim, instant length);
    std::vector<worker*> workers_of(const process& host);
    void redeploy(process& victim, instant length);
    void expect_backoff(process& host, instant length) const;
    void excuse_stopped_workers();
    void after(instant length, std::function<void()> recovery);
    void recover();
    void start_process();
    void impose_conditions();
    void reboot();
    void aim_kill();

    const stage stage_;
    world& world_;
    storage& storage_;
    scenario& plan_;
    service& service_;
    const std::function<void(process&)> start_programs_;
    const process::observer_factory make_observer_ = [this](process& host) {
        return stage_.book.make_observer(host);
    };

    std::multimap<instant, std::function<void()>> recoveries_;
    instant locked_at_{};
    instant unlocks_at_{};
    instant next_aimed_fault_ = std::chrono::seconds{5};
    instant next_aimed_kill_ = std::chrono::seconds{11};
    instant next_reboot_;
    instant next_switch_of_uplink_ = std::chrono::seconds{7};
    instant next_step_ = instant::max();
    instant disturbed_at_ = long_ago;
    int wall_steps_ = 0;

    std::list<process> clients_; ///< one for each boot
    std::list<process> processes_;
};

} // namespace skein::simulation
