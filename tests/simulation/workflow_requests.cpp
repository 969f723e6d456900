#include "simulation/workflow_requests.hpp"

#include "simulation/orders.hpp"

#include <skein/dead_letters.hpp>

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

/// Chooses the script of one job.
class script_writer {
public:
    script_writer(const stage& parts, const job_order& owner, int generation = 0)
        : parts_(parts), chance_(parts.surroundings), owner_(owner), generation_(generation)
    {
    }

    /// Returns the number of the script. Those of children are short.
    std::size_t write()
    {
        script steps;
        for (std::size_t left = generation_ == 0 ? 2 + chance_.below(2) : 1; left != 0; --left) {
            add_loop(steps, generation_ == 0 && chance_.one_in(5) ? 2 + chance_.below(2) : 1);
        }
        return parts_.book.flows.add(std::move(steps));
    }

private:
    void add_loop(script& steps, std::size_t rounds)
    {
        const std::string name = chance_.one_of({"a", "b"});
        const step_kind kind = choose_kind();
        const bool sleeps = chance_.one_in(rounds > 1 || kind == step_kind::children ? 2 : 8);
        for (; rounds != 0; --rounds) {
            steps.push_back(choose_step(kind, name, 0));
            const bool has_children = !steps.back().children.empty();
            if (sleeps) {
                steps.push_back(choose_step(step_kind::sleep, name, 0));
            }
            if (has_children && !chance_.one_in(5)) {
                steps.push_back(choose_step(step_kind::jobs, "its children", 0));
            }
        }
    }

    step_kind choose_kind()
    {
        using enum step_kind;
        return generation_ == 0 || chance_.one_in(3)
                   ? chance_.one_of({function, function, children, sleep, signal})
                   : function;
    }

    instant choose_length(instant longest)
    {
        return parts_.plan.has_weeks && chance_.one_in(4)
                   ? week
                   : chance_.milliseconds_up_to(chance_.one_of<instant>({500ms, longest}));
    }

    scripted_step choose_step(step_kind kind, const std::string& name, int depth)
    {
        scripted_step step;
        step.kind = kind;
        step.name = name;
        if (kind == step_kind::function) {
            step.takes_transaction = chance_.one_in(3);
            step.length = chance_.one_of<std::optional<instant>>({std::nullopt, tick, 500ms});
            if (step.takes_transaction && chance_.one_in(2)) {
                step.signal = &choose_signal(parts_, false);
            }
        } else if (kind == step_kind::children) {
            if (!parts_.plan.has_bounded_queue() || !chance_.one_in(4)) {
                step.children = choose_children();
            }
        } else if (kind == step_kind::sleep) {
            step.length = choose_length(3s);
        } else if (!chance_.one_in(3)) {
            step.length = choose_length(20s);
        }
        if (kind == step_kind::signal) {
            step.signal = &choose_unused_signal();
            step.name = step.signal->name;
        }
        if (kind == step_kind::jobs || (depth < 2 && chance_.one_in(3))) {
            add_compensation(step, depth + 1);
        }
        return step;
    }

    /// A wait whose signal has not come may be followed by another one for the same signal.
    void add_compensation(scripted_step& step, int depth)
    {
        script steps;
        if (step.kind == step_kind::signal && chance_.one_in(2)) {
            steps.push_back(step);
        }
        for (auto left = chance_.one_of({1, 1, 2}); left != 0; --left) {
            const step_kind kind = chance_.one_in(2) ? choose_kind() : step_kind::function;
            steps.push_back(choose_step(kind, chance_.one_of({"a", "undo"}), depth));
        }
        step.compensation = std::move(steps);
        step.catches_any_exception = chance_.one_in(3);
        step.returns_after_compensation = chance_.one_in(3);
    }

    /// Other jobs may wait for it too, but this job can receive it only once.
    signal_record& choose_unused_signal()
    {
        signal_record* signal = &choose_signal(parts_, !chance_.one_in(3));
        if (std::ranges::count(signals_, signal) != 0) {
            signal = &choose_signal(parts_, true);
        }
        return *signals_.emplace_back(signal);
    }

