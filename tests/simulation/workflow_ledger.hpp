#pragma once

#include "simulation/plain_run.hpp"
#include "simulation/records.hpp"
#include "simulation/world.hpp"

#include <skein/inspection/job_explanation.hpp>
#include <skein/job_info.hpp>
#include <skein/results.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace skein::simulation {

/// The part of the ledger that follows waits, signals and dependencies. It checks that their
/// answers are true and come in time. What a handler does with them is compared with the plain
/// coroutine.
class workflow_ledger {
public:
    explicit workflow_ledger(world& surroundings) : world_(surroundings) {}

    /// Returns its number, from 1.
    [[nodiscard]] std::size_t add(script steps);
    [[nodiscard]] durable_run& run_of(std::size_t number) { return runs_.at(number - 1); }
    [[nodiscard]] signal_record& add_signal();

    // What handlers and senders do.

    /// Called for each job that begins. The note of a job names the step that has enqueued it.
    void on_begun(std::int64_t id, const std::string& note);
    /// A wait that begins while the run winds down is shortened.
    void on_wait_called(scripted_step& step, bool is_winding_down);
    /// Completes the wait of a call that began at that time, and has thrown `suspension`.
    void on_suspension(const item_record& job, wait_record& wait, instant called_at);
    /// Only the first answer of a step counts.
    void on_answered(durable_run& run, scripted_step& step, const step_answer& answer);
    /// Forgets the answer of a wait for jobs, if one of them had failed and no step rests on that.
    static void allow_other_ends(durable_run& run, scripted_step& step);
    void check_ends(const item_record& job, const wait_record& wait,
                    const std::vector<job_end>& ends);
    /// Compares the run with the plain coroutine at the end of the tick.
    void compare_soon(durable_run& run);
    /// Called after the commit of a signal that was stored.
    void on_sent(signal_record& signal, const std::string& value);

    // What happens to jobs.

    void on_enqueued(item_record& job);
    void on_released(item_record& job);
    /// It is claimed, or done in SQL.
    void on_taken(item_record& job);
    void on_dependency_failed(const item_record& job);
    void on_redriven(item_record& job);
    static void on_started_over(item_record& job, std::size_t script_number);
    void on_wait_ended(item_record& job);

    /// Checks a condition at the end of the tick, since a process may be told of an effect before
    /// its cause. `fault` says what is wrong with the job if the condition is false.
    void expect(const item_record& job, std::string fault, std::function<bool()> condition);
    void check_tick();

    // Questions.

    /// Whether a signal or the end of other jobs may have made it due before its time limit.
    [[nodiscard]] static bool may_be_woken(const item_record& job);
    [[nodiscard]] bool may_await_jobs(const item_record& job) const;
    [[nodiscard]] bool must_await_jobs(const item_record& job) const;
    /// For the reasons `sleeping`, `awaits_signal` and `awaits_jobs`.
    [[nodiscard]] bool is_true(const item_record& job, const job_reason& reason) const;

    std::deque<signal_record> signals;

private:
    struct expectation {
        std::int64_t id;
        std::string fault;
        std::function<bool()> condition;
    };

    void label(script& steps, const std::string& prefix);
    static void wake_if_answered(item_record& job);
    [[nodiscard]] bool must_last(const wait_record& wait) const;
    [[nodiscard]] bool may_be_over(const scripted_step& wait) const;
    [[nodiscard]] bool is_surely_ended(const scripted_step& wait) const;
    void fail(std::int64_t id, const std::string& fault);

    world& world_;
    std::deque<durable_run> runs_;
    std::vector<durable_run*> changed_runs_;
    std::map<std::int64_t, item_record*> suspended_jobs_;
    std::map<std::string, std::int64_t> effects_; ///< the ids of jobs, by their notes
    std::vector<expectation> expectations_;
};

} // namespace skein::simulation
