#include "simulation/workflow_requests.hpp"

#include "simulation/orders.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

/// Returns the index of one of the latest `window` of `count` elements.
std::size_t choose_recent(world& chance, std::size_t count, std::size_t window)
{
    return count - 1 - chance.below(std::min(count, window));
}

signal_record& choose_signal(const stage& parts, bool is_new)
{
    workflow_ledger& flows = parts.book.flows;
    return is_new || flows.signals.empty()
               ? flows.add_signal()
               : flows.signals[choose_recent(parts.surroundings, flows.signals.size(), 8)];
}

std::size_t choose_script(const stage& parts, const job_order& owner);

/// The ledger learns the options of a child only when its parent resumes. So a child with options
/// has a delay, which keeps claims away from it until the next tick.
std::vector<job_order> choose_children(const stage& parts, const job_order& parent)
{
    world& chance = parts.surroundings;
    const std::string queue = choose_queue(parts);
    std::vector<job_order> children(1 + chance.below(3));
    for (job_order& child : children) {
        if (queue == plain_queue && chance.one_in(2)) {
            continue;
        }
        child = choose_order(parts, queue, false);
        child.delay = std::max(child.delay, instant{1});
        child.unique_key.clear();
        child.longest_wait.reset();
        if (queue == parent.queue && chance.one_in(2)) {
            child.key = parent.key;
        }
        if (queue == plain_queue && chance.one_in(5)) {
            child.script = choose_script(parts, child);
        }
        parts.book.rules.on_request(child);
    }
    return children;
}

scripted_step choose_step(const stage& parts, const job_order& owner, bool has_children)
{
    world& chance = parts.surroundings;
    scripted_step step;
    step.kind = has_children && chance.one_in(2)
                    ? step_kind::jobs
                    : chance.one_of({step_kind::function, step_kind::function, step_kind::children,
                                     step_kind::sleep, step_kind::signal});
    step.name = chance.one_of({"a", "b"});
    if (step.kind == step_kind::function) {
        step.takes_transaction = chance.one_in(2);
        step.length = chance.one_of<std::optional<instant>>({std::nullopt, tick, 500ms});
        if (step.takes_transaction && chance.one_in(2)) {
            step.signal = &choose_signal(parts, false);
        }
    } else if (step.kind == step_kind::children) {
        step.children = choose_children(parts, owner);
    } else if (step.kind == step_kind::sleep) {
        step.length = chance.milliseconds_up_to(chance.one_of<instant>({200ms, 3s}));
    } else if (step.kind == step_kind::signal) {
        step.signal = &choose_signal(parts, !chance.one_in(3));
        step.name = step.signal->name;
        if (!chance.one_in(4)) {
            step.length = chance.milliseconds_up_to(chance.one_of<instant>({1s, 20s}));
        }
    } else {
        step.name = "its children";
    }
    return step;
}

std::size_t choose_script(const stage& parts, const job_order& owner)
{
    script steps;
    bool has_children = false;
    for (std::size_t left = 2 + parts.surroundings.below(4); left != 0; --left) {
        steps.push_back(choose_step(parts, owner, has_children));
        has_children = has_children || steps.back().kind == step_kind::children;
    }
    return parts.book.flows.add(std::move(steps));
}

asio::awaitable<void> send_signal(stage parts, database db, signal_record* signal)
{
    struct rollback {};
    world& chance = parts.surroundings;
    const std::string value = std::to_string(chance.events());
    const time_to_live ttl = time_to_live_of_signal(chance);
    const bool is_undone = !parts.plan.is_winding_down && chance.one_in(8);
    const auto send = [&](transaction& tx) {
        const bool is_first = db.signal(tx, signal->name, value, ttl);
        return is_undone ? throw rollback() : is_first;
    };
    signal->may_be_sent = signal->may_be_sent || !is_undone;
    auto work =
        is_undone || chance.one_in(2) ? db.transaction(send) : db.signal(signal->name, value, ttl);
    try {
        const bool is_stored = co_await std::move(work);
        if (is_stored) {
            parts.book.flows.on_sent(*signal, value);
        }
    } catch (const rollback&) {
        chance.note("", signal->name + " is rolled back");
    }
}

/// A new payload alone makes a suspended job due. The ledger does not know whether it does so after
/// an operator has moved the job, so the request then sets the due time, too.
asio::awaitable<void> replace_script(stage parts, database db, item_record* job)
{
    const workflow_job payload{places_of(job->order), "", choose_script(parts, job->order)};
    const bool sets_due_time = job->wait && !job->wait->is_certain;
    job_change changes{.payload = payload};
    if (sets_due_time) {
        changes.due = duration::zero();
    }
    const queue target = db.queue(job->order.queue);
    const bool is_changed = co_await target.change(job->id, changes);
    if (is_changed) {
        parts.surroundings.note(name_of_job(job->id),
                                "gets the script " + std::to_string(payload.script));
        parts.book.on_changed(job->id, job->order.priority,
                              sets_due_time ? std::optional(instant::zero()) : std::nullopt);
        parts.book.flows.on_new_script(*job, payload.script);
    }
}

item_record& choose_recent_job(const stage& parts)
{
    const std::vector<std::int64_t>& ids = parts.book.job_ids;
    return parts.book.job(ids[choose_recent(parts.surroundings, ids.size(), 10)]);
}

} // namespace

void add_workflow(const stage& parts, job_order& order)
{
    world& chance = parts.surroundings;
    if (order.queue == plain_queue && chance.one_in(3)) {
        order.script = choose_script(parts, order);
    }
    for (auto left = chance.one_of({0, 0, 0, 0, 1, 3}); left != 0; --left) {
        order.after.push_back(&choose_recent_job(parts));
        order.even_if_failed = chance.one_in(2);
    }
}

asio::awaitable<void> steer_workflows(stage parts, database db)
{
    item_record& job = choose_recent_job(parts);
    if (job.order.script != 0 && !job.is_held && !job.has_ended()) {
        return replace_script(parts, std::move(db), &job);
    }
    return send_signal(parts, std::move(db), &choose_signal(parts, parts.surroundings.one_in(8)));
}

asio::awaitable<void> send_all_signals(stage parts, database db)
{
    for (signal_record& signal : parts.book.flows.signals) {
        if (!signal.value) {
            auto work = send_signal(parts, db, &signal);
            co_await std::move(work);
        }
    }
}

/// Setting a clock that started in 1970 ends every limited lifetime of a signal.
time_to_live time_to_live_of_signal(const world& clocks)
{
    return clocks.is_clock_set() ? time_to_live() : forever;
}

} // namespace skein::simulation