    /// The ledger learns the options of a child only when its parent resumes. So a child with
    /// options has a delay, which keeps claims away from it until the next tick.
    std::vector<job_order> choose_children()
    {
        const std::string queue = choose_queue(parts_);
        std::vector<job_order> children(1 + chance_.below(3));
        for (job_order& child : children) {
            if (queue == plain_queue && chance_.one_in(3)) {
                continue;
            }
            child = choose_order(parts_, queue, false);
            child.delay = std::max(child.delay, instant{1});
            child.unique_key.clear();
            child.longest_wait.reset();
            if (queue == owner_.queue && chance_.one_in(2)) {
                child.key = owner_.key;
            }
            if (queue != mixed_queue && generation_ < 2 && chance_.one_in(2)) {
                child.script = script_writer(parts_, child, generation_ + 1).write();
            }
            parts_.book.rules.on_request(child);
        }
        return children;
    }

    const stage parts_;
    world& chance_;
    const job_order& owner_;
    const int generation_; ///< 0 unless the job is a child
    std::vector<signal_record*> signals_;
};

asio::awaitable<void> send_signal(stage parts, database db, signal_record* signal)
{
    struct rollback {};
    world& chance = parts.surroundings;
    const bool is_wrong = !parts.plan.is_winding_down && !signal->value && chance.one_in(6);
    const std::string value = is_wrong ? wrong_signal_value : std::to_string(chance.events());
    signal->may_be_wrong = signal->may_be_wrong || is_wrong;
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

/// Corrects a signal, and redrives the jobs that may have died of its wrong value.
asio::awaitable<void> correct_signal(stage parts, database db, signal_record* signal)
{
    const std::string value = std::to_string(parts.surroundings.events());
    co_await db.replace_signal(signal->name, value, time_to_live_of_signal(parts.surroundings));
    parts.surroundings.note("", signal->name + " is replaced");
    signal->value = value;
    const dead_letters letters = db.queue(plain_queue).dead_letters();
    const dead_letter_filter everything{.all = true};
    co_await letters.redrive_many(everything);
}

asio::awaitable<void> end_wait(stage parts, database db, item_record* job)
{
    const bool has_ended = co_await db.end_wait(job->id);
    if (has_ended) {
        parts.book.flows.on_wait_ended(*job);
    }
}

void add_live_descendants(const item_record& job, job_list& descendants)
{
    for (const item_record* const child : job.children) {
        if (!child->has_ended()) {
            descendants.push_back(child);
            add_live_descendants(*child, descendants);
        }
    }
}

asio::awaitable<void> cancel_tree(stage parts, database db, item_record* job)
{
    job_list tree{job};
    add_live_descendants(*job, tree);
    const std::size_t count = co_await db.cancel_with_descendants(job->id);
    if (count > 1) {
        parts.surroundings.reach("an operator cancels descendants");
    }
    parts.book.flows.expect(*job, "has a descendant that was not cancelled",
                            [tree] { return std::ranges::all_of(tree, &item_record::has_ended); });
}

/// Changes the payload, but not the script. Only a job that has not begun gets new attempts.
asio::awaitable<void> correct_payload(stage parts, database db, item_record* job)
{
    const workflow_job payload{places_of(job->order), std::to_string(parts.surroundings.events()),
                               job->order.script};
    const job_change changes{.payload = payload};
    const queue target = db.queue(job->order.queue);
    const bool is_changed = co_await target.change(job->id, changes);
    if (!is_changed) {
        co_return;
    }
    parts.surroundings.note(name_of_job(job->id), "gets another payload");
    parts.book.on_changed(job->id, job->order.priority, std::nullopt);
    if (job->wait && job->wait->step != nullptr) { // a suspended job becomes due
        const bool was_suspended = std::exchange(job->wait->is_certain, false);
        job->delay = was_suspended ? countdown() : job->delay;
        job->delay.earliest_end = {};
    }
    if (job->has_begun) {
        parts.surroundings.reach("a workflow gets another payload");
    } else if (job->may_have_begun) {
        job->doubt_attempts();
    } else {
        job->reset_attempts();
    }
}

/// Starting over makes a suspended job due. The ledger does not know whether it does so after
/// an operator has moved the job, so the request then sets the due time, too.
asio::awaitable<void> replace_script(stage parts, database db, item_record* job)
{
    const workflow_job payload{places_of(job->order), "", script_writer(parts, job->order).write()};
    const bool sets_due_time = job->wait && !job->wait->is_certain;
    job_change changes{.payload = payload, .starts_over = true};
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
        if (job->has_begun) {
            parts.surroundings.reach("a workflow starts over");
        }
        workflow_ledger::on_started_over(*job, payload.script);
    }
}

