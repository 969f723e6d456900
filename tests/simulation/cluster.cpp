#include "simulation/cluster.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr instant slow_write = 1s;
constexpr instant uptime = 13s; ///< of a device, on each day
constexpr instant longest_fault = 15s;

/// How long holders need to extend their leases after a step of the clock or a locked file. Only
/// processes that have seen the cause wait for them, so no other one begins to claim meanwhile.
constexpr instant time_to_recover = 1s + 2 * tick;

} // namespace

cluster::cluster(const stage& parts, scenario& plan, service& programs,
                 std::function<void(process&)> start_programs)
    : stage_(parts), world_(parts.surroundings), storage_(parts.data), plan_(plan),
      service_(programs), start_programs_(std::move(start_programs)), next_reboot_(uptime)
{
    clients_.emplace_back(world_, storage_, "client", make_observer_);
}

void cluster::settle()
{
    client().settle();
    for (bool has_run = true; has_run;) {
        has_run = false;
        for (std::vector<process*> rest = living(); !rest.empty();) {
            const auto next = rest.begin() + static_cast<int>(world_.below(rest.size()));
            has_run = (*next)->settle() || has_run;
            rest.erase(next);
        }
    }
}

std::vector<process*> cluster::living()
{
    std::vector<process*> hosts;
    for (process& host : processes_) {
        if (host.state() != condition::killed) {
            hosts.push_back(&host);
        }
    }
    return hosts;
}

/// A process that wakes up beside a locked file learns of its leases only once that is free.
bool cluster::is_blind(const process& host) const
{
    return host.state() == condition::frozen ||
           (plan_.is_locked && host.blind_until + time_to_recover >= world_.now());
}

// Faults.

void cluster::cause_faults()
{
    recover();
    impose_conditions();
    if (world_.now() >= next_step_ || (!world_.is_clock_set() && world_.one_in(600))) {
        step_clock();
    }
    if (world_.is_clock_set() && world_.lag() > 1min &&
        (plan_.is_winding_down || world_.one_in(200))) {
        step_clock(world_.lag());
        // A process that has slept through both steps sees no jump, and grants no grace period. The
        // holder learns of its loss as late as one that has just woken up.
        for (process* const host : living()) {
            host->excuse();
            host->blind_until = world_.now();
        }
    }
    if (!plan_.is_winding_down && plan_.surrounds_workflows) {
        aim_fault();
    }
    if (is_time_to_leap()) {
        step_clock(week + 24h);
    }
    if (!plan_.is_winding_down && world_.one_in(plan_.ticks_per_fault)) {
        cause_fault();
    }
}

void cluster::cause_fault()
{
    const std::vector<process*> hosts = living();
    process* const victim = hosts.empty() ? nullptr : hosts[world_.below(hosts.size())];
    if (world_.one_in(5)) {
        step_clock();
    } else if (world_.one_in(4)) {
        block_everyone(world_.up_to(longest_fault));
    } else if (plan_.has_throttling && world_.one_in(5)) {
        change_rate();
    } else if (victim != nullptr && victim->state() == condition::healthy) {
        const instant length = world_.up_to(longest_fault);
        const auto fault = world_.one_of({&cluster::kill, &cluster::freeze, &cluster::cut_off,
                                          &cluster::cut_off, &cluster::close, &cluster::redeploy});
        (this->*fault)(*victim, length);
    }
}

/// Few random faults strike during a step. The outage comes last, and outlasts `busy_timeout`.
void cluster::aim_fault()
{
    for (process* const host : living()) {
        if (world_.now() < next_aimed_fault_ || host->open_steps == 0 ||
            host->state() != condition::healthy) {
            continue;
        }
        if (world_.now() < 30s) {
            for (worker* const runner : workers_of(*host)) {
                service_.restart(*runner);
            }
            next_aimed_fault_ = world_.now() + 6s;
        } else {
            block_everyone(7s);
            next_aimed_fault_ = instant::max();
        }
    }
}

