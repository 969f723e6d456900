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
    std::size_t position = 0;
    for (scripted_step& step : scripts_.emplace_back(std::move(steps))) {
        step.label =
            label_prefix + std::to_string(scripts_.size()) + '.' + std::to_string(++position);
        if (step.kind == step_kind::signal) {
            step.signal->waits.push_back(&step);
            step.is_signalled = step.signal->value.has_value();
        }
    }
    return scripts_.size();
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

void workflow_ledger::on_wait_called(scripted_step& step)
{
    if (!step.since_call && step.length) {
        step.since_call = countdown::from_now(world_, *step.length);
        step.was_clock_set = world_.is_clock_set();
    }
}

/// Unlike a delay, a wait that began in 1970 is over when the clock is set.
bool workflow_ledger::may_be_over(const scripted_step& wait) const
{
    return wait.since_call &&
           (wait.since_call->may_be_over(world_) || wait.was_clock_set != world_.is_clock_set());
}

wait_record workflow_ledger::on_suspension(const item_record& job, scripted_step& step,
                                           instant called_at)
{
    if (step.value) {
        fail(job.id, "waits again in " + step.label);
    }
    wait_record wait{.kind = step.kind, .step = &step};
    if (step.length && !step.since_suspension) {
        step.since_suspension = countdown::from_now(world_, *step.length);
    }
    if (step.length && world_.stepped_at() < step.since_call->began_at) {
        const instant waited = called_at - step.since_suspension->began_at;
        wait.longest_delay = *step.length - std::max(waited, instant::zero());
    }
    return wait;
}

void workflow_ledger::on_returned(const item_record& job, scripted_step& step,
                                  const std::string& value)
{
    if (step.value) {
        if (*step.value != value) {
            fail(job.id, "gets another value from " + step.label);
        }
        return;
    }
    world_.note(name_of_job(job.id), "has passed " + step.label + " with '" + value + "'");
    step.value = value;
    step.returned_at = world_.events();
    if (step.kind == step_kind::function && !value.starts_with(step.label + ' ')) {
        fail(job.id, "gets the value of another step from " + step.label);
    } else if (step.kind == step_kind::signal && !value.empty()) {
        expect(job, "gets a signal that was not the first",
               [&step] { return step.value == step.signal->value; });
    } else if (value.empty() && step.kind != step_kind::jobs && !may_be_over(step)) {
        fail(job.id, "ends its wait early in " + step.label);
    } else if (step.is_signalled) {
        fail(job.id, "has missed " + step.name);
    }
}

void workflow_ledger::check_ends(const item_record& job, const wait_record& wait,
                                 std::vector<job_end> ends)
{
    expect(job, "is told of an end that has not happened", [wait, ends = std::move(ends)] {
        return std::ranges::equal(wait.jobs, ends, [&](const auto* other, const job_end& end) {
            return has_outcome(*other, end.outcome, wait.since);
        });
    });
}

void workflow_ledger::on_sent(signal_record& signal, const std::string& value)
{
    world_.note("", signal.name + " is sent");
    if (std::exchange(signal.value, value)) {
        world_.fail(signal.name + " is stored twice", {});
    }
    for (scripted_step* const step : signal.waits) {
        step->is_signalled = !may_be_over(*step);
        item_record* const job = step->suspended_job;
        if (step->is_signalled && job != nullptr && job->wait && job->wait->step == step) {
            job->delay = {};
        }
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
    const instant rounding{1}; // the observer gets a floating-point number
    if (job.delay.length - rounding > job.wait->longest_delay.value_or(instant::max())) {
        fail(job.id, "is suspended beyond the end of its wait");
    }
    if (scripted_step* const step = job.wait->step) {
        step->suspended_job = &job;
        job.delay = step->is_signalled ? countdown() : job.delay;
    }
}

void workflow_ledger::on_taken(item_record& job)
{
    const std::optional<wait_record> wait = std::exchange(job.wait, {});
    if (wait && wait->is_certain) {
        expect(job, "is taken before its jobs have ended", [wait] { return have_ended(*wait); });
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

void workflow_ledger::on_new_script(item_record& job, std::size_t number)
{
    job.order.script = number;
    job.children.clear();
    job.retries = 0;
    job.lost_claims = 0;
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

bool workflow_ledger::may_be_signalled(const item_record& job)
{
    return job.wait && job.wait->kind == step_kind::signal && job.wait->step->signal->may_be_sent;
}

bool workflow_ledger::may_await_jobs(const item_record& job)
{
    return lacks_success(job.order) ||
           (job.wait && !std::ranges::all_of(job.wait->jobs, &item_record::has_ended));
}

bool workflow_ledger::must_await_jobs(const item_record& job)
{
    return lacks_success(job.order) || (job.wait && job.wait->is_certain && !have_ended(*job.wait));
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
            may_be_signalled(job) && support::tested_engine() == engine_kind::postgres;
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