item_record& choose_recent_job(const stage& parts)
{
    const std::vector<std::int64_t>& ids = parts.book.job_ids;
    return parts.book.job(ids[choose_recent(parts.surroundings, ids.size(), 10)]);
}

/// Prefers a workflow that has begun.
item_record& choose_job_to_steer(const stage& parts)
{
    std::vector<std::int64_t> ids;
    for (const auto& [id, job] : parts.book.live_jobs()) {
        if (job->has_begun) {
            ids.push_back(id);
        }
    }
    return ids.empty() || parts.surroundings.one_in(5)
               ? choose_recent_job(parts)
               : parts.book.job(ids[parts.surroundings.below(ids.size())]);
}

} // namespace

void add_workflow(const stage& parts, job_order& order)
{
    world& chance = parts.surroundings;
    if (order.queue != mixed_queue && chance.one_in(3)) {
        order.script = script_writer(parts, order).write();
    }
    for (auto left = chance.one_of({0, 0, 0, 0, 1, 3}); left != 0; --left) {
        order.after.push_back(&choose_recent_job(parts));
        order.even_if_failed = chance.one_in(2);
    }
}

asio::awaitable<void> steer_workflows(stage parts, database db)
{
    world& chance = parts.surroundings;
    auto& signals = parts.book.flows.signals;
    const auto wrong =
        std::ranges::find(signals, std::optional(wrong_signal_value), &signal_record::value);
    if (wrong != signals.end() && chance.one_in(3)) {
        return correct_signal(parts, std::move(db), &*wrong);
    }
    item_record& job = choose_job_to_steer(parts);
    if (job.wait && job.wait->kind == step_kind::signal && !chance.one_in(4)) {
        return send_signal(parts, std::move(db), job.wait->step->signal);
    }
    if (!job.children.empty() && chance.one_in(6)) {
        return cancel_tree(parts, std::move(db), &job);
    }
    if (job.order.script != 0 && !job.is_held && !job.has_ended() && chance.one_in(2)) {
        return chance.one_of({&replace_script, &correct_payload, &end_wait})(parts, std::move(db),
                                                                             &job);
    }
    return send_signal(parts, std::move(db), &choose_signal(parts, parts.surroundings.one_in(8)));
}

asio::awaitable<void> send_all_signals(stage parts, database db)
{
    for (signal_record& signal : parts.book.flows.signals) {
        const auto has_no_limit = [](const scripted_step* wait) { return !wait->length; };
        if (!signal.value && (std::ranges::any_of(signal.waits, has_no_limit) ||
                              std::ranges::any_of(signal.waits, &scripted_step::was_called))) {
            auto work = send_signal(parts, db, &signal);
            co_await std::move(work);
        }
    }
}

/// Correcting a clock that is a year behind ends every limited lifetime of a signal.
time_to_live time_to_live_of_signal(const world& clocks)
{
    return clocks.is_clock_set() && clocks.lag() > 1min ? forever : time_to_live();
}

} // namespace skein::simulation
