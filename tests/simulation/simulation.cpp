#include "simulation/simulation.hpp"

#include "simulation/capacities.hpp"
#include "simulation/claim_loops.hpp"
#include "simulation/cluster.hpp"
#include "simulation/floods.hpp"
#include "simulation/ledger.hpp"
#include "simulation/liveness.hpp"
#include "simulation/requests.hpp"
#include "simulation/service.hpp"
#include "support/test_storage.hpp"

#include <algorithm>
#include <memory>
#include <thread>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr instant time_to_finish = 15min;

class simulation_run {
public:
    explicit simulation_run(unsigned seed) : world_(seed), plan_(world_, seed) {}

    report run()
    {
        client().spawn(set_up(stage_, client().db()));
        cluster_.settle();
        if (plan_.has_bounded_queue()) {
            client().spawn(bounded_.replace_settings(client().db()));
            cluster_.settle();
        }
        if (floods_) {
            client().spawn(floods_->fill_ring(client().db()));
            cluster_.settle();
        }
        const instant time_with_faults = plan_.has_workflows ? 38s : 60s; // workflows cost more
        while (world_.now() < time_with_faults && !world_.failure()) {
            pass_tick();
        }
        plan_.is_winding_down = true;
        while (!world_.failure() &&
               (cluster_.has_faults() || is_requesting_ || world_.is_disk_full())) {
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
        cluster_.cause_faults();
        for (process* const victim : loops_.take_poisoned()) {
            cluster_.crash(*victim);
        }
        if (floods_) {
            floods_->act(client(), can_anyone_work());
        }
        if (!plan_.is_winding_down && world_.one_in(plan_.ticks_per_request)) {
            request();
        }
        if (!plan_.is_winding_down && plan_.has_bounded_queue()) {
            use_bounded_queue();
        }
        loops_.note_faults(plan_.is_locked);
        for (process* const host : cluster_.living()) {
            host->wake_sleepers();
            if (plan_.has_claim_loops && host->state() == condition::healthy) {
                loops_.act(*host);
            }
            host->blind_until = cluster_.is_blind(*host) ? world_.now() : host->blind_until;
        }
        cluster_.settle();
        book_.check_tick();
        loops_.note_faults(plan_.is_locked);
        loops_.check_tick();
        liveness_.watch_slots();
        if (world_.now() % 1s == 0s) {
            client().spawn(liveness_.inspect(client().db()));
            client().spawn(bounded_.inspect(client().db()));
            client().settle();
        }
        check_liveness();
    }

    void start_programs(process& host)
    {
        service_.start(host);
        if (plan_.has_bounded_queue()) {
            bounded_.start_worker(host);
        }
        if (floods_) {
            floods_->start_worker(host);
        }
    }

    [[nodiscard]] bool can_anyone_work()
    {
        return !plan_.is_locked &&
               std::ranges::count(cluster_.living(), condition::healthy, &process::state) != 0;
    }

    // Requests.

    void request()
    {
        if (plan_.is_locked || world_.is_disk_full() || !world_.one_in(10)) {
            if (!std::exchange(is_requesting_, true)) {
                client().spawn(await_request());
            }
        } else if (world_.one_in(2)) {
            const std::int64_t added =
                storage_->enqueue_in_sql(plain_queue, R"({"places": [], "note": ""})", wall_now());
            world_.note(name_of_job(added), "is enqueued in SQL");
            // The shared table of a file has a default of its own.
            book_.on_enqueued(added,
                              scenario::is_on_file() ? job_order{.max_attempts = 3} : job_order());
        } else if (const std::int64_t id = storage_->work_in_sql(plain_queue, wall_now())) {
            world_.note(name_of_job(id), "is done in SQL");
            book_.on_done_in_sql(id);
        }
    }

    void use_bounded_queue()
    {
        const std::vector<process*> hosts = cluster_.living();
        if (!plan_.is_locked && world_.one_in(200)) {
            client().spawn(bounded_.replace_settings(client().db()));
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
        auto work = make_request(stage_, client().db());
        co_await std::move(work);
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
            cluster_.settle();
            liveness_.watch_slots();
            late = liveness_.find_late_job();
        }
        if (late != nullptr) {
            client().spawn(report_late_job(late->id));
            client().settle();
        }
    }

    asio::awaitable<void> report_late_job(std::int64_t id)
    {
        const std::string name = name_of_job(id);
        const job_explanation explanation = co_await client().db().explain_job(id);
        for (const job_reason& reason : explanation.reasons) {
            world_.note(name, reason.what);
        }
        world_.fail(name + " waits beside a free slot", {name});
    }

    void finish_all_work()
    {
        world_.note("", "the faults stop, but the conditions last");
        service_.upgrade();
        client().spawn(wind_down(stage_, client().db()));
        cluster_.settle();
        const instant deadline = world_.now() + time_to_finish;
        while (
            (liveness_.has_work() || bounded_.has_work() || loops_.has_work() || plan_.is_locked) &&
            !world_.failure()) {
            pass_tick();
            if (world_.now() % 1s == 0s) {
                client().spawn(liveness_.look_for_work(client().db()));
                client().settle();
            }
            if (world_.now() > deadline) {
                world_.fail("the work does not end", unfinished_items());
            }
        }
        if (world_.failure()) {
            return;
        }
        client().spawn(liveness_.check_nothing_is_lost(client().db()));
        client().spawn(bounded_.check_drops(client().db()));
        client().settle();
        const auto occurrences =
            (deadline - time_to_finish) / schedule_interval + cluster_.wall_steps() + 1;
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

    [[nodiscard]] process& client() { return cluster_.client(); }
    [[nodiscard]] clock::wall_time wall_now() const { return world_.clock()->wall_now(); }

    world world_;
    scenario plan_;
    const std::unique_ptr<storage> storage_ = support::tested_engine() == engine_kind::postgres
                                                  ? make_server_storage()
                                                  : make_file_storage();
    ledger book_{world_};
    const stage stage_{world_, *storage_, book_, plan_, bounded_};
    service service_{stage_};
    capacities bounded_{stage_};
    claim_loops loops_{stage_};
    liveness liveness_{stage_, service_.workers()};
    const std::unique_ptr<floods> floods_ =
        plan_.has_small_disk ? std::make_unique<floods>(stage_) : nullptr;
    bool is_requesting_ = false;

    // The processes come last, since their handlers refer to everything above.
    cluster cluster_{stage_, plan_, service_, [this](process& host) { start_programs(host); }};
};

} // namespace

report simulate(unsigned seed)
{
    return simulation_run(seed).run();
}

} // namespace skein::simulation
