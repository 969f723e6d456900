#include "process/told_scheduler.hpp"
#include "process/verbs.hpp"
#include "support/asio.hpp"

#include <skein/postgres/open.hpp>
#include <skein/postgres/transfer.hpp>

#include <libpq-fe.h>

#include <memory>
#include <optional>
#include <stdexcept>

namespace skein::process {

namespace {

using namespace std::chrono_literals;

/// The tables `begun` and `done` of the test, written on a connection of their own.
class ledger {
public:
    ledger(const std::string& connection, const std::string& schema)
        : handle_(PQconnectdb(connection.c_str()), PQfinish)
    {
        run("SET search_path TO \"" + schema + '"');
    }

    void begin(std::int64_t id, std::int64_t attempt) const
    {
        run("INSERT INTO begun VALUES (" + std::to_string(id) + ", " + std::to_string(attempt) +
            ')');
    }

    void finish(std::int64_t id) const
    {
        run("INSERT INTO done VALUES (" + std::to_string(id) + ')');
    }

    /// Fails if another holder of a lock has entered and not left, or if one with a higher fence
    /// was there before. Killed holders leave.
    void enter(std::int64_t fence) const
    {
        run("DO $$ BEGIN IF NOT pg_try_advisory_lock(hashtext(current_schema())) THEN"
            " RAISE 'there are two holders'; END IF; INSERT INTO begun SELECT " +
            std::to_string(fence) +
            ", 1 WHERE NOT EXISTS (SELECT FROM begun WHERE id >= " + std::to_string(fence) +
            "); IF NOT FOUND THEN RAISE 'the fence has not risen'; END IF; END $$");
    }

    void leave() const { run("DO $$ BEGIN PERFORM pg_advisory_unlock_all(); END $$"); }

private:
    void run(const std::string& statement) const
    {
        const std::unique_ptr<PGresult, void (*)(PGresult*)> found(
            PQexec(handle_.get(), statement.c_str()), PQclear);
        if (PQresultStatus(found.get()) != PGRES_COMMAND_OK) {
            throw std::runtime_error(PQerrorMessage(handle_.get()));
        }
    }

    std::unique_ptr<PGconn, void (*)(PGconn*)> handle_;
};

asio::awaitable<std::vector<job>> claim_on_server(queue from)
{
    return from.claim_many_within(3s, 4);
}
asio::awaitable<std::vector<message>> claim_on_server(transport from)
{
    return from.claim_many_within(3s, 4);
}

std::int64_t number_of(const job& which)
{
    return which.id();
}
std::int64_t number_of(const message& which)
{
    return which.seq();
}

/// Works until nothing has come for longer than the leases of killed workers last. It holds the
/// database, which would otherwise be closed when the first one ends.
template <class Handle>
asio::awaitable<void> work_on_server(database /*open*/, Handle from,
                                     std::shared_ptr<const ledger> notes)
{
    while (true) {
        auto taken = co_await claim_on_server(from);
        if (taken.empty()) {
            co_return;
        }
        for (auto& claimed_job : taken) {
            notes->begin(number_of(claimed_job), claimed_job.attempt());
            const bool is_ours = co_await claimed_job.ack();
            if (is_ours) {
                notes->finish(number_of(claimed_job));
            }
            say(is_ours ? "done" : "stale");
        }
    }
}

/// Works with 4 claimers on the queue "q" or on the transport.
asio::awaitable<void> work_on_server(arguments args)
{
    const auto executor = co_await asio::this_coro::executor;
    const std::string& schema = args.at(1);
    const database db = postgres::open(executor, args.at(0), {.postgres = {.schema = schema}});
    const auto notes = std::make_shared<const ledger>(args.at(0), schema);
    const queue jobs = db.queue("q", {.visibility = 1s, .max_attempts = 1'000'000});
    const transport messages = db.transport({.visibility = 1s});
    for (int iteration = 0; iteration != 4; ++iteration) {
        asio::co_spawn(executor,
                       args.at(2) == "jobs" ? work_on_server(db, jobs, notes)
                                            : work_on_server(db, messages, notes),
                       rethrow);
    }
}

/// Takes a lock this many times.
asio::awaitable<void> take_lock(arguments args)
{
    const database db = postgres::open(args.at(0), {.postgres = {.schema = args.at(1)}});
    const ledger notes(args.at(0), args.at(1));
    // The lease must outlast the slow first calls of a process, or a second holder rightly enters.
    const named_lock lock = db.lock("l", 10s);
    for (int left = std::stoi(args.at(2)); left != 0; --left) {
        lock_guard guard = co_await lock.acquire();
        notes.enter(guard.fence().value().number());
        say("alone");
        notes.leave();
        co_await guard.release();
    }
}

/// Tries to take this many permits of a limit of 100 in a lifetime.
asio::awaitable<void> take_permits(arguments args)
{
    const database db = postgres::open(args.at(0), {.postgres = {.schema = args.at(1)}});
    const bool is_paced = args.at(2) == "paced";
    const duration per = 24h * 32;
    const rate_limit_options options =
        is_paced ? rate_limit_options(paced(1, per, 100)) : fixed_window(100, per);
    const rate_limit limit = db.rate_limit("r", options);
    wait_for_the_others();
    for (int left = std::stoi(args.at(3)); left != 0; --left) {
        const permit_outcome permit = co_await limit.try_take();
        say(permit ? "taken" : "refused");
    }
}

/// Moves everything to the server or to a file. Prints what has arrived after each slice, and stops
/// after the second, so that the test can kill it.
asio::awaitable<void> move_all(arguments args)
{
    int slices = 0;
    const auto show = [&slices](std::size_t moved, std::size_t /*total*/) {
        say(moved);
        if (++slices == 2) {
            std::cin.get();
        }
    };
    const postgres::transfer_options options{.schema = args.at(1), .on_progress = show};
    const postgres::transfer all(args.at(2), args.at(0), options);
    if (args.at(3) == "to_server") {
        co_await all.to_server();
    } else {
        co_await all.to_file();
    }
}

/// After the connection comes the schema.
asio::awaitable<void> serve_schedules(arguments args)
{
    const auto wall = std::make_shared<told_clock>(at(args.at(2)));
    const database db =
        postgres::open(args.at(0), {.clock = wall, .postgres = {.schema = args.at(1)}});
    serve(db.scheduler(), *wall);
    co_return;
}

} // namespace

verbs all_verbs()
{
    verbs all{{"postgres.work", work_on_server},
              {"postgres.take_lock", take_lock},
              {"postgres.take_permits", take_permits},
              {"postgres.serve_schedules", serve_schedules},
              {"postgres.transfer", move_all}};
    all.merge(postgres_stream_verbs());
    return all;
}

} // namespace skein::process
