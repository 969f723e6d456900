#pragma once

#include "simulation/limits.hpp"
#include "simulation/process.hpp"
#include "simulation/records.hpp"
#include "simulation/turns.hpp"
#include "simulation/workflow_ledger.hpp"
#include "simulation/world.hpp"

#include <skein/job.hpp>
#include <skein/observer.hpp>

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::simulation {

/// Follows what handlers do and what observers are told, and checks the safety invariants.
class ledger {
public:
    using running_call = std::list<call>::iterator;

    explicit ledger(world& surroundings)
        : rules(surroundings), flows(surroundings), world_(surroundings)
    {
    }

    [[nodiscard]] std::shared_ptr<observer> make_observer(process& host);

    // What producers, operators and other programs have done. They tell it right after their
    // commit.

    /// Adds a job. The observer has already added one that skein enqueued, with a default order.
    void on_enqueued(std::int64_t id, const job_order& order);
    /// A request has created no job, because this one holds its unique key.
    void on_duplicate(std::int64_t id, enqueue_outcome outcome);
    /// Another request has moved the due time of a unique job.
    void on_debounced(std::int64_t id, const job_order& order);
    void on_changed(std::int64_t id, std::int64_t priority, std::optional<instant> delay);
    void on_done_in_sql(std::int64_t id);

    // What handlers do.

    [[nodiscard]] running_call begin(call started);
    void end(running_call ended, ending how);
    /// Called just before a handler ends with a snooze.
    void on_snooze(const call& running, instant length);
    void on_extension(const call& running, instant length);
    /// Checks the attempt that a job's handler sees.
    void check_attempt(const skein::job& held, const process& host);
    /// Called when the handler of a message begins its last attempt.
    void on_last_attempt(const std::string& message);
    /// Checks that a message comes in the order of its group.
    void check_order(const std::string& group, std::int64_t seq);
    /// Checks that a relay skips no event.
    void on_relayed(std::int64_t offset);

    /// Checks what must not overlap, and the order of claims. Called at the end of each tick.
    void check_tick();

    [[nodiscard]] bool is_running(const std::string& item) const;
    [[nodiscard]] item_record& job(std::int64_t id) { return items_[name_of_job(id)]; }
    [[nodiscard]] const std::map<std::string, item_record>& items() const { return items_; }
    [[nodiscard]] const limits::job_map& live_jobs() const { return live_jobs_; }

    /// Gets the events of the bounded queue, which the ledger does not follow.
    std::function<void(const process&, const job_event&)> on_bounded_job;
    std::function<void(const job_event&)> on_flood_job; ///< likewise
    /// Gets the events of the plain claim loops, each with the name of its job or message.
    std::function<void(const process&, const std::string&, const std::string&)> on_loop_event;

    limits rules;
    workflow_ledger flows;
    std::vector<std::int64_t> job_ids;
    std::size_t published_messages = 0; ///< a redriven one counts again
    std::size_t redriven_messages = 0;
    std::size_t scheduled_jobs = 0;
    std::int64_t published_offset = 0;
    std::int64_t relayed_offset = 0;

private:
    class process_observer;

    void on_job(process& host, const job_event& event);
    void on_job_claimed(item_record& job, const job_event::claimed& claim);
    void on_job_retried(item_record& job, duration delay);
    void on_job_released(item_record& job, duration delay);
    void anticipate_release(process& host, item_record& job);
    void on_job_redriven(item_record& job);
    void follow(const item_record& job);
    void on_message(process& host, const message_event& event);
    void on_event(process& host, const std::string& item, const std::string& what);
    [[nodiscard]] bool is_true(const std::string& what, item_record& item, const process& host);
    [[nodiscard]] bool had_reason_to_cancel(const call& ended);
    [[nodiscard]] bool is_beyond_control(const call& running);
    void check_probe(const call& started);
    void follow_outage(const call& ended, ending how);
    void check_places();
    void check_suspects();

    world& world_;
    turns turns_{world_, rules};
    std::map<std::string, item_record> items_;
    limits::job_map live_jobs_;
    std::map<std::string, const item_record*> suspects_; ///< those that may still be held
    std::list<call> calls_;
    std::map<std::string, std::int64_t> last_seq_; ///< by group
};

} // namespace skein::simulation
