#include "process/verbs.hpp"
#include "support/asio.hpp"
#include "support/platform/process.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/manual_clock.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <csignal>
#include <stop_token>

#include SKEIN_ASIO_HEADER(signal_set.hpp)

namespace skein::process {

namespace {

using namespace std::chrono_literals;

/// Requests a stop when the process gets SIGTERM.
class stop_at_sigterm {
public:
    explicit stop_at_sigterm(const asio::any_io_executor& executor) : signals_(executor, SIGTERM)
    {
        signals_.async_wait([stopper = stopper_](asio_error_code failure, int) mutable {
            if (!failure) {
                stopper.request_stop();
            }
        });
    }

    [[nodiscard]] std::stop_token token() const { return stopper_.get_token(); }

private:
    std::stop_source stopper_;
    asio::signal_set signals_;
};

/// Works on the queue 'q', and records each run.
/// Arguments: the file, `concurrency`, and the lease in seconds.
asio::awaitable<void> work_on_jobs(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const std::chrono::seconds lease_length{std::stoi(args.at(2))};
    const queue jobs = db.queue("q", {.visibility = lease_length});
    const auto handler = [&](job& taken, std::int64_t number) -> asio::awaitable<std::int64_t> {
        const auto note = [&](transaction& tx) {
            SQLite::Statement insert(tx.sqlite(), "INSERT INTO runs (job, attempt) VALUES (?, ?)");
            insert.bind(1, taken.id());
            insert.bind(2, taken.attempt());
            insert.exec();
        };
        co_await db.transaction(note);
        co_return number;
    };
    const auto executor = co_await asio::this_coro::executor;
    const stop_at_sigterm stop(executor);
    say("ready");
    co_await run(jobs, handler, {.concurrency = std::stoul(args.at(1))}, stop.token());
}

/// Records that it has run, and whether another message of its group was being handled. Every third
/// one fails for good, and "deadly" kills the process.
asio::awaitable<void> note_message(const database& db, const message& taken)
{
    const std::string group(taken.group());
    const std::string payload(taken.payload());
    const auto note = [&](transaction& tx) {
        SQLite::Statement insert(tx.sqlite(),
                                 "INSERT INTO handled (grp, payload, is_alone) SELECT ?1, ?2,"
                                 " NOT EXISTS (SELECT 1 FROM handled WHERE grp = ?1 AND NOT done)");
        insert.bind(1, group);
        insert.bind(2, payload);
        insert.exec();
    };
    co_await db.transaction(note);
    if (payload == "deadly") {
        support::kill_this_process();
    }
    const auto end = [&](transaction& tx) {
        SQLite::Statement update(tx.sqlite(), "UPDATE handled SET done = 1 WHERE grp = ?1");
        update.bind(1, group);
        update.exec();
    };
    co_await db.transaction(end);
    if (std::stoi(payload) % 3 == 0) {
        throw permanent_failure("a multiple of three");
    }
}

/// Works on the transport with this concurrency.
asio::awaitable<void> run_on_messages(arguments args)
{
    const database db(args.at(0), patient(durability::off));
    const auto handler = [&](message& taken) { return note_message(db, taken); };
    const message_worker_options options{
        .concurrency = std::stoul(args.at(1)),
        .failures = {.destination = to_dead_letters{"q"}, .max_attempts = 2}};
    const auto executor = co_await asio::this_coro::executor;
    const stop_at_sigterm stop(executor);
    say("ready");
    co_await run(db.transport(), handler, options, stop.token());
}

/// Works on the queue 'q' until nothing is left to do at once; one of its jobs kills the process.
/// The first start enqueues the jobs. Each restart is an hour later, when the leases have lapsed.
/// Arguments: the file, the restarts, `concurrency`, `prefetch` or "batches", and `max_attempts`.
asio::awaitable<void> work_until_crash(arguments args)
{
    const int restarts = std::stoi(args.at(1));
    const auto clock = std::make_shared<testing::manual_clock>();
    clock->advance(std::chrono::hours{restarts});
    asio::io_context context;
    const database db(context.get_executor(), args.at(0),
                      {.durability = durability::off, .clock = clock});
    const queue jobs = db.queue("q");
    const auto settle = [&](auto work) {
        asio::co_spawn(context, std::move(work),
                       [](std::exception_ptr failure, auto...) { rethrow(std::move(failure)); });
        context.restart();
        context.poll();
    };
    for (int number = 0; restarts == 0 && number < 30; ++number) {
        settle(jobs.enqueue(std::to_string(number), {.max_attempts = std::stoi(args.at(4))}));
    }
    const auto handler = [](std::string_view payload) -> asio::awaitable<void> {
        if (payload == "4") {
            support::kill_this_process();
        }
        co_return;
    };
    const auto batch_handler = [&](batch<>& taken) -> asio::awaitable<void> {
        for (const batch_item<>& item : taken) {
            co_await handler(item.payload());
        }
    };
    std::stop_source stopper;
    worker_options options{.concurrency = std::stoul(args.at(2))};
    if (args.at(3) == "batches") {
        settle(run(jobs, batched(batch_handler, {.max_size = 10}), options, stopper.get_token()));
    } else {
        options.prefetch = std::stoul(args.at(3));
        settle(run(jobs, handler, options, stopper.get_token()));
    }
    stopper.request_stop();
    context.poll();
    co_return;
}

} // namespace

verbs worker_verbs()
{
    return {{"worker.crash", work_until_crash},
            {"worker.jobs", work_on_jobs},
            {"worker.messages", run_on_messages}};
}

} // namespace skein::process
