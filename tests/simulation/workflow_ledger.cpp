#include "simulation/workflow_ledger.hpp"

#include "support/test_storage.hpp"

#include <algorithm>
#include <utility>

namespace skein::simulation {

namespace {

const std::string label_prefix = "step ";

/// Whether each job has been at its end at some time since the wait began.
bool have_ended(const wait_record& wait)
{
    return std::ranges::all_of(wait.jobs, [&](const item_record* other) {
        return other->has_ended() || other->redriven_at > wait.since;
    });
}

/// Whether the job must not run yet, or never, because of its `after`.
bool lacks_success(const job_order& order)
{
    return !order.even_if_failed &&
           !std::ranges::all_of(order.after, &item_record::is_acknowledged);
}

bool has_outcome(const item_record& job, job_outcome outcome, std::size_t since)
{
    return (outcome == job_outcome::finished && job.is_acknowledged) ||
           (outcome == job_outcome::cancelled && job.is_cancelled) ||
           (outcome == job_outcome::dead && (job.is_dead || job.redriven_at > since));
}

} // namespace

std::size_t workflow_ledger::add(script steps)
{
    durable_run& run = runs_.emplace_back(durable_run{std::move(steps)});
    label(run.steps, label_prefix + std::to_string(runs_.size()));
    return runs_.size();
}

void workflow_ledger::label(script& steps, const std::string& prefix)
{
    std::size_t position = 0;
    for (scripted_step& step : steps) {
        step.label = prefix + '.' + std::to_string(++position);
        if (step.kind == step_kind::signal) {
            step.signal->waits.push_back(&step);
            step.is_signalled = step.signal->value.has_value();
        }
        label(step.compensation, step.label);
    }
}

signal_record& workflow_ledger::add_signal()
{
    return signals.emplace_back(signal_record{"signal " + std::to_string(signals.size() + 1)});
}

// What handlers and senders do.

void workflow_ledger::on_begun(std::int64_t id, const std::string& note)
{
    if (note.starts_with(label_prefix) && effects_.emplace(note, id).first->second != id) {
        fail(id, "is the second effect of " + note);
    }
}

void workflow_ledger::on_wait_called(scripted_step& step, bool is_winding_down)
{
    if (!step.since_call && step.length) {
        step.length = is_winding_down ? std::min(*step.length, tick) : *step.length;
        step.since_call = countdown::from_now(world_, *step.length);
    }
}

bool workflow_ledger::may_be_over(const scripted_step& wait) const
{
    return wait.is_ended_by_operator || (wait.since_call && wait.since_call->may_be_over(world_));
}

/// If the clock goes back before the job resumes, the end of the wait lies ahead again.
bool workflow_ledger::is_surely_ended(const scripted_step& wait) const
{
    return wait.is_ended_by_operator && !world_.was_set_back() && world_.is_clock_set() &&
           world_.set_at() < wait.ended_by_operator_at;
}

void workflow_ledger::on_suspension(const item_record& job, wait_record& wait, instant called_at)
{
    scripted_step& step = *wait.step;
    const bool may_check_again = step.kind == step_kind::jobs && step.answer;
    if ((step.answer || is_surely_ended(step)) && !may_check_again) {
        fail(job.id, "waits again in " + step.label);
    }
    if (step.length && !step.since_suspension) {
        step.since_suspension = countdown::from_now(world_, *step.length);
    }
    if (step.length && world_.stepped_at() < step.since_call->began_at) {
        const instant waited = called_at - step.since_suspension->began_at;
        wait.longest_delay = *step.length - std::max(waited, instant::zero());
    }
}

void workflow_ledger::on_answered(durable_run& run, scripted_step& step, const step_answer& answer)
{
    if (step.answer) {
        return;
    }
    const item_record& job = *run.job;
    world_.note(name_of_job(job.id), "has passed " + step.label + " with '" + answer.text + "'");
    step.answer = answer;
    step.answered_at = world_.events();
    compare_soon(run);
    if (step.kind == step_kind::function && !answer.text.starts_with(step.label + ' ')) {
        fail(job.id, "gets the value of another step from " + step.label);
    } else if (step.kind == step_kind::signal && answer.text != in_vain) {
        expect(job, "gets a signal that was not the first",
               [&step] { return step.answer->text == step.signal->value; });
        if (step.signal->may_be_wrong) {
            world_.reach("a corrected signal is received");
        }
    } else if (step.is_signalled && !(step.signal->may_be_wrong && world_.was_set_back())) {
        fail(job.id, "has missed " + step.name);
    } else if (step.kind == step_kind::signal || step.kind == step_kind::sleep) {
        if (!may_be_over(step)) {
            fail(job.id, "ends its wait early in " + step.label);
        } else if (!step.is_ended_by_operator) {
            world_.reach(step.length >= week ? "a wait lasts for a week"
                                             : "a wait reaches its deadline");
        }
    }
}

void workflow_ledger::allow_other_ends(durable_run& run, scripted_step& step)
{
    if (step.kind != step_kind::jobs || !step.answer || !step.answer->text.starts_with(in_vain) ||
        step.compensation.front().is_stored) {
        return;
    }
    step.answer.reset();
    for (step_effect& effect : run.effects) {
        if (effect.step == &step || effect.step == &step.compensation.front()) {
            effect.is_superseded = true;
        }
    }
}

void workflow_ledger::check_ends(const item_record& job, const wait_record& wait,
                                 const std::vector<job_end>& ends)
{
    for (std::size_t index = 0; index != wait.jobs.size(); ++index) {
        const item_record& child = *wait.jobs[index];
        const job_end& end = ends.at(index);
        if (end.outcome == job_outcome::unknown && may_be_over(*wait.step)) {
            world_.reach("a wait ends before its children");
            continue;
        }
        expect(job, "is told of an end that has not happened",
               [&child, outcome = end.outcome, since = wait.since] {
                   return has_outcome(child, outcome, since);
               });
        if (end.outcome != job_outcome::finished || child.order.script == 0 ||
            child.is_done_in_sql) {
            continue;
        }
        if (!end.result || end.value<std::string>() != run_of(child.order.script).result) {
            fail(job.id, "does not get the result that " + name_of_job(child.id) + " has returned");
        } else if (!wait.step->answer && child.is_acknowledged &&
                   world_.apparent_now() > child.acknowledged_at + week) {
            world_.reach("a result is read after a week");
        }
    }
}

void workflow_ledger::compare_soon(durable_run& run)
{
    if (std::ranges::count(changed_runs_, &run) == 0) {
        changed_runs_.push_back(&run);
    }
}

void workflow_ledger::on_sent(signal_record& signal, const std::string& value)
{
    world_.note("", signal.name + " is sent");
    if (std::exchange(signal.value, value)) {
        world_.fail(signal.name + " is stored twice", {});
    }
    for (scripted_step* const step : signal.waits) {
        step->is_signalled = !may_be_over(*step);
    }
}

// What happens to jobs.

void workflow_ledger::on_enqueued(item_record& job)
{
    if (!job.order.after.empty()) {
        job.wait = {.jobs = job.order.after, .since = world_.events()};
    }
}

void workflow_ledger::on_released(item_record& job)
{
    job.wait = job.claims.back().wait;
    if (!job.wait) {
        return;
    }
    // The observer gets a floating-point number; see also `delay_from_now`.
    const instant rounding{world_.is_disk_full() ? 1'001 : 1};
    if (job.delay.length - rounding > job.wait->longest_delay.value_or(instant::max())) {
        fail(job.id, "is suspended beyond the end of its wait");
    }
    job.latest_wait = job.wait->step;
    suspended_jobs_.emplace(job.id, &job);
}

/// From then on, the job must be claimed like any other.
void workflow_ledger::wake_if_answered(item_record& job)
{
    const wait_record& wait = *job.wait;
    const bool is_answered = wait.kind == step_kind::jobs
                                 ? std::ranges::all_of(wait.jobs, &item_record::has_ended)
                                 : wait.step->is_signalled;
    if (wait.is_certain && is_answered) {
        job.delay = {};
    }
}

void workflow_ledger::on_wait_ended(item_record& job)
{
    world_.note(name_of_job(job.id), "is woken by an operator");
    world_.reach("an operator ends a wait");
    if (job.latest_wait == nullptr) {
        fail(job.id, "was in no wait that could be ended");
        return;
    }
    job.latest_wait->is_ended_by_operator = true;
    job.latest_wait->ended_by_operator_at = world_.now();
    job.delay = {};
}

void workflow_ledger::on_taken(item_record& job)
{
    const std::optional<wait_record> wait = std::exchange(job.wait, {});
    if (wait && wait->is_certain) {
        expect(job, "is taken before its jobs have ended",
               [this, wait] { return !must_last(*wait); });
        if (wait->step != nullptr && wait->step->length && !may_be_over(*wait->step)) {
            if (wait->step->is_signalled) {
                world_.reach("a signal wakes a wait with a limit");
            } else if (wait->kind == step_kind::jobs) {
                world_.reach("children wake a wait with a limit");
            }
        }
    }
    if (!job.order.after.empty()) {
        expect(job, "is taken without the success of its jobs",
               [&job] { return !lacks_success(job.order); });
    }
}

void workflow_ledger::on_dependency_failed(const item_record& job)
{
    expect(job, "has died of a dependency that has not failed", [&job] {
        return job.claims.empty() && !job.order.even_if_failed &&
               std::ranges::any_of(job.order.after, [&](const item_record* other) {
                   return other->is_cancelled ||
                          has_outcome(*other, job_outcome::dead, job.wait->since);
               });
    });
}

/// A job that had left its wait may be held again for jobs that have been redriven since.
void workflow_ledger::on_redriven(item_record& job)
{
    job.redriven_at = world_.events();
    if (!job.wait || job.wait->kind != step_kind::jobs) {
        job_list others = job.order.after;
        others.insert(others.end(), job.children.begin(), job.children.end());
        job.wait.reset();
        if (!others.empty()) {
            job.wait = {.jobs = std::move(others), .is_certain = false};
        }
    }
}

void workflow_ledger::on_started_over(item_record& job, std::size_t script_number)
{
    job.order.script = script_number;
    job.children.clear();
    job.reset_attempts();
    job.has_begun = job.may_have_begun = false;
    if (job.wait && job.wait->step != nullptr) {
        job.delay = {};
    }
    if (!job.claims.empty()) {
        job.wait.reset();
        if (!job.order.after.empty()) {
            job.wait = {.jobs = job.order.after, .is_certain = false};
        }
    }
}

void workflow_ledger::expect(const item_record& job, std::string fault,
                             std::function<bool()> condition)
{
    expectations_.push_back({job.id, std::move(fault), std::move(condition)});
}

void workflow_ledger::check_tick()
{
    for (durable_run* const run : std::exchange(changed_runs_, {})) {
        if (const std::optional<std::string> difference = compare_with_plain_run(*run)) {
            fail(run->job->id, *difference);
        }
    }
    std::erase_if(suspended_jobs_, [](const auto& numbered) {
        const item_record& job = *numbered.second;
        return job.has_ended() || !job.wait || job.wait->step == nullptr;
    });
    for (const auto& [id, job] : suspended_jobs_) {
        wake_if_answered(*job);
    }
    for (const expectation& next : std::exchange(expectations_, {})) {
        if (!next.condition()) {
            fail(next.id, next.fault);
        }
    }
}

void workflow_ledger::fail(std::int64_t id, const std::string& fault)
{
    world_.fail(name_of_job(id) + ' ' + fault, {name_of_job(id)});
}

// Questions.

bool workflow_ledger::may_be_woken(const item_record& job)
{
    if (!job.wait || job.wait->step == nullptr || job.wait->kind == step_kind::sleep) {
        return false;
    }
    return job.wait->kind == step_kind::jobs ? have_ended(*job.wait)
                                             : job.wait->step->signal->may_be_sent;
}

bool workflow_ledger::may_await_jobs(const item_record& job) const
{
    const scripted_step* const step = job.wait ? job.wait->step : nullptr;
    const bool is_over =
        step != nullptr && (is_surely_ended(*step) ||
                            (step->since_suspension && step->since_suspension->is_over(world_)));
    return lacks_success(job.order) ||
           (job.wait && !is_over && !std::ranges::all_of(job.wait->jobs, &item_record::has_ended));
}

bool workflow_ledger::must_last(const wait_record& wait) const
{
    return wait.is_certain && !have_ended(wait) &&
           (wait.step == nullptr || !may_be_over(*wait.step));
}

bool workflow_ledger::must_await_jobs(const item_record& job) const
{
    return lacks_success(job.order) || (job.wait && must_last(*job.wait));
}

bool workflow_ledger::is_true(const item_record& job, const job_reason& reason) const
{
    if (!job.wait) {
        return false;
    }
    if (reason.kind != reason_kind::awaits_jobs) {
        const bool sleeps = reason.kind == reason_kind::sleeping;
        // On a server, a wait lasts until a claim has delivered its signal.
        const bool may_await_delivery =
            may_be_woken(job) && support::tested_engine() == engine_kind::postgres;
        return job.wait->kind == (sleeps ? step_kind::sleep : step_kind::signal) &&
               (!job.delay.is_over(world_) || may_await_delivery);
    }
    const job_list& others = job.wait->jobs;
    return !others.empty() && std::ranges::all_of(reason.blocking_jobs, [&](std::int64_t id) {
        const auto other = std::ranges::find(others, id, &item_record::id);
        return other != others.end() && !(*other)->has_ended();
    });
}

} // namespace skein::simulation
