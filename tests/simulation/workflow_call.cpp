#include "simulation/workflow_call.hpp"

#include "simulation/orders.hpp"
#include "simulation/workflow_requests.hpp"

#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

namespace skein::simulation {

workflow_call::workflow_call(const stage& parts, const call& started, job& held,
                             std::size_t script_number)
    : parts_(parts), call_(started), host_(*started.runner->host), held_(held),
      record_(parts.book.job(held.id())), script_(parts.book.flows.script_of(script_number)),
      claim_index_(static_cast<std::size_t>(record_.claim_of(host_) - record_.claims.data())),
      began_at_(parts.surroundings.events())
{
}

asio::awaitable<void> workflow_call::run_until(std::size_t count)
{
    world& clocks = parts_.surroundings;
    workflow_ledger& flows = parts_.book.flows;
    ++host_.open_steps;
    const std::shared_ptr<void> at_end(nullptr, [&host = host_](void*) { --host.open_steps; });
    for (; passed_count_ != count; ++passed_count_) {
        scripted_step& step = script_[passed_count_];
        const instant called_at = clocks.now();
        const std::size_t position = clocks.events();
        try {
            const std::string value = co_await start(step);
            flows.on_returned(record_, step, value);
        } catch (const suspension&) {
            clocks.note(call_.item, "waits in " + step.label + " for " + step.name +
                                        (step.length ? ", " + in_seconds(*step.length) : ""));
            wait_ = step.kind == step_kind::jobs ? wait_record{.jobs = children_, .since = position}
                                                 : flows.on_suspension(record_, step, called_at);
            throw;
        } catch (const error& failure) {
            check_error(failure);
            throw;
        }
    }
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
    wait_->is_certain = !call_.stop.stop_requested();
    record_.claims[claim_index_].wait = wait_;
}

asio::awaitable<std::string> workflow_call::start(scripted_step& step)
{
    switch (step.kind) {
    case step_kind::function:
        return step.takes_transaction ? run_transaction(&step) : run_function(&step);
    case step_kind::children:
        return enqueue_children(&step);
    case step_kind::jobs:
        return wait_for_children(&step);
    case step_kind::sleep:
    case step_kind::signal:
        break;
    }
    return wait_with_limit(&step);
}

asio::awaitable<std::string> workflow_call::run_function(const scripted_step* step)
{
    const auto at_once = [&] {
        check_run(*step);
        return step->label + " of the call at " + std::to_string(began_at_);
    };
    const auto slowly = [&]() -> asio::awaitable<std::string> {
        const std::string value = at_once();
        auto work = host_.sleep(*step->length, call_.stop);
        co_await std::move(work);
        co_return value;
    };
    auto work = step->length ? held_.step(step->name, slowly) : held_.step(step->name, at_once);
    co_return co_await std::move(work);
}

/// Enqueues a job, and may send a signal. On a server, the function runs on another thread, so it
/// must not use the ledger.
asio::awaitable<std::string> workflow_call::run_transaction(const scripted_step* step)
{
    const database& db = host_.db();
    const bool breaks_off =
        parts_.plan.has_failures && !parts_.plan.is_winding_down && parts_.surroundings.one_in(8);
    const time_to_live ttl = time_to_live_of_signal(parts_.surroundings);
    const std::string signal_value = '"' + step->label + '"';
    std::int64_t effect_id = 0;
    bool has_sent = false;
    const auto write = [&](transaction& tx) {
        effect_id = db.queue(plain_queue).enqueue(tx, plain_job{{}, step->label}).id;
        has_sent = step->signal != nullptr && db.signal(tx, step->signal->name, signal_value, ttl);
        if (breaks_off) {
            throw std::runtime_error("broken off");
        }
        return step->label + " with " + name_of_job(effect_id);
    };
    if (step->signal != nullptr) {
        step->signal->may_be_sent = true;
    }
    const std::string value = co_await held_.step(step->name, write);
    if (effect_id != 0) {
        check_run(*step);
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
        if (!step->value && (order.delay != instant::zero() || child.id == 0)) {
            parts_.surroundings.note(name_of_job(ids[index]), describe(order));
            parts_.book.on_enqueued(ids[index], order);
        }
        if (!step->value) {
            record_.children.push_back(&child);
        }
        children_.push_back(&child);
        value += name_of_job(ids[index]) + ';';
    }
    co_return value;
}

asio::awaitable<std::string> workflow_call::wait_with_limit(scripted_step* step)
{
    const duration limit = step->length ? duration(*step->length) : forever;
    parts_.book.flows.on_wait_called(*step);
    std::optional<std::string> value;
    if (step->kind == step_kind::sleep) {
        co_await held_.sleep(step->name, limit);
    } else {
        value = co_await held_.wait_for(step->name, limit);
    }
    co_return value.value_or("");
}

/// Its value is empty, because a later call may get other ends after a redrive.
asio::awaitable<std::string> workflow_call::wait_for_children(const scripted_step* step)
{
    const wait_record wait{.jobs = children_,
                           .since = step->value ? 0 : parts_.surroundings.events()};
    std::vector<std::int64_t> ids;
    for (const item_record* const child : children_) {
        ids.push_back(child->id);
    }
    std::vector<job_end> ends = co_await held_.wait_all(ids);
    parts_.book.flows.check_ends(record_, wait, std::move(ends));
    co_return std::string();
}

/// A call that has lost its lease cannot know what its successor has stored meanwhile.
void workflow_call::check_run(const scripted_step& step)
{
    if (step.value && step.returned_at <= began_at_) {
        parts_.surroundings.fail(call_.item + " runs the finished " + step.label + " again",
                                 {call_.item});
    }
}

/// A connection that was cut may fail long afterwards, when it is next used.
void workflow_call::check_error(const error& failure)
{
    const bool has_cause = failure.code() == errc::lease_lost
                               ? record_.is_cancelled || record_.had_impaired_holder(&host_) ||
                                     call_.stop.stop_requested()
                               : failure.code() == errc::busy || host_.was_impaired_since({});
    parts_.surroundings.note(call_.item, std::string("gets the error: ") + failure.what());
    if (!has_cause) {
        parts_.surroundings.fail(call_.item + " has got an error without a cause", {call_.item});
    }
}

} // namespace skein::simulation
