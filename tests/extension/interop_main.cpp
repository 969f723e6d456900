// The program behind the tests in hosts/: it uses the C++ interface on a file that a host of
// the loadable extension uses too.
//
//     skein_interop <database>
//
// It reads commands from its input, a line each, their words separated by spaces; the last word may
// contain spaces. Each is answered with one line; "wait <command>" with two: "waiting", once it
// waits, and the answer. The next command is read when the one before has been answered. Its wall
// clock is the machine's, until "serve" puts it forward.

#include "support/asio.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <thread>
#include <utility>

namespace {

using namespace std::chrono_literals;
using wall_time = skein::clock::wall_time;
using answer = asio::awaitable<std::string>;

/// The machine's clock, except that the wall clock can be put forward. It does not stand still:
/// what a host enqueues now is due now.
class forward_clock final : public skein::clock {
public:
    void put_forward(std::chrono::seconds distance) { distance_ = distance; }

    wall_time wall_now() const noexcept override { return machine_->wall_now() + distance_.load(); }
    std::chrono::steady_clock::time_point steady_now() const noexcept override
    {
        return machine_->steady_now();
    }
    std::unique_ptr<skein::alarm> make_alarm(asio::any_io_executor executor) override
    {
        return machine_->make_alarm(std::move(executor));
    }

private:
    std::shared_ptr<skein::clock> machine_ = skein::system_clock();
    std::atomic<std::chrono::seconds> distance_{0s};
};

/// The words of a command, in their order.
class words {
public:
    explicit words(const std::string& line) : rest_(line) {}

    std::string next()
    {
        std::string word;
        rest_ >> word;
        return word;
    }
    std::int64_t number() { return std::stoll(next()); }
    std::chrono::seconds seconds() { return std::chrono::seconds{number()}; }
    std::string rest()
    {
        std::string text;
        std::getline(rest_ >> std::ws, text);
        return text;
    }

private:
    std::istringstream rest_;
};

/// What the commands share.
struct session {
    explicit session(const std::string& path)
        : clock(std::make_shared<forward_clock>()), database(path, {.clock = clock})
    {
    }

