#include "simulation/workflow_call.hpp"

#include "simulation/capacities.hpp"
#include "simulation/orders.hpp"
#include "simulation/workflow_requests.hpp"
#include "support/test_storage.hpp"

#include <algorithm>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

namespace skein::simulation {

workflow_call::workflow_call(const stage& parts, const call& started, job& held,
                             std::size_t script_number)
    : parts_(parts), call_(started), host_(*started.runner->host), held_(held),
      record_(parts.book.job(held.id())), run_(parts.book.flows.run_of(script_number)),
      claim_index_(static_cast<std::size_t>(record_.claim_of(host_) - record_.claims.data())),
      began_at_(parts.surroundings.events())
{
    run_.job = &record_;
}

asio::awaitable<void> workflow_call::run_script(std::function<asio::awaitable<void>()> own_work)
{
    own_work_ = std::move(own_work);
    co_await run(&run_.steps);
    run_.result = state();
    parts_.book.flows.compare_soon(run_);
}

asio::awaitable<void> workflow_call::try_another_step()
{
    const auto complain = [this] {
        parts_.surroundings.fail(call_.item + " goes on after its suspension", {call_.item});
    };
    try {
        co_await held_.step("another", complain);
        complain();
    } catch (const suspension&) { // NOLINT(bugprone-empty-catch): that is what must happen
    }
}

/// A worker that has cancelled the handler may give the job back without its wait.
void workflow_call::report_suspension()
{
    if (wait_ && call_.stop.stop_requested()) {
        wait_->is_certain = false;
    }
    record_.claims[claim_index_].wait = wait_;
}

// Steps and waits.

asio::awaitable<void> workflow_call::before_step()
{
    if (own_work_ && parts_.surroundings.one_in(4)) {
        const auto work = std::exchange(own_work_, nullptr);
        co_await work();
    }
}

asio::awaitable<std::string> workflow_call::perform(scripted_step* step)
{
    const world& clocks = parts_.surroundings;
    ++host_.open_steps;
    const std::shared_ptr<void> at_end(nullptr, [&host = host_](void*) { --host.open_steps; });
    current_ = {step, clocks.now(), clocks.events(), !std::exchange(step->was_called, true)};
    if (failed_ || (!step->is_stored && step->kind != step_kind::function)) {
        expect_write();
    }
    try {
        const std::string value = co_await start(*step);
        on_returned(*step, value);
        co_return value;
    } catch (const suspension&) {
        on_suspension(*step);
        throw;
    } catch (const step_failure& failure) {
        on_thrown(*step, failure);
        throw;
    } catch (const std::exception& failure) {
        check_error(*step, failure);
        throw;
    }
}

asio::awaitable<std::string> workflow_call::start(scripted_step& step)
{
    switch (step.kind) {
    case step_kind::function:
        return step.takes_transaction ? run_transaction(&step) : run_function(&step);
    case step_kind::children:
        return step.children.empty() ? enqueue_bounded_child(&step) : enqueue_children(&step);
    case step_kind::jobs:
        return wait_for_children(&step);
    case step_kind::sleep:
    case step_kind::signal:
        break;
    }
    return wait_with_limit(&step);
}

/// Each run of a function has another answer, so that a repetition shows.
step_answer workflow_call::choose_answer(const scripted_step& step)
{
    using enum failure_type;
    world& chance = parts_.surroundings;
    const bool fails =
        step.compensation.empty()
            ? parts_.plan.has_failures && !parts_.plan.is_winding_down && chance.one_in(8)
            : !chance.one_in(3);
    return {step.label + (fails ? " fails" : " succeeds") + " in call " + std::to_string(began_at_),
            fails ? chance.one_of({passing, passing, permanent}) : none};
}

/// The slow function swallows its cancellation, and answers all the same.
asio::awaitable<std::string> workflow_call::run_function(scripted_step* step)
{
    const auto begin = [&]() -> step_effect& {
        on_function_called(choose_answer(*step));
        return add_effect(*step, current_.answer);
    };
    const auto finish = [&](const step_effect& effect) {
        std::string value = effect.answer.value_or_throw();
        expect_write();
        if (parts_.plan.is_locked || host_.state() == condition::cut_off) {
            parts_.surroundings.reach("a step ends in an outage");
        }
        return value;
    };
    const auto at_once = [&] { return finish(begin()); };
    const auto slowly = [&]() -> asio::awaitable<std::string> {
        step_effect& effect = begin();
        auto work = host_.sleep(*step->length, call_.stop);
        co_await std::move(work);
        effect.is_cut_off = call_.stop.stop_requested();
        if (effect.is_cut_off) {
            parts_.surroundings.reach("a step is cancelled");
        }
        co_return finish(effect);
    };
    auto work = step->length ? held_.step(step->name, slowly) : held_.step(step->name, at_once);
    co_return co_await std::move(work);
}

/// Enqueues a job, and may send a signal. On a server, the function runs on another thread, so it
/// must not use the ledger.
asio::awaitable<std::string> workflow_call::run_transaction(scripted_step* step)
{
    const database& db = host_.db();
    const step_answer answer = choose_answer(*step);
    const time_to_live ttl = time_to_live_of_signal(parts_.surroundings);
    const std::string signal_value = std::to_string(began_at_);
    std::int64_t effect_id = 0;
    bool has_sent = false;
    const auto write = [&](transaction& tx) {
        effect_id = db.queue(plain_queue).enqueue(tx, plain_job{{}, step->label}).id;
        has_sent = step->signal != nullptr && db.signal(tx, step->signal->name, signal_value, ttl);
        on_function_called(answer);
        return answer.value_or_throw();
    };
    if (!step->is_stored && answer.failure == failure_type::none) {
        expect_write();
        if (step->signal != nullptr) {
            step->signal->may_be_sent = true;
        }
    }
    const std::string value = co_await held_.step(step->name, write);
    if (effect_id != 0) {
        parts_.book.flows.expect(record_, "has lost the effect of " + step->label,
                                 [&effect = parts_.book.job(effect_id)] { return effect.id != 0; });
    }
    if (has_sent) {
        parts_.book.flows.on_sent(*step->signal, signal_value);
    }
    co_return value;
}

asio::awaitable<std::string> workflow_call::enqueue_children(const scripted_step* step)
{
    std::vector<new_job> jobs;
    for (const job_order& order : step->children) {
        const std::string note = step->label + ", child " + std::to_string(jobs.size());
        jobs.push_back(make_job(parts_.surroundings, order, note));
    }
    const queue target = host_.db().queue(step->children.front().queue);
    const std::vector<std::int64_t> ids = co_await held_.enqueue_children(step->name, target, jobs);
    std::string value;
    for (std::size_t index = 0; index != step->children.size(); ++index) {
        const item_record& child = parts_.book.job(ids.at(index));
        const job_order& order = step->children[index];
        // A child without a delay has no options, and may have been claimed by now.
        if (!step->answer && (order.delay != instant::zero() || child.id == 0)) {
            parts_.surroundings.note(name_of_job(ids[index]), describe(order));
            parts_.book.on_enqueued(ids[index], order);
        }
        if (!step->answer) {
            record_.children.push_back(&child);
        }
        children_.push_back(&child);
        value += name_of_job(ids[index]) + ';';
    }
    co_return value;
}

/// The ledger does not follow that queue, so nobody waits for this child.
asio::awaitable<std::string> workflow_call::enqueue_bounded_child(const scripted_step* step)
{
    const enqueue_options options{.max_attempts = attempts_of_bounded_jobs};
    const std::vector<new_job> jobs(1, new_job("0", options));
    const queue target = host_.db().queue(bounded_queue);
    const std::vector<std::int64_t> ids = co_await held_.enqueue_children(step->name, target, jobs);
    parts_.bounded.on_child(ids.at(0));
    co_return name_of_job(ids.at(0));
}

asio::awaitable<std::string> workflow_call::wait_with_limit(scripted_step* step)
{
    parts_.book.flows.on_wait_called(*step, parts_.plan.is_winding_down);
    const duration limit = step->length ? duration(*step->length) : forever;
    if (step->kind == step_kind::sleep) {
        co_await held_.sleep(step->name, limit);
        co_return std::string();
    }
    const std::optional<int> value = co_await held_.wait_for<int>(step->name, limit);
    co_return value ? std::to_string(*value) : in_vain;
}

asio::awaitable<std::string> workflow_call::wait_for_children(scripted_step* step)
{
    parts_.book.flows.on_wait_called(*step, parts_.plan.is_winding_down);
    // An earlier call may have stored the ends, and a child may have been redriven since.
    const wait_record wait{
        .jobs = children_, .since = current_.is_new ? current_.position : 0, .step = step};
    std::vector<std::int64_t> ids;
    for (const item_record* const child : children_) {
        ids.push_back(child->id);
    }
    std::vector<job_end> ends;
    if (step->length) {
        const auto known_ends = co_await held_.wait_all(ids, *step->length);
        for (const std::optional<job_end>& end : known_ends) {
            ends.push_back(end.value_or(job_end()));
        }
    } else {
        ends = co_await held_.wait_all(ids);
    }
    std::string value;
    bool have_finished = true;
    for (const job_end& end : ends) {
        value += ' ' + to_string(end.outcome) + (end.result ? ' ' + end.value<std::string>() : "");
        have_finished = have_finished && end.outcome == job_outcome::finished;
    }
    parts_.book.flows.check_ends(record_, wait, ends);
    co_return have_finished ? value : in_vain + value;
}

// What the ledger is told.

/// May run on another thread, so it does not use the ledger.
void workflow_call::on_function_called(const step_answer& answer)
{
    current_.is_new = true;
    current_.answer = answer;
    current_.is_in_last_attempt = held_.attempt() == held_.max_attempts();
}

step_effect& workflow_call::add_effect(const scripted_step& step, const step_answer& answer)
{
    on_gone_on();
    if (step.kind == step_kind::function) {
        parts_.surroundings.note(call_.item, "in '" + step.name + "', " + answer.text);
    }
    parts_.book.flows.compare_soon(run_);
    return run_.effects.emplace_back(
        step_effect{&step, state(), answer, claim_index_, began_at_, current_.is_in_last_attempt});
}

void workflow_call::on_returned(scripted_step& step, const std::string& value)
{
    const step_answer answer{value};
    on_gone_on();
    if (step.answer != answer) {
        workflow_ledger::allow_other_ends(run_, step);
        if (step.answer || step.kind != step_kind::function || step.takes_transaction) {
            add_effect(step, answer);
        }
        parts_.book.flows.on_answered(run_, step, answer);
    }
    on_stored(step, current_.is_new);
}

/// A failure is known by its message.
void workflow_call::on_thrown(scripted_step& step, const step_failure& failure)
{
    if (step.takes_transaction && current_.answer.text == failure.message()) {
        add_effect(step, current_.answer);
    }
    const auto origin = std::ranges::find_if(run_.effects, [&](const step_effect& effect) {
        return effect.step == &step && effect.answer.text == failure.message();
    });
    if (origin == run_.effects.end()) {
        parts_.surroundings.fail(call_.item + " gets a foreign " + failure.what(), {call_.item});
        return;
    }
    on_gone_on();
    current_.answer = origin->answer;
    if (step.answer != origin->answer) {
        failed_ = current_;
    }
    if (!current_.is_new) {
        parts_.surroundings.reach(origin->answer.failure == failure_type::permanent
                                      ? "a permanent failure is caught again"
                                      : "the failure of a last attempt is caught again");
    }
}

void workflow_call::on_suspension(scripted_step& step)
{
    world& history = parts_.surroundings;
    is_suspended_ = record_.claims[claim_index_].is_suspended = true;
    record_.claims[claim_index_].may_have_dropped_step =
        (host_.state() == condition::closing && parts_.plan.is_locked) || history.is_disk_full();
    if (current_.answer.failure == failure_type::passing && !current_.is_in_last_attempt) {
        has_failed_attempt_ = true;
        if (step.takes_transaction) {
            add_effect(step, current_.answer);
        }
        history.reach("a step is tried again");
        return;
    }
    const bool is_certain = !may_be_given_back(step);
    history.note(call_.item, (is_certain ? "waits in " : "may be given back in ") + step.label +
                                 ", " + to_string(step.kind) + " '" + step.name +
                                 (step.length ? "', " + in_seconds(*step.length) : "'"));
    if (step.kind == step_kind::function || step.kind == step_kind::children) {
        if (is_certain) {
            history.fail(call_.item + " is given back without a cause", {call_.item});
        } else if (call_.runner->stopper.stop_requested()) {
            history.reach("a stop gives a workflow back");
        } else if (step.kind == step_kind::children && step.children.empty() && !failed_) {
            history.reach("a full queue gives a workflow back");
        }
        return;
    }
    wait_ = {.kind = step.kind,
             .jobs = step.kind == step_kind::jobs ? children_ : job_list(),
             .since = current_.position,
             .step = &step,
             .is_certain = is_certain};
    if (is_certain) {
        on_gone_on();
        on_stored(step, current_.is_new);
        parts_.book.flows.on_suspension(record_, *wait_, current_.began_at);
    }
}

/// From now on, the failure that the handler has caught is the answer of its step.
void workflow_call::on_gone_on()
{
    if (const std::optional<step_call> failed = std::exchange(failed_, {})) {
        parts_.book.flows.on_answered(run_, *failed->step, failed->answer);
        on_stored(*failed->step, failed->is_new);
    }
}

void workflow_call::on_stored(scripted_step& step, bool is_new)
{
    step.is_stored = true;
    if (!holds_job()) {
        return;
    }
    record_.has_begun = true;
    if (is_new) {
        if (record_.retries != 0) {
            parts_.surroundings.reach("a step resets the attempts");
        }
        record_.reset_attempts();
        record_.claims.back().attempt = 1;
    }
}

/// The call may end without learning whether the write has happened.
void workflow_call::expect_write()
{
    if (holds_job()) {
        record_.may_have_begun = true;
        record_.doubt_attempts();
    }
}

bool workflow_call::holds_job() const
{
    return record_.is_held && claim_index_ + 1 == record_.claims.size();
}

/// A connection that was cut may fail long afterwards, when it is next used.
bool workflow_call::may_be_given_back(const scripted_step& step) const
{
    const bool is_server = support::tested_engine() == engine_kind::postgres;
    return call_.runner->stopper.stop_requested() ||
           (step.kind == step_kind::children && step.children.empty()) ||
           parts_.surroundings.is_disk_full() || parts_.plan.is_locked ||
           parts_.surroundings.now() != current_.began_at ||
           host_.was_impaired_since(is_server ? instant::zero() : current_.began_at);
}

/// An outage is no cause: a handler must not see it as an error.
void workflow_call::check_error(const scripted_step& step, const std::exception& failure)
{
    own_work_ = nullptr;
    if (std::exchange(has_error_, true)) {
        return; // the compensation gets the same error
    }
    const auto has_code = [refusal = dynamic_cast<const error*>(&failure)](errc code) {
        return refusal != nullptr && refusal->code() == code;
    };
    parts_.surroundings.note(call_.item, std::string("gets the error: ") + failure.what());
    is_obstructed_ =
        !has_code(errc::invalid_payload) || step.signal == nullptr || !step.signal->may_be_wrong;
    const bool has_lost_lease =
        has_code(errc::lease_lost) && (record_.is_cancelled || record_.had_impaired_holder(&host_));
    if (is_obstructed_ && !has_lost_lease && !call_.stop.stop_requested() &&
        host_.state() != condition::closing) {
        parts_.surroundings.fail(call_.item + " has got an error without a cause", {call_.item});
    }
}

} // namespace skein::simulation
