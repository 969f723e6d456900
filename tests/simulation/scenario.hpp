#pragma once

#include "simulation/ledger.hpp"
#include "simulation/simulation.hpp"
#include "simulation/small_disk.hpp"
#include "simulation/storage.hpp"
#include "simulation/world.hpp"
#include "support/test_storage.hpp"

#include <skein/job_kind.hpp>
#include <skein/json.hpp>
#include <skein/rate_limit.hpp>

#include <nlohmann/json.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace skein::simulation {

/// The payload of a job. It names the keys of the job, which a handler cannot ask for.
struct plain_job {
    std::vector<std::string> places;
    std::string note;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(plain_job, places, note)

/// A job with a kind and a short time limit.
struct brief_job {
    static constexpr std::chrono::seconds time_limit{2};
    static constexpr job_kind kind{.name = "brief", .time_limit = time_limit};
    std::vector<std::string> places;
    std::string note;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(brief_job, places, note)

/// A kind that only some workers know.
struct novel_job {
    static constexpr job_kind kind{.name = "novel"};
    std::vector<std::string> places;
    std::string note;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(novel_job, places, note)

/// Its handler follows a script of steps and waits, which the ledger keeps.
struct workflow_job {
    static constexpr job_kind kind{.name = "workflow"};
    std::vector<std::string> places;
    std::string note;
    std::size_t script = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(workflow_job, places, note, script)

inline const std::string dead_message_queue = "dead messages";
inline constexpr std::int64_t max_message_attempts = 4;

[[nodiscard]] inline paced choose_rate(world& chance)
{
    const auto permits = chance.one_of<std::int64_t>({1, 4, 20});
    return {permits, std::chrono::seconds{1}, 1 + permits / 10};
}

/// Conditions that last for a whole run, also after its faults have stopped. The first three are
/// not left to chance, so that a few seeds have them all. Their periods have no common divisor with
/// each other or with those in `scenario`, so every combination occurs.
struct lasting_conditions {
    lasting_conditions(world& chance, unsigned seed)
        : has_small_disk(is_on_file() && small_disk::is_supported() && seed % 5 == 1),
          has_slow_card(is_on_file() && (seed % 7 == 4 || seed % 7 == 6)),
          has_reboots(seed % 11 == 3 || seed % 11 == 6 || seed % 11 == 7),
          has_many_sizes(chance.one_in(2)), has_forwarding(chance.one_in(4) || seed % 13 == 5),
          has_outages(chance.one_in(3)),
          lock_period(chance.one_of<instant>({instant{3'000}, instant{3'000}, instant{5'000}}))
    {
    }

    [[nodiscard]] static bool is_on_file()
    {
        return support::tested_engine() == engine_kind::sqlite;
    }

    bool has_small_disk; ///< see floods.hpp
    bool has_slow_card;  ///< another program holds the write lock for 1 s in each `lock_period`
    bool has_reboots;    ///< the power is cut every night, and the clock then starts in 1970
    bool has_many_sizes; ///< of payloads
    bool has_forwarding; ///< handlers enqueue into the bounded queue, and wait for room there
    bool has_outages;    ///< the destination of the handlers goes offline again and again
    instant lock_period;
};

/// What a seed chooses once for a whole run. It switches about half of the features off, since a
/// fault that needs calm or only two features would hide in a run that has them all.
struct scenario : lasting_conditions {
    scenario(world& chance, unsigned seed)
        : lasting_conditions(chance, seed), processes(1 + chance.below(3)),
          has_throttling(chance.one_in(3)), has_messages(chance.one_in(2) || has_outages),
          has_scheduler(chance.one_in(4)), has_relay(chance.one_in(4)), has_keys(chance.one_in(2)),
          has_unique_keys(chance.one_in(3)), has_delays(chance.one_in(2)),
          has_bursts(chance.one_in(3)), has_failures(chance.one_in(2)),
          has_stubborn_handlers(chance.one_in(2)), has_busy_handlers(chance.one_in(2)),
          has_settings(chance.one_in(2)), has_tenants(chance.one_in(3)),
          has_expiry(chance.one_in(3)), has_novel_jobs(chance.one_in(4)), rate(choose_rate(chance)),
          longest_work(chance.one_of<instant>({instant{200}, instant{3'000}, instant{40'000}})),
          ticks_per_request(chance.one_of<std::size_t>({3, 20, 200})),
          ticks_per_fault(chance.one_of<std::size_t>({60, 200, 100'000})),
          has_workflows(seed % 3 != 0), has_claim_loops(seed % 2 != 0),
          renews_loop_leases(seed % 4 == 1), has_batches(!has_workflows || chance.one_in(3)),
          has_weeks(has_workflows && chance.one_in(2))
    {
        if (is_busy_with_workflows(seed)) {
            surround_workflows();
        }
    }

    /// Makes a busy run, in which workflows meet every feature that has a rule for them.
    void surround_workflows()
    {
        has_throttling = has_keys = has_unique_keys = has_settings = has_expiry = true;
        has_batches = has_weeks = surrounds_workflows = true;
        has_bursts = has_tenants = has_messages = has_novel_jobs = false;
        processes = 2;
        longest_work = instant{200};
        ticks_per_request = 4;
        ticks_per_fault = 300;
    }

    std::size_t processes;
    bool has_throttling;
    bool has_messages;
    bool has_scheduler;
    bool has_relay;
    bool has_keys;
    bool has_unique_keys;
    bool has_delays;
    bool has_bursts;            ///< of up to thousands of jobs, which are cancelled later
    bool has_failures;          ///< handlers throw, snooze, and kill their processes
    bool has_stubborn_handlers; ///< handlers ignore their cancellation
    bool has_busy_handlers;     ///< handlers extend, enqueue, and settle in transactions
    bool has_settings;          ///< an operator stores limits and rates
    bool has_tenants;           ///< many keys, some of them with backlogs
    bool has_expiry;
    bool has_novel_jobs;  ///< the mixed queue is in use
    paced rate;           ///< of the throttled queue; a deployment changes it
    instant longest_work; ///< of a handler
    std::size_t ticks_per_request;
    std::size_t ticks_per_fault;
    /// Steps, waits, signals and `after`. It is not left to chance, so that the few seeds that run
    /// on a server have them.
    bool has_workflows;
    bool has_claim_loops;    ///< not left to chance either
    bool renews_loop_leases; ///< the loops name no visibility
    bool has_batches;        ///< workers and relays may take batches
    bool has_weeks; ///< waits last for days, the wall clock leaps over them, and maintenance runs
    bool surrounds_workflows = false; ///< with a stored rate, and with faults during their steps

    /// Most runs with bursts take long enough without it.
    [[nodiscard]] bool has_bounded_queue() const { return !has_bursts || has_forwarding; }

    /// Set for the last part of a run, in which every new handler succeeds at once.
    bool is_winding_down = false;
    /// Set while another program locks the file.
    bool is_locked = false;
    /// Set while handlers throw `unavailable`.
    bool is_offline = false;
};

class capacities;

/// What the parts of a run act on.
struct stage {
    world& surroundings;
    storage& data;
    ledger& book;
    const scenario& plan;
    capacities& bounded;
};

} // namespace skein::simulation
