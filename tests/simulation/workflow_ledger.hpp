#pragma once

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

struct signal_record {
    std::string name;
    std::vector<scripted_step*> waits = {};
    bool may_be_sent = false;              ///< a sender has begun
    std::optional<std::string> value = {}; ///< a sender has learned that it was the first
};

/// One step or wait of a workflow, and what has become of it.
struct scripted_step {
    step_kind kind = step_kind::function;
    std::string name;                   ///< as the library knows it; it may repeat
    std::optional<instant> length = {}; ///< of a function or a sleep, or the limit of a wait
    bool takes_transaction = false;
    signal_record* signal = nullptr; ///< what it waits for, or sends in its transaction
    std::vector<job_order> children = {};

    std::string label = {};                ///< unique in the run; it marks values and effects
    std::optional<std::string> value = {}; ///< what it has first returned
    std::size_t returned_at = 0;           ///< a position in the history

    // A sleep or a wait for a signal begins between its first call and its first suspension.
    std::optional<countdown> since_call = {};
    std::optional<countdown> since_suspension = {};
    bool was_clock_set = false;
    bool is_signalled = false; ///< surely in time
    item_record* suspended_job = nullptr;
};

/// What the handler of one payload does.
using script = std::vector<scripted_step>;

/// The part of the ledger that follows steps, waits, signals and dependencies.
class workflow_ledger {
public:
    explicit workflow_ledger(world& surroundings) : world_(surroundings) {}

    /// Returns its number, from 1.
    [[nodiscard]] std::size_t add(script steps);
    [[nodiscard]] script& script_of(std::size_t number) { return scripts_.at(number - 1); }
    [[nodiscard]] signal_record& add_signal();

    // What handlers and senders do.

    /// Called for each job that begins. The note of a job names the step that has enqueued it.
    void on_begun(std::int64_t id, const std::string& note);
    void on_wait_called(scripted_step& step);
    /// Returns the wait for a call that began at that time, and has thrown `suspension`.
    [[nodiscard]] wait_record on_suspension(const item_record& job, scripted_step& step,
                                            instant called_at);
    /// `value` is empty for a sleep, and for a wait whose limit has passed.
    void on_returned(const item_record& job, scripted_step& step, const std::string& value);
    void check_ends(const item_record& job, const wait_record& wait, std::vector<job_end> ends);
    /// Called after the commit of a signal that was stored.
    void on_sent(signal_record& signal, const std::string& value);

    // What happens to jobs.

    void on_enqueued(item_record& job);
    void on_released(item_record& job);
    /// It is claimed, or done in SQL.
    void on_taken(item_record& job);
    void on_dependency_failed(const item_record& job);
    void on_redriven(item_record& job);
    void on_new_script(item_record& job, std::size_t number);

    /// Checks a condition at the end of the tick, since a process may be told of an effect before
    /// its cause. `fault` says what is wrong with the job if the condition is false.
    void expect(const item_record& job, std::string fault, std::function<bool()> condition);
    void check_tick();

    // Questions.

    [[nodiscard]] static bool may_be_signalled(const item_record& job);
    [[nodiscard]] static bool may_await_jobs(const item_record& job);
    [[nodiscard]] static bool must_await_jobs(const item_record& job);
    /// For the reasons `sleeping`, `awaits_signal` and `awaits_jobs`.
    [[nodiscard]] bool is_true(const item_record& job, const job_reason& reason) const;

    std::deque<signal_record> signals;

private:
    struct expectation {
        std::int64_t id;
        std::string fault;
        std::function<bool()> condition;
    };

    [[nodiscard]] bool may_be_over(const scripted_step& wait) const;
    void fail(std::int64_t id, const std::string& fault);

    world& world_;
    std::deque<script> scripts_;
    std::map<std::string, std::int64_t> effects_; ///< the ids of jobs, by their notes
    std::vector<expectation> expectations_;
};

} // namespace skein::simulation