    std::shared_ptr<forward_clock> clock;
    skein::database database;
    std::map<std::int64_t, skein::job_fence> jobs;
    std::map<std::string, std::unique_ptr<skein::listener>> listeners;
    std::map<std::string, std::unique_ptr<skein::consumer>> consumers;
    std::map<std::string, skein::lock_guard> locks;
    bool is_scheduling = false;
};

std::string yes_or_no(bool is_so)
{
    return is_so ? "yes" : "no";
}

// Jobs

answer enqueue(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const std::string payload = arguments.rest();
    const skein::enqueued_job job = co_await queue.enqueue(payload, {.max_attempts = 3});
    co_return std::to_string(job.id);
}

std::string told(const skein::enqueued_job& job)
{
    return std::to_string(job.id) + (job.is_created() ? " created" : " not created");
}

answer enqueue_unique(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const std::string key = arguments.next();
    const std::string payload = arguments.rest();
    const skein::enqueued_job job = co_await queue.enqueue(payload, {.unique = {.key = key}});
    co_return told(job);
}

answer enqueue_limited(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const std::string key = arguments.next();
    const std::string payload = arguments.rest();
    const skein::enqueued_job job = co_await queue.enqueue(payload, {.concurrency = {.key = key}});
    co_return told(job);
}

answer pause(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const bool has_changed = co_await queue.pause();
    co_return yes_or_no(has_changed);
}

answer request_stop(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const bool is_requested = co_await queue.request_stop(arguments.number());
    co_return yes_or_no(is_requested);
}

std::string keep(session& with, skein::job job)
{
    const std::string text = std::to_string(job.id()) + " " +
                             std::to_string(job.fence().claim_number()) + " " +
                             std::string(job.payload());
    const std::int64_t id = job.id();
    with.jobs[id] = job.detach();
    return text;
}

answer claim(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const std::string worker = arguments.next();
    skein::job job = co_await queue.claim(worker);
    co_return keep(with, std::move(job));
}

answer try_claim(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    const std::string worker = arguments.next();
    auto job = co_await queue.try_claim({.worker = worker});
    co_return job ? keep(with, std::move(*job)) : "nothing";
}

/// A claim that another program has made.
answer adopt(session& with, words arguments)
{
    const std::int64_t id = arguments.number();
    const std::string worker = arguments.next();
    with.jobs[id] = skein::job_fence(id, worker, arguments.number());
    co_return "adopted";
}

answer ack(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    std::optional<skein::job> job = co_await queue.attach(with.jobs.at(arguments.number()));
    if (!job) {
        co_return "no";
    }
    const bool is_done = co_await job->ack();
    co_return yes_or_no(is_done);
}

answer retry(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    std::optional<skein::job> job = co_await queue.attach(with.jobs.at(arguments.number()));
    if (!job) {
        co_return "stale";
    }
    const skein::retry_outcome outcome = co_await job->retry(0s, "tried in C++");
    co_return outcome == skein::retry_outcome::dead ? "dead"
    : outcome == skein::retry_outcome::waiting      ? "waiting again"
                                                    : "stale";
}

answer fail(session& with, words arguments)
{
    const skein::queue queue = with.database.queue(arguments.next());
    std::optional<skein::job> job = co_await queue.attach(with.jobs.at(arguments.number()));
    if (!job) {
        co_return "no";
    }
    const bool is_done = co_await job->fail("failed in C++");
    co_return yes_or_no(is_done);
}

answer save_result(session& with, words arguments)
{
    const std::int64_t id = arguments.number();
    const std::string text = arguments.rest();
    const skein::results results = with.database.results();
    co_await results.save(id, text);
    co_return "saved";
}

answer end_of_job(session& with, words arguments)
{
    const skein::results results = with.database.results();
    const skein::job_end end = co_await results.wait(arguments.number());
    co_return end.result ? *end.result
    : end.died_at        ? "dead: " + end.last_error.value_or("")
                         : "gone";
}

// Groups. Both programs exchange fences through the table "handed".

answer send(session& with, words arguments)
{
    const skein::transport transport = with.database.transport();
    const std::string group = arguments.next();
    const std::string payload = arguments.rest();
    co_await transport.publish(group, payload);
    co_return "sent";
}

void hand_over(skein::transaction& tx, const skein::message_fence& fence)
{
    SQLite::Statement insert(tx.sqlite(), "INSERT INTO handed VALUES (?, ?, ?)");
    insert.bind(1, fence.seq());
    insert.bind(2, fence.group());
    insert.bind(3, fence.token());
    insert.exec();
}

answer receive(session& with, words arguments)
{
    const skein::transport transport = with.database.transport();
    const std::string worker = arguments.next();
    skein::message message = co_await transport.claim(worker);
    const std::string text = std::string(message.group()) + " " + std::string(message.payload());
    const skein::message_fence fence = message.detach();
    const auto hand = [&](skein::transaction& tx) { hand_over(tx, fence); };
    co_await with.database.transaction(hand);
    co_return text;
}

skein::message_fence last_handed(skein::transaction& tx)
{
    SQLite::Statement last(tx.sqlite(), "SELECT * FROM handed ORDER BY rowid DESC LIMIT 1");
    last.executeStep();
    return {last.getColumn(0).getInt64(), last.getColumn(1).getString(),
            last.getColumn(2).getString()};
}

answer finish(session& with, words /*given*/)
{
    const skein::transport transport = with.database.transport();
    const skein::message_fence fence = co_await with.database.transaction(last_handed);
    std::optional<skein::message> message = co_await transport.attach(fence);
    if (!message) {
        co_return "no";
    }
    const bool is_done = co_await message->ack();
    co_return yes_or_no(is_done);
}

// Streams and notifications

answer publish(session& with, words arguments)
{
    const skein::stream stream = with.database.stream(arguments.next());
    const std::string payload = arguments.rest();
    const std::int64_t offset = co_await stream.publish(payload);
    co_return std::to_string(offset);
}

answer subscribe(session& with, words arguments)
{
    const skein::stream stream = with.database.stream(arguments.next());
    const std::string name = arguments.next();
    skein::consumer fresh = co_await stream.consumer(name);
    with.consumers[name] = std::make_unique<skein::consumer>(std::move(fresh));
    co_return std::to_string(with.consumers[name]->offset());
}

/// Also saves the offset.
answer consume(session& with, words arguments)
{
    skein::consumer& consumer = *with.consumers.at(arguments.next());
    const skein::stream_event event = co_await consumer.next();
    co_await consumer.save();
    co_return std::to_string(event.offset) + " " + event.payload;
}

answer notify(session& with, words arguments)
{
    const std::string channel = arguments.next();
    const std::string payload = arguments.rest();
    const std::int64_t id = co_await with.database.channel(channel).notify(payload);
    co_return std::to_string(id);
}

answer listen(session& with, words arguments)
{
    const std::string channel = arguments.next();
    skein::listener fresh = co_await with.database.channel(channel).listen();
    with.listeners[channel] = std::make_unique<skein::listener>(std::move(fresh));
    co_return "listening";
}

answer hear(session& with, words arguments)
{
    skein::listener& listener = *with.listeners.at(arguments.next());
    const skein::notification heard = co_await listener.next();
    co_return std::to_string(heard.id) + " " + heard.payload;
}

// Locks and limits

answer lock(session& with, words arguments)
{
    const std::string name = arguments.next();
    const skein::named_lock requested_lock = with.database.lock(name, 300s);
    skein::lock_guard guard = co_await requested_lock.acquire();
    const std::int64_t fence = guard.fence().value_or(skein::lock_fence()).number();
    with.locks[name] = std::move(guard);
    co_return "fence " + std::to_string(fence);
}

answer try_lock(session& with, words arguments)
{
    const skein::named_lock requested_lock = with.database.lock(arguments.next());
    const auto guard = co_await requested_lock.try_acquire();
    co_return guard ? "held" : "taken";
}

answer holder(session& with, words arguments)
{
    const skein::named_lock asked = with.database.lock(arguments.next());
    const auto found = co_await asked.holder();
    co_return found
        ? found->owner + " fence " + to_string(found->fence.value_or(skein::lock_fence()))
        : "nobody";
}

answer renew(session& with, words arguments)
{
    const bool is_ours = co_await with.locks.at(arguments.next()).renew();
    co_return yes_or_no(is_ours);
}

answer release(session& with, words arguments)
{
    const bool was_ours = co_await with.locks.at(arguments.next()).release();
    co_return yes_or_no(was_ours);
}

answer take(session& with, words arguments)
{
    const std::string name = arguments.next();
    const std::int64_t permits = arguments.number();
    const std::chrono::seconds per = arguments.seconds();
    const skein::rate_limit limit =
        with.database.rate_limit(name, skein::fixed_window(permits, per));
    const skein::permit_outcome permit = co_await limit.try_take();
    const bool is_allowed = permit.is_taken;
    co_return yes_or_no(is_allowed);
}

// Schedules

answer schedule(session& with, words arguments)
{
    const std::string name = arguments.next();
    const std::string queue = arguments.next();
    const skein::scheduler scheduler = with.database.scheduler();
    const std::string expression = arguments.rest();
    co_await scheduler.add(name, queue, expression, "\"scheduled in C++\"");
    co_return "added";
}

void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

/// Until everything due within this many seconds has been served, by whichever program.
answer serve(session& with, words arguments)
{
    const skein::scheduler scheduler = with.database.scheduler();
    asio::steady_timer timer(co_await asio::this_coro::executor);
    with.clock->put_forward(arguments.seconds());
    if (!std::exchange(with.is_scheduling, true)) {
        asio::co_spawn(timer.get_executor(), scheduler.run(), rethrow);
    }
    while (true) {
        const auto next_due = co_await scheduler.next_due();
        if (!next_due || *next_due > with.clock->wall_now()) {
            co_return "served";
        }
        timer.expires_after(1ms);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

const std::map<std::string, answer (*)(session&, words)> commands{
    {"enqueue", enqueue},
    {"enqueue_unique", enqueue_unique},
    {"enqueue_limited", enqueue_limited},
    {"pause", pause},
    {"request_stop", request_stop},
    {"claim", claim},
    {"try_claim", try_claim},
    {"adopt", adopt},
    {"ack", ack},
    {"retry", retry},
    {"fail", fail},
    {"save_result", save_result},
    {"end_of_job", end_of_job},
    {"send", send},
    {"receive", receive},
    {"finish", finish},
    {"publish", publish},
    {"subscribe", subscribe},
    {"consume", consume},
    {"notify", notify},
    {"listen", listen},
    {"hear", hear},
    {"lock", lock},
    {"try_lock", try_lock},
    {"holder", holder},
    {"renew", renew},
    {"release", release},
    {"take", take},
    {"schedule", schedule},
    {"serve", serve}};

/// The database runs one operation after the other: what was begun before has found nothing by the
/// time that this ends.
asio::awaitable<void> let_others_begin(session& with)
{
    co_await with.database.queues();
}

void say(const std::string& line)
{
    std::cout << line << '\n' << std::flush;
}

std::string run(asio::io_context& context, session& with, words arguments)
{
    std::string name = arguments.next();
    const bool is_waiting = name == "wait";
    if (is_waiting) {
        name = arguments.next();
    }
    auto answered =
        asio::co_spawn(context, commands.at(name)(with, std::move(arguments)), asio::use_future);
    if (is_waiting) {
        asio::co_spawn(context, let_others_begin(with), asio::use_future).get();
        const bool is_early = answered.wait_for(0s) == std::future_status::ready;
        say(is_early ? "not waiting" : "waiting");
    }
    return answered.get();
}

} // namespace

int main(int count, char** arguments)
{
    if (count != 2) {
        return 2;
    }
    session current(arguments[1]);
    asio::io_context context;
    const auto working = asio::make_work_guard(context);
    const std::jthread worker([&] { context.run(); });
    for (std::string line; std::getline(std::cin, line);) {
        try {
            say(run(context, current, words(line)));
        } catch (const std::exception& failure) {
            say(std::string("error: ") + failure.what());
        }
    }
    context.stop();
}
