#include "simulation/simulation.hpp"

#include "simulation/capacities.hpp"
#include "simulation/claim_loops.hpp"
#include "simulation/ledger.hpp"
#include "simulation/liveness.hpp"
#include "simulation/requests.hpp"
#include "simulation/service.hpp"
#include "support/test_storage.hpp"

#include <algorithm>
#include <functional>
#include <list>
#include <map>
#include <thread>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr instant time_to_finish = 15min;
constexpr instant longest_fault = 15s;

/// How long holders need to extend their leases after a step of the clock or a locked file. Only
/// processes that have seen the cause wait for them, so no other one begins to claim meanwhile.
constexpr instant time_to_recover = 1s + 2 * tick;

class simulation_run {
public:
    explicit simulation_run(unsigned seed) : world_(seed), plan_(world_, seed) {}

    report run()
    {
        client_.spawn(set_up(stage_, client_.db()));
        settle();
        if (plan_.has_bounded_queue()) {
            client_.spawn(bounded_.replace_settings(client_.db()));
            settle();
        }
        const instant time_with_faults = plan_.has_workflows ? 38s : 60s; // workflows cost more
        while (world_.now() < time_with_faults && !world_.failure()) {
            pass_tick();
        }
        plan_.is_winding_down = true;
        while (!world_.failure() && (!recoveries_.empty() || is_requesting_)) {
            pass_tick();
        }
        if (!world_.failure()) {
            finish_all_work();
        }
        return {world_.failure(), world_.history(), world_.reached_cases()};
    }

private:
    void pass_tick()
    {
        world_.advance();
        recover();
        if (!world_.is_clock_set() && world_.one_in(600)) {
            step_clock();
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
        if (!plan_.is_winding_down && world_.one_in(plan_.ticks_per_request)) {
            request();
        }
        if (!plan_.is_winding_down && plan_.has_bounded_queue()) {
            use_bounded_queue();
        }
        loops_.note_faults(plan_.is_locked);
        for (process* const host : living()) {
            host->wake_sleepers();
            if (plan_.has_claim_loops && host->state() == condition::healthy) {
                loops_.act(*host);
            }
            host->blind_until = is_blind(*host) ? world_.now() : host->blind_until;
        }
        settle();
        book_.check_tick();
        loops_.note_faults(plan_.is_locked);
        loops_.check_tick();
        liveness_.watch_slots();
        if (world_.now() % 1s == 0s) {
            client_.spawn(liveness_.inspect(client_.db()));
            client_.spawn(bounded_.inspect(client_.db()));
            client_.settle();
        }
        check_liveness();
    }

    /// Runs the processes in a random order, until none has anything to do.
    void settle()
    {
        client_.settle();
        for (bool has_run = true; has_run;) {
            has_run = false;
            for (std::vector<process*> rest = living(); !rest.empty();) {
                const auto next = rest.begin() + static_cast<int>(world_.below(rest.size()));
                has_run = (*next)->settle() || has_run;
                rest.erase(next);
            }
        }
    }

    std::vector<process*> living()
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
    [[nodiscard]] bool is_blind(const process& host) const
    {
        return host.state() == condition::frozen ||
               (plan_.is_locked && host.blind_until + time_to_recover >= world_.now());
    }

    // Requests and faults.

    void request()
    {
        if (plan_.is_locked || !world_.one_in(10)) {
            if (!std::exchange(is_requesting_, true)) {
                client_.spawn(await_request());
            }
        } else if (world_.one_in(2)) {
            const std::int64_t added =
                storage_->enqueue_in_sql(plain_queue, R"({"places": [], "note": ""})", wall_now());
            world_.note(name_of_job(added), "is enqueued in SQL");
            book_.on_enqueued(added, {});
        } else if (const std::int64_t id = storage_->work_in_sql(plain_queue, wall_now())) {
            world_.note(name_of_job(id), "is done in SQL");
            book_.on_done_in_sql(id);
        }
    }

    void use_bounded_queue()
    {
        const std::vector<process*> hosts = living();
        if (!plan_.is_locked && world_.one_in(200)) {
            client_.spawn(bounded_.replace_settings(client_.db()));
        } else if (!hosts.empty() && world_.one_in(20)) {
            process& host = *hosts[world_.below(hosts.size())];
            if (host.state() == condition::healthy) {
                bounded_.produce(host);
            }
        }
    }

    asio::awaitable<void> await_request()
    {
        const std::shared_ptr<void> at_end(nullptr, [this](void*) { is_requesting_ = false; });
        auto work = make_request(stage_, client_.db());
        co_await std::move(work);
    }

    void cause_fault()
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
            const auto fault = world_.one_of({&simulation_run::kill, &simulation_run::freeze,
                                              &simulation_run::cut_off, &simulation_run::cut_off,
                                              &simulation_run::close, &simulation_run::redeploy});
            (this->*fault)(*victim, length);
        }
    }

    /// Few random faults strike during a step. The outage comes last, and outlasts `busy_timeout`.
    void aim_fault()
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
    [[nodiscard]] bool is_time_to_leap() const
    {
        const auto waits_long = [](const auto& numbered) {
            const item_record& job = *numbered.second;
            return job.wait && job.wait->step != nullptr && job.wait->step->length >= week &&
                   job.delay.length > 1min;
        };
        if (world_.now() <= world_.stepped_at() + time_to_recover) {
            return false;
        }
        if (!plan_.is_winding_down) {
            return plan_.has_weeks && world_.now() % 9s == 0s;
        }
        return world_.now() % 8s == 0s && std::ranges::any_of(book_.live_jobs(), waits_long);
    }

    void step_clock(std::optional<instant> length = {})
    {
        if (world_.is_clock_set()) {
            constexpr instant year = std::chrono::days{365};
            world_.step_wall_clock(
                length ? *length : world_.one_of<instant>({2s, 20s, 1h, -2s, -20s, -year}));
        } else {
            world_.set_wall_clock();
        }
        wall_steps_ += 1;
        disturbed_at_ = world_.now();
    }

    /// Deploys another rate to all processes at once, so none of them may be impaired.
    void change_rate()
    {
        const auto is_healthy = [](const process* host) {
            return host->state() == condition::healthy;
        };
        if (std::ranges::all_of(living(), is_healthy)) {
            plan_.rate = choose_rate(world_);
            world_.note("", "the rate becomes " + std::to_string(plan_.rate.permits));
            service_.upgrade();
        }
    }

    /// Another program holds the write lock of the file, or the server is away.
    void block_everyone(instant length)
    {
        if (plan_.is_locked) {
            return;
        }
        plan_.is_locked = storage_->lock();
        for (process* const host : living()) {
            expect_backoff(*host, length);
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

    void kill(process& victim, instant /*length*/)
    {
        world_.note("", victim.name + " is killed");
        victim.set_condition(condition::killed);
        victim.settle();
    }

    void freeze(process& victim, instant length)
    {
        world_.note("", victim.name + " freezes");
        victim.set_condition(condition::frozen);
        after(length, [this, &victim] {
            world_.note("", victim.name + " wakes up");
            victim.set_condition(condition::healthy);
        });
    }

    void cut_off(process& victim, instant length)
    {
        world_.note("", victim.name + " loses the database");
        victim.set_condition(condition::cut_off);
        storage_->cut_off(victim.name);
        after(length, [this, &victim, since = world_.now()] {
            world_.note("", victim.name + " has the database again");
            storage_->restore(victim.name);
            victim.set_condition(condition::healthy);
            expect_backoff(victim, world_.now() - since);
        });
    }

    /// The process closes its database while its workers run, and exits only later.
    void close(process& victim, instant length)
    {
        world_.note("", victim.name + " closes its database");
        victim.spawn(victim.db().close());
        victim.set_condition(condition::closing);
        after(length, [this, &victim] { kill(victim, 0s); });
    }

    std::vector<worker*> workers_of(const process& host)
    {
        std::vector<worker*> workers;
        for (worker& runner : service_.workers()) {
            if (runner.host == &host && !runner.stopper.stop_requested()) {
                workers.push_back(&runner);
            }
        }
        return workers;
    }

    void redeploy(process& victim, instant /*length*/)
    {
        const std::vector<worker*> old_workers = workers_of(victim);
        service_.restart(*old_workers[world_.below(old_workers.size())]);
    }

    /// After failures of the database, a worker pauses for up to as long again as they have lasted.
    /// If it was still pausing after earlier ones, the pauses go on growing.
    void expect_backoff(process& host, instant length) const
    {
        constexpr instant longest_pause = 30s;
        const instant pause = host.backs_off_until >= world_.now() ? longest_pause : length;
        host.backs_off_until = std::max(host.backs_off_until, world_.now() + length + pause + 1s);
    }

    /// A stop does not wait for a lock beyond its hard deadline, so the worker's leases may lapse.
    void excuse_stopped_workers()
    {
        constexpr instant latest_hard_deadline = 7s;
        for (const worker& runner : service_.workers()) {
            if (runner.stopped_at + latest_hard_deadline >= locked_at_) {
                runner.host->excuse();
            }
        }
    }

    void after(instant length, std::function<void()> recovery)
    {
        recoveries_.emplace(world_.now() + length, std::move(recovery));
    }

    /// Ends the faults whose time is over, and replaces dead processes.
    void recover()
    {
        if (plan_.is_locked && world_.now() >= unlocks_at_) {
            world_.note("", "the file is free again");
            storage_->unlock();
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
            const std::string name = 'p' + std::to_string(processes_.size() + 1);
            service_.start(processes_.emplace_back(world_, *storage_, name, make_observer_));
            if (plan_.has_bounded_queue()) {
                bounded_.start_worker(processes_.back());
            }
        }
    }

    // Liveness.

    void check_liveness()
    {
        // A server's notifications, and the connection for them, come in real time. The limit only
        // turns a hang into a failure, since simulated time stands still meanwhile.
        const bool is_server = support::tested_engine() == engine_kind::postgres;
        const auto real_deadline = std::chrono::steady_clock::now() + (is_server ? 30s : 0s);
        const item_record* late = liveness_.find_late_job();
        while (late != nullptr && std::chrono::steady_clock::now() < real_deadline) {
            std::this_thread::sleep_for(1ms);
            settle();
            liveness_.watch_slots();
            late = liveness_.find_late_job();
        }
        if (late != nullptr) {
            client_.spawn(report_late_job(late->id));
            client_.settle();
        }
    }

    asio::awaitable<void> report_late_job(std::int64_t id)
    {
        const std::string name = name_of_job(id);
        const job_explanation explanation = co_await client_.db().explain_job(id);
        for (const job_reason& reason : explanation.reasons) {
            world_.note(name, reason.what);
        }
        world_.fail(name + " waits beside a free slot", {name});
    }

    void finish_all_work()
    {
        world_.note("", "the faults stop");
        service_.upgrade();
        client_.spawn(wind_down(stage_, client_.db()));
        const instant deadline = world_.now() + time_to_finish;
        while ((liveness_.has_work() || bounded_.has_work() || loops_.has_work()) &&
               !world_.failure()) {
            pass_tick();
            if (world_.now() % 1s == 0s) {
                client_.spawn(liveness_.look_for_work(client_.db()));
                client_.settle();
            }
            if (world_.now() > deadline) {
                world_.fail("the work does not end", unfinished_items());
            }
        }
        client_.spawn(liveness_.check_nothing_is_lost(client_.db()));
        client_.spawn(bounded_.check_drops(client_.db()));
        client_.settle();
        const auto occurrences = (deadline - time_to_finish) / schedule_interval + wall_steps_ + 1;
        if (std::cmp_greater(book_.scheduled_jobs, occurrences)) {
            world_.fail("an occurrence of the schedule has got two jobs", {});
        }
    }

    [[nodiscard]] std::vector<std::string> unfinished_items() const
    {
        std::vector<std::string> names;
        for (const auto& [name, item] : book_.items()) {
            if (!item.has_ended()) {
                names.push_back(name);
            }
        }
        return names;
    }

    [[nodiscard]] clock::wall_time wall_now() const { return world_.clock()->wall_now(); }

    world world_;
    scenario plan_;
    const std::unique_ptr<storage> storage_ = support::tested_engine() == engine_kind::postgres
                                                  ? make_server_storage()
                                                  : make_file_storage();
    ledger book_{world_};
    const stage stage_{world_, *storage_, book_, plan_};
    service service_{stage_};
    capacities bounded_{stage_};
    claim_loops loops_{stage_};
    liveness liveness_{stage_, service_.workers()};
    std::multimap<instant, std::function<void()>> recoveries_;
    bool is_requesting_ = false;
    instant locked_at_{};
    instant unlocks_at_{};
    instant next_aimed_fault_ = 5s;
    instant disturbed_at_ = long_ago;
    int wall_steps_ = 0;

    // The processes come last, since their handlers refer to everything above.
    const process::observer_factory make_observer_ = [this](process& host) {
        return book_.make_observer(host);
    };
    process client_{world_, *storage_, "client", make_observer_}; ///< it is never impaired
    std::list<process> processes_;
};

} // namespace

report simulate(unsigned seed)
{
    return simulation_run(seed).run();
}

} // namespace skein::simulation