/// At the end of a run, the clock leaps only until the long waits are over.
bool cluster::is_time_to_leap() const
{
    const auto waits_long = [](const auto& numbered) {
        const item_record& job = *numbered.second;
        return job.wait && job.wait->step != nullptr && job.wait->step->length >= week &&
               job.delay.length > 1min;
    };

    if (!plan_.is_winding_down) {
        return plan_.has_weeks && world_.now() % 9s == 0s;
    }
    return world_.now() % 8s == 0s && std::ranges::any_of(stage_.book.live_jobs(), waits_long);
}

void cluster::step_clock(std::optional<instant> length)
{
    next_step_ = !plan_.is_winding_down && world_.one_in(4) ? world_.now() + world_.up_to(1s)
                                                            : instant::max();
    if (world_.is_clock_set()) {
        if (world_.now() <= world_.stepped_at() + 1s) {
            world_.reach("the clock steps twice within a second");
        }
        constexpr instant year = std::chrono::days{365};
        world_.step_wall_clock(length ? *length
                                      : world_.one_of<instant>({2s, 20s, 1h, -2s, -20s, -year}));
    } else {
        world_.set_wall_clock();
    }
    wall_steps_ += 1;
    disturbed_at_ = world_.now();
}

/// Deploys another rate to all processes at once, so none of them may be impaired.
void cluster::change_rate()
{
    const auto is_healthy = [](const process* host) { return host->state() == condition::healthy; };
    if (std::ranges::all_of(living(), is_healthy)) {
        plan_.rate = choose_rate(world_);
        world_.note("", "the rate becomes " + std::to_string(plan_.rate.permits));
        service_.upgrade();
    }
}

/// Another program holds the write lock of the file, or the server is away.
void cluster::block_everyone(instant length)
{
    if (plan_.is_locked) {
        return;
    }
    plan_.is_locked = storage_.lock();
    for (process* const host : living()) {
        // A holder gets no second grace period until it has renewed its lease.
        if (world_.now() <= world_.stepped_at() + time_to_recover) {
            host->excuse();
        }
        if (plan_.is_locked && length <= slow_write) { // no call fails, so no worker pauses
            host->backs_off_until = std::max(host->backs_off_until, world_.now() + length + tick);
        } else {
            expect_backoff(*host, length);
        }
        if (!plan_.is_locked && host->state() == condition::healthy) {
            cut_off(*host, length);
        }
    }
    if (plan_.is_locked) {
        world_.note("", "another program locks the file for " + in_seconds(length));
        locked_at_ = world_.now();
        unlocks_at_ = world_.now() + length;
        after(length, [] {});
    }
}

void cluster::crash(process& victim)
{
    if (victim.state() == condition::healthy) {
        kill(victim, 0s);
    }
}

void cluster::kill(process& victim, instant /*length*/)
{
    world_.note("", victim.name + " is killed");
    victim.set_condition(condition::killed);
    victim.settle();
}

void cluster::freeze(process& victim, instant length)
{
    world_.note("", victim.name + " freezes");
    victim.set_condition(condition::frozen);
    after(length, [this, &victim] {
        world_.note("", victim.name + " wakes up");
        victim.set_condition(condition::healthy);
    });
}

void cluster::cut_off(process& victim, instant length)
{
    world_.note("", victim.name + " loses the database");
    victim.set_condition(condition::cut_off);
    storage_.cut_off(victim.name);
    after(length, [this, &victim, since = world_.now()] {
        world_.note("", victim.name + " has the database again");
        storage_.restore(victim.name);
        victim.set_condition(condition::healthy);
        expect_backoff(victim, world_.now() - since);
    });
}

/// The process closes its database while its workers run, and exits only later.
void cluster::close(process& victim, instant length)
{
    world_.note("", victim.name + " closes its database");
    victim.spawn(victim.db().close());
    victim.set_condition(condition::closing);
    after(length, [this, &victim] { kill(victim, 0s); });
}

std::vector<worker*> cluster::workers_of(const process& host)
{
    std::vector<worker*> workers;
    for (worker& runner : service_.workers()) {
        if (runner.host == &host && !runner.stopper.stop_requested()) {
            workers.push_back(&runner);
        }
    }
    return workers;
}

