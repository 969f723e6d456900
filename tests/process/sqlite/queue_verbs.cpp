#include "process/verbs.hpp"

#include "process/sqlite/commit_if_ours.hpp"
#include "support/asio.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

namespace skein::process {

namespace {

using namespace std::chrono_literals;

// The first four open the file together with other processes, and may find tables of an older
// shape.

asio::awaitable<void> enqueue(arguments args)
{
    wait_for_the_others();
    const database db(args.at(0), patient());
    const queue jobs = db.queue("q");
    const enqueued_job enqueued = co_await jobs.enqueue(R"("new")");
    say("enqueued ", enqueued.id);
}

asio::awaitable<void> claim(arguments args)
{
    wait_for_the_others();
    const database db(args.at(0), patient());
    const queue jobs = db.queue("q");
    std::optional<job> claimed = co_await jobs.try_claim({.worker = "w"});
    if (!claimed) {
        say("none");
        co_return;
    }
    const bool is_ours = co_await claimed->ack();
    say(is_ours ? "done " : "stale ", claimed->id());
}

asio::awaitable<void> save_result(arguments args)
{
    wait_for_the_others();
    const database db(args.at(0), patient());
    const results kept = db.results();
    co_await kept.save(1, R"("saved")");
    say("saved");
}

asio::awaitable<void> look_for_result(arguments args)
{
    wait_for_the_others();
    const database db(args.at(0), patient());
    const results kept = db.results();
    const auto end = co_await kept.wait_within(0s, 2);
    say(end ? "ended" : "live");
}

/// Acknowledges the job and records that in the table `account`, or does neither.
void finish(transaction& tx, const queue& from, job& done)
{
    from.ack_many(tx, {&done, 1});
    SQLite::Statement note(tx.sqlite(), "INSERT INTO account (job, attempt) VALUES (?, ?)");
    note.bind(1, done.id());
    note.bind(2, done.attempt());
    note.exec();
}

/// Works until no job has come for longer than the leases of killed workers last.
asio::awaitable<void> work(database db)
{
    const queue all = db.queue("q", {.visibility = 1s, .max_attempts = 1'000'000});
    std::vector<job> jobs;
    do {
        jobs = co_await all.claim_many_within(3s, 4);
        for (job& job : jobs) {
            const auto finishing = [&](transaction& tx) { finish(tx, all, job); };
            const bool is_ours = co_await commit_if_ours(db, finishing);
            say(is_ours ? "done" : "stale");
        }
    } while (!jobs.empty());
}

/// Runs this many claimers on this thread.
asio::awaitable<void> work(arguments args)
{
    const auto executor = co_await asio::this_coro::executor;
    const database db(executor, args.at(0), patient(durability::off));
    for (int iteration = 1; iteration < std::stoi(args.at(1)); ++iteration) {
        asio::co_spawn(executor, work(db), rethrow);
    }
    co_await work(db);
}

/// Holds the database: closed earlier, it would refuse the operation.
asio::awaitable<void> enqueue_unique(database db)
{
    const queue jobs = db.queue("q");
    const enqueue_options options{.unique = {.key = "k"}};
    const enqueued_job done = co_await jobs.enqueue("1", options);
    say(done.is_created() ? "created " : "skipped ", done.id);
}

/// This many at once.
asio::awaitable<void> enqueue_unique(arguments args)
{
    wait_for_the_others();
    const auto executor = co_await asio::this_coro::executor;
    const database db(executor, args.at(0), patient());
    for (int iteration = 1; iteration < std::stoi(args.at(1)); ++iteration) {
        asio::co_spawn(executor, enqueue_unique(db), rethrow);
    }
    co_await enqueue_unique(db);
}

asio::awaitable<void> pause_queue(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const queue jobs = db.queue("q");
    const bool has_changed = co_await jobs.pause();
    say(has_changed ? "changed" : "as before");
}

asio::awaitable<void> resume_queue(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const queue jobs = db.queue("q");
    const bool has_changed = co_await jobs.resume();
    say(has_changed ? "changed" : "as before");
}

/// Works on one job until the process ends.
asio::awaitable<void> hang(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const queue jobs = db.queue("q", {.visibility = 1s});
    const auto handler = [](job& taken) -> asio::awaitable<void> {
        say(taken.id());
        co_await pause(24h);
    };
    co_await run(jobs, handler, {.concurrency = 1});
}

/// Counts on from the checkpoint of its job, and saves each number before printing it.
asio::awaitable<void> count(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const queue jobs = db.queue("q", {.visibility = 1s});
    job taken = co_await jobs.claim();
    int number = std::stoi(std::string(taken.checkpoint().value_or("0")));
    say(number);
    bool is_ours = true;
    while (is_ours) {
        const std::string next = std::to_string(++number);
        is_ours = co_await taken.save_checkpoint(next);
        say(next);
    }
}

} // namespace

verbs queue_verbs()
{
    return {{"queue.enqueue", enqueue},
            {"queue.claim", claim},
            {"queue.save_result", save_result},
            {"queue.look_for_result", look_for_result},
            {"queue.work", work},
            {"queue.enqueue_unique", enqueue_unique},
            {"queue.pause", pause_queue},
            {"queue.resume", resume_queue},
            {"queue.hang", hang},
            {"queue.count", count}};
}

} // namespace skein::process
