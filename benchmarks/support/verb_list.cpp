#include "verb_list.hpp"

#include <array>

namespace benchmarks {

namespace {

using namespace std::chrono_literals;
using step = asio::awaitable<void>;

constexpr std::size_t batch_size = 16;

template <class Result>
step await(asio::awaitable<Result> work)
{
    co_await std::move(work);
}

step enqueue(caller* self, std::size_t /*round*/)
{
    const skein::enqueued_job job = co_await self->jobs.enqueue(self->payload);
    self->ids.push_back(job.id);
}

step claim_and_await_ack(caller* self, std::size_t /*round*/)
{
    skein::job job = co_await self->jobs.claim();
    co_await job.ack();
}

step claim_and_ack(caller* self, std::size_t /*round*/)
{
    skein::job job = co_await self->jobs.claim();
    job.ack();
}

step write_row_and_job(caller* self, std::size_t round)
{
    const auto write = [&](skein::transaction& tx) {
        tx.execute("INSERT INTO orders VALUES ($1)", static_cast<int>(round));
        self->jobs.enqueue(tx, self->payload);
    };
    co_await self->db.transaction(write);
}

step write_row_and_ack(caller* self, std::size_t round)
{
    skein::job job = co_await self->jobs.claim();
    const auto write = [&](skein::transaction& tx) {
        tx.execute("INSERT INTO orders VALUES ($1)", static_cast<int>(round));
        job.ack(tx);
    };
    co_await self->db.transaction(write);
}

step await_result(caller* self, std::size_t /*round*/)
{
    const skein::enqueued_job wanted = co_await self->jobs.enqueue(self->payload);
    skein::job job = co_await self->jobs.claim();
    co_await job.ack();
    [[maybe_unused]] const skein::job_end end = co_await self->db.results().wait(wanted.id);
}

step publish(caller* self, std::size_t /*round*/)
{
    co_await self->messages.publish(self->name, self->payload);
}

step claim_message_and_await_ack(caller* self, std::size_t /*round*/)
{
    skein::message message = co_await self->messages.claim();
    co_await message.ack();
}

step claim_message_and_ack(caller* self, std::size_t /*round*/)
{
    skein::message message = co_await self->messages.claim();
    message.ack();
}

step publish_event(caller* self, std::size_t /*round*/)
{
    co_await self->events.publish(self->payload);
}

step notify(caller* self, std::size_t /*round*/)
{
    co_await self->db.channel("news").notify(self->payload);
}

step take_lock(caller* self, std::size_t /*round*/)
{
    skein::lock_guard guard = co_await self->lock.acquire();
    co_await guard.release();
}

step enqueue_batch(caller* self, std::size_t /*round*/)
{
    const std::vector<skein::new_job> jobs(batch_size, skein::new_job(self->payload));
    co_await self->jobs.enqueue_many(jobs);
}

step publish_batch(caller* self, std::size_t /*round*/)
{
    const std::vector<skein::new_message> messages(batch_size, {self->name, self->payload});
    co_await self->messages.publish_many(messages);
}

step publish_event_batch(caller* self, std::size_t /*round*/)
{
    const std::vector<skein::new_event> events(batch_size, {self->payload});
    co_await self->events.publish_many(events);
}

step claim_and_ack_batch(caller* self, std::size_t /*round*/)
{
    std::vector<skein::job> jobs = co_await self->jobs.claim_many(batch_size);
    co_await self->jobs.ack_many(jobs);
}

step claim_and_ack_messages(caller* self, std::size_t /*round*/)
{
    std::vector<skein::message> messages = co_await self->messages.claim_many(1);
    co_await self->messages.ack_many(messages);
}

/// Claims a job, and awaits `settle(job)`.
template <class Settle>
step with_job(caller* self, Settle settle)
{
    skein::job job = co_await self->jobs.claim();
    co_await settle(job);
}

template <class Settle>
step with_message(caller* self, Settle settle)
{
    skein::message message = co_await self->messages.claim();
    co_await settle(message);
}

step make_dead_letter(caller* self, std::size_t /*round*/)
{
    co_await self->jobs.enqueue(self->payload);
    skein::job job = co_await self->jobs.claim();
    self->ids.push_back(job.id());
    co_await job.fail("refused");
}

step add_schedule(caller* self, std::size_t /*round*/)
{
    co_await self->db.scheduler().add(self->name, "reports", "@every 1h", self->payload);
}

step hold_job(caller* self, std::size_t round)
{
    if (round == 0) {
        co_await enqueue(self, round);
        auto held = co_await self->jobs.claim();
        self->job = std::move(held);
    }
}

step hold_message(caller* self, std::size_t round)
{
    if (round == 0) {
        co_await publish(self, round);
        auto held = co_await self->messages.claim();
        self->message = std::move(held);
    }
}

step hold_lock(caller* self, std::size_t round)
{
    if (round == 0) {
        auto held = co_await self->lock.acquire();
        self->guard = std::move(held);
    }
}

step publish_for_consumer(caller* self, std::size_t round)
{
    if (round == 0) {
        skein::consumer consumer = co_await self->events.consumer(self->name);
        self->consumer.emplace(std::move(consumer));
    }
    co_await publish_event(self, round);
}

step read_event_and_save(caller* self, std::size_t /*round*/)
{
    co_await self->consumer.value().next();
    co_await self->consumer.value().save();
}

step notify_and_receive(caller* self, std::size_t round)
{
    if (round == 0) {
        skein::listener listener = co_await self->db.channel(self->name).listen();
        self->listener.emplace(std::move(listener));
    }
    co_await self->db.channel(self->name).notify(self->payload);
    co_await self->listener.value().next();
}

step pause_and_resume(caller* self, std::size_t /*round*/)
{
    co_await self->db.queue(self->name).pause();
    co_await self->db.queue(self->name).resume();
}

step pause_and_resume_schedule(caller* self, std::size_t /*round*/)
{
    co_await self->db.scheduler().pause(self->name);
    co_await self->db.scheduler().resume(self->name);
}

step add_and_remove_schedule(caller* self, std::size_t round)
{
    co_await add_schedule(self, round);
    co_await self->db.scheduler().remove(self->name);
}

/// Puts a batch into the caller's own queue, and returns that queue.
asio::awaitable<skein::queue> fill_own_queue(caller* self)
{
    const skein::queue own = self->db.queue(self->name);
    const std::vector<skein::new_job> jobs(batch_size, skein::new_job(self->payload));
    co_await own.enqueue_many(jobs);
    co_return own;
}

step fill_and_cancel(caller* self, std::size_t /*round*/)
{
    const skein::queue own = co_await fill_own_queue(self);
    const skein::job_filter everything{.all = true};
    co_await own.cancel_many(everything);
}

step fill_and_move(caller* self, std::size_t /*round*/)
{
    const skein::queue own = co_await fill_own_queue(self);
    const skein::job_change move{.queue = "elsewhere"};
    const skein::job_filter everything{.all = true};
    co_await own.change_many(everything, move);
}

step fail_redrive_and_purge(caller* self, std::size_t /*round*/)
{
    const skein::queue own = self->db.queue(self->name);
    const skein::dead_letter_filter all_letters{.all = true};
    co_await own.enqueue(self->payload);
    skein::job first = co_await own.claim();
    co_await first.fail("refused");
    co_await own.dead_letters().redrive_many(all_letters);
    skein::job second = co_await own.claim();
    co_await second.fail("refused");
    co_await own.dead_letters().purge_many(all_letters);
}

step detach_and_attach(caller* self, std::size_t /*round*/)
{
    const skein::job_fence fence = self->job.value().detach();
    auto attached = co_await self->jobs.attach(fence);
    self->job = std::move(attached);
}

step run_step(caller* self, std::size_t round)
{
    co_await self->job.value().step(std::to_string(round), [] {});
}

step run_step_in_transaction(caller* self, std::size_t round)
{
    const std::string name = std::to_string(round);
    const auto work = [](skein::transaction& /*tx*/) {};
    co_await self->job.value().step(name, work);
}

step publish_and_purge(caller* self, std::size_t round)
{
    co_await publish_batch(self, round);
    co_await self->messages.purge(self->name);
}

step publish_and_skip(caller* self, std::size_t round)
{
    co_await publish(self, round);
    const auto first = co_await self->messages.peek(self->name);
    const skein::message_destination letters = skein::to_dead_letters{"skipped"};
    co_await self->messages.skip(self->name, first.value().seq, letters);
}

step publish_and_prune(caller* self, std::size_t /*round*/)
{
    const skein::stream own = self->db.stream(self->name);
    co_await own.publish(self->payload);
    const skein::event_retention none{.keep = 0};
    co_await own.prune(none);
}

step change_schedule(caller* self, std::size_t round)
{
    const std::string payload = std::to_string(round);
    const skein::schedule_change change{.payload = payload};
    co_await self->db.scheduler().change(self->name, change);
}

step read_row(caller* self, std::size_t /*round*/)
{
    const auto read = [](skein::read_transaction& tx) { tx.execute("SELECT 1"); };
    co_await self->db.read(read);
}

constexpr auto verbs = std::to_array<timed_verb>({
    {"queue::enqueue", enqueue},
    {"queue::enqueue_many, of 16", enqueue_batch},
    {"claim, and job::ack", claim_and_ack, enqueue},
    {"the same, awaiting the ack", claim_and_await_ack, enqueue},
    {"claim_many and ack_many, of 16", claim_and_ack_batch, enqueue_batch},
    {"claim, and job::retry", [](caller* self, std::size_t ) { return with_job(self, [](skein::job& job) { return job.retry(1h); }); }, enqueue},
    {"claim, and job::fail", [](caller* self, std::size_t ) { return with_job(self, [](skein::job& job) { return job.fail("refused"); }); }, enqueue},
    {"claim, and job::release", [](caller* self, std::size_t ) { return with_job(self, [](skein::job& job) { return job.release(); }); }, enqueue},
    {"claim, and job::snooze", [](caller* self, std::size_t ) { return with_job(self, [](skein::job& job) { return job.snooze(1h); }); }, enqueue},
    {"job::extend", [](caller* self, std::size_t ) { return await(self->job.value().extend(1h)); }, hold_job},
    {"job::save_checkpoint", [](caller* self, std::size_t round) { return await(self->job.value().save_checkpoint(std::to_string(round))); }, hold_job},
    {"job::step", run_step, hold_job},
    {"job::step, with a transaction", run_step_in_transaction, hold_job},
    {"job::detach, and queue::attach", detach_and_attach, hold_job},
    {"a row and its job, in a transaction", write_row_and_job},
    {"claim, then a row and the ack", write_row_and_ack, enqueue},
    {"enqueue, claim, ack, and results::wait", await_result},
    {"results::save", [](caller* self, std::size_t round) { return await(self->db.results().save(self->id(round), self->payload)); }, enqueue},
    {"results::get", [](caller* self, std::size_t round) { return await(self->db.results().get(self->id(round))); }, enqueue},
    {"queue::change", [](caller* self, std::size_t round) { return await(self->jobs.change(self->id(round), {.priority = 1})); }, enqueue},
    {"queue::cancel", [](caller* self, std::size_t round) { return await(self->jobs.cancel(self->id(round))); }, enqueue},
    {"enqueue_many of 16, and queue::cancel_many", fill_and_cancel},
    {"enqueue_many of 16, and queue::change_many", fill_and_move},
    {"queue::request_stop, again", [](caller* self, std::size_t ) { return await(self->jobs.request_stop(self->job.value().id())); }, hold_job},
    {"queue::pause, and resume", pause_and_resume},
    {"queue::replace_settings, of a key", [](caller* self, std::size_t round) { return await(self->jobs.replace_settings(self->name, {.concurrency = std::ssize(self->ids) - static_cast<std::int64_t>(round)})); }, enqueue},
    {"queue::sweep_expired, with nothing to do", [](caller* self, std::size_t ) { return await(self->jobs.sweep_expired()); }, enqueue},
    {"dead_letters::redrive", [](caller* self, std::size_t round) { return await(self->jobs.dead_letters().redrive(self->id(round))); }, make_dead_letter},
    {"dead_letters::purge", [](caller* self, std::size_t round) { return await(self->jobs.dead_letters().purge(self->id(round))); }, make_dead_letter},
    {"a job that fails twice, with redrive_many and purge_many", fail_redrive_and_purge},
    {"database::signal", [](caller* self, std::size_t round) { return await(self->db.signal(self->name + '-' + std::to_string(round))); }},
    {"database::replace_signal", [](caller* self, std::size_t round) { return await(self->db.replace_signal(self->name, std::to_string(round))); }},
    {"database::cancel_with_descendants", [](caller* self, std::size_t round) { return await(self->db.cancel_with_descendants(self->id(round))); }, enqueue},
    {"transport::publish", publish},
    {"transport::publish_many, of 16", publish_batch},
    {"claim, and message::ack", claim_message_and_ack, publish},
    {"the same, awaiting that ack", claim_message_and_await_ack, publish},
    {"claim_many and ack_many, of 1 message", claim_and_ack_messages, publish},
    {"claim, and message::nack", [](caller* self, std::size_t ) { return with_message(self, [](skein::message& held) { return held.nack(); }); }, publish},
    {"claim, and message::snooze", [](caller* self, std::size_t ) { return with_message(self, [](skein::message& held) { return held.snooze(); }); }, publish},
    {"claim, and message::fail", [](caller* self, std::size_t ) { return with_message(self, [](skein::message& held) { return held.fail("refused", skein::to_dead_letters{"failed"}); }); }, publish},
    {"message::extend", [](caller* self, std::size_t ) { return await(self->message.value().extend(1h)); }, hold_message},
    {"transport::unpark, of a free group", [](caller* self, std::size_t ) { return await(self->messages.unpark(self->name)); }, publish},
    {"publish_many of 16, and transport::purge", publish_and_purge},
    {"publish, peek, and transport::skip", publish_and_skip},
    {"stream::publish", publish_event},
    {"stream::publish_many, of 16", publish_event_batch},
    {"consumer::next, and save", read_event_and_save, publish_for_consumer},
    {"publish, and stream::prune", publish_and_prune},
    {"channel::notify", notify},
    {"notify, and listener::next", notify_and_receive},
    {"named_lock::acquire, and release", take_lock},
    {"lock_guard::renew, within a second", [](caller* self, std::size_t ) { return await(self->guard.value().renew()); }, hold_lock},
    {"rate_limit::take", [](caller* self, std::size_t ) { return await(self->limit.take()); }},
    {"rate_limit::take, of one limit", [](caller* self, std::size_t ) { return await(self->shared_limit.take()); }},
    {"scheduler::add, and remove", add_and_remove_schedule},
    {"scheduler::pause, and resume", pause_and_resume_schedule, add_schedule},
    {"scheduler::change", change_schedule, add_schedule},
    {"scheduler::run_now", [](caller* self, std::size_t ) { return await(self->db.scheduler().run_now(self->name)); }, add_schedule},
    {"queue::find", [](caller* self, std::size_t round) { return await(self->jobs.find(self->id(round))); }, enqueue},
    {"queue::list", [](caller* self, std::size_t ) { return await(self->jobs.list()); }, enqueue},
    {"queue::counts", [](caller* self, std::size_t ) { return await(self->jobs.counts()); }, enqueue},
    {"queue::count", [](caller* self, std::size_t ) { return await(self->jobs.count({})); }, enqueue},
    {"queue::key_counts", [](caller* self, std::size_t ) { return await(self->jobs.key_counts()); }, enqueue},
    {"queue::next_due", [](caller* self, std::size_t ) { return await(self->jobs.next_due()); }, enqueue},
    {"queue::is_paused", [](caller* self, std::size_t ) { return await(self->jobs.is_paused()); }, enqueue},
    {"queue::settings", [](caller* self, std::size_t ) { return await(self->jobs.settings()); }, enqueue},
    {"queue::usage", [](caller* self, std::size_t ) { return await(self->jobs.usage()); }, enqueue},
    {"queue::list_finished", [](caller* self, std::size_t ) { return await(self->jobs.list_finished()); }, enqueue},
    {"queue::configured_keys", [](caller* self, std::size_t ) { return await(self->jobs.configured_keys()); }, enqueue},
    {"queue::count_excess", [](caller* self, std::size_t ) { return await(self->jobs.count_excess({})); }, enqueue},
    {"dead_letters::find", [](caller* self, std::size_t round) { return await(self->jobs.dead_letters().find(self->id(round))); }, make_dead_letter},
    {"dead_letters::list", [](caller* self, std::size_t ) { return await(self->jobs.dead_letters().list()); }, make_dead_letter},
    {"dead_letters::count", [](caller* self, std::size_t ) { return await(self->jobs.dead_letters().count({})); }, make_dead_letter},
    {"dead_letters::errors", [](caller* self, std::size_t ) { return await(self->jobs.dead_letters().errors()); }, make_dead_letter},
    {"database::read", read_row},
    {"database::search_jobs", [](caller* self, std::size_t ) { return await(self->db.search_jobs({.text = "absent"})); }, enqueue},
    {"database::preview_removal", [](caller* self, std::size_t round) { return await(self->db.preview_removal(std::span(self->ids).subspan(round, 1))); }, enqueue},
    {"database::history", [](caller* self, std::size_t ) { return await(self->db.history()); }, enqueue},
    {"database::explain_job", [](caller* self, std::size_t round) { return await(self->db.explain_job(self->id(round))); }, enqueue},
    {"database::find_workflow", [](caller* self, std::size_t round) { return await(self->db.find_workflow(self->id(round))); }, enqueue},
    {"database::find_signal", [](caller* self, std::size_t ) { return await(self->db.find_signal(self->name)); }, enqueue},
    {"database::queues", [](caller* self, std::size_t ) { return await(self->db.queues()); }, enqueue},
    {"database::workers", [](caller* self, std::size_t ) { return await(self->db.workers()); }, enqueue},
    {"database::inspect", [](caller* self, std::size_t ) { return await(self->db.inspect()); }, enqueue},
    {"database::check", [](caller* self, std::size_t ) { return await(self->db.check()); }, enqueue},
    {"database::maintain_once", [](caller* self, std::size_t ) { return await(self->db.maintain_once()); }, enqueue},
    {"database::repair_queues, with nothing to do", [](caller* self, std::size_t ) { return await(self->db.repair_queues()); }, enqueue},
    {"transport::repair, with nothing to do", [](caller* self, std::size_t ) { return await(self->messages.repair()); }, publish},
    {"transport::peek", [](caller* self, std::size_t ) { return await(self->messages.peek(self->name)); }, publish},
    {"transport::messages", [](caller* self, std::size_t ) { return await(self->messages.messages(self->name)); }, publish},
    {"transport::groups", [](caller* self, std::size_t ) { return await(self->messages.groups()); }, publish},
    {"transport::counts", [](caller* self, std::size_t ) { return await(self->messages.counts()); }, publish},
    {"stream::read_since", [](caller* self, std::size_t ) { return await(self->events.read_since(0)); }, publish_event},
    {"stream::last_offset", [](caller* self, std::size_t ) { return await(self->events.last_offset()); }, publish_event},
    {"stream::backlog", [](caller* self, std::size_t ) { return await(self->events.backlog(self->name)); }, publish_for_consumer},
    {"stream::consumers", [](caller* self, std::size_t ) { return await(self->events.consumers()); }, publish_for_consumer},
    {"named_lock::holder", [](caller* self, std::size_t ) { return await(self->lock.holder()); }, hold_lock},
    {"scheduler::find", [](caller* self, std::size_t ) { return await(self->db.scheduler().find(self->name)); }, add_schedule},
    {"scheduler::next_due", [](caller* self, std::size_t ) { return await(self->db.scheduler().next_due()); }, add_schedule},
    {"scheduler::list", [](caller* self, std::size_t ) { return await(self->db.scheduler().list()); }, add_schedule},
});

} // namespace

std::span<const timed_verb> all_verbs()
{
    return verbs;
}

} // namespace benchmarks