void cluster::redeploy(process& victim, instant /*length*/)
{
    const std::vector<worker*> old_workers = workers_of(victim);
    service_.restart(*old_workers[world_.below(old_workers.size())]);
}

/// After failures of the database, a worker pauses for up to as long again as they have lasted.
/// If it was still pausing after earlier ones, the pauses go on growing.
void cluster::expect_backoff(process& host, instant length) const
{
    constexpr instant longest_pause = 30s;
    const instant pause = host.backs_off_until >= world_.now() ? longest_pause : length;
    host.backs_off_until = std::max(host.backs_off_until, world_.now() + length + pause + 1s);
}

/// A stop does not wait for a lock beyond its hard deadline, so the worker's leases may lapse.
void cluster::excuse_stopped_workers()
{
    constexpr instant latest_hard_deadline = 7s;
    for (const worker& runner : service_.workers()) {
        if (runner.stopped_at + latest_hard_deadline >= locked_at_) {
            runner.host->excuse();
        }
    }
}

void cluster::after(instant length, std::function<void()> recovery)
{
    recoveries_.emplace(world_.now() + length, std::move(recovery));
}

/// Ends the faults whose time is over, and replaces dead processes.
void cluster::recover()
{
    if (plan_.is_locked && world_.now() >= unlocks_at_) {
        world_.note("", "the file is free again");
        storage_.unlock();
        excuse_stopped_workers();
        plan_.is_locked = false;
        disturbed_at_ = world_.now();
        world_.ring_short_alarms();
        settle();
    }
    if (plan_.is_locked || world_.now() <= disturbed_at_ + time_to_recover) {
        return;
    }
    while (!recoveries_.empty() && recoveries_.begin()->first <= world_.now()) {
        recoveries_.extract(recoveries_.begin()).mapped()();
    }
    if (living().size() < plan_.processes && (processes_.size() < 2 || world_.one_in(20))) {
        start_process();
    }
}

void cluster::start_process()
{
    const std::string name = 'p' + std::to_string(processes_.size() + 1);
    start_programs_(processes_.emplace_back(world_, storage_, name, make_observer_));
}

// Lasting conditions.

void cluster::impose_conditions()
{
    if (plan_.has_slow_card && world_.now() % plan_.lock_period == 0s) {
        block_everyone(slow_write);
    }
    if (plan_.has_outages && world_.now() >= next_switch_of_uplink_) {
        plan_.is_offline = !plan_.is_offline;
        world_.note("",
                    plan_.is_offline ? "the destination goes offline" : "the destination is back");
        next_switch_of_uplink_ =
            world_.now() + (plan_.is_offline ? world_.up_to(5s) : 8s + world_.up_to(10s));
    }
    // The ledger would never hear what has become of an open request.
    if (plan_.has_reboots && world_.now() >= next_reboot_ && !plan_.is_locked &&
        !client().has_coroutines()) {
        reboot();
    }
    if ((plan_.has_slow_card || plan_.has_forwarding) && !plan_.is_winding_down) {
        aim_kill();
    }
}

/// The operator's program starts again too, so nothing in memory knows the true time.
void cluster::reboot()
{
    for (process* const host : living()) {
        kill(*host, 0s);
    }
    kill(client(), 0s);
    world_.pass_night();
    ++wall_steps_;
    clients_.emplace_back(world_, storage_, "client" + std::to_string(clients_.size()),
                          make_observer_);
    while (living().size() < plan_.processes) {
        start_process();
    }
    next_step_ = world_.now() + world_.one_of<instant>({tick, 1s, 1s, 4s, 2 * uptime});
    next_reboot_ = world_.now() + uptime;
}

/// Leaves leases behind, which must lapse beside a slow card, and crash suspects in two queues.
void cluster::aim_kill()
{
    for (const worker& runner : service_.workers()) {
        if (world_.now() >= next_aimed_kill_ && runner.running != 0 &&
            runner.host->state() == condition::healthy) {
            kill(*runner.host, 0s);
            next_aimed_kill_ = world_.now() + 24s;
            if (plan_.has_slow_card) {
                world_.reach("a holder dies beside a slow card");
            }
        }
    }
}

} // namespace skein::simulation
