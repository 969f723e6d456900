#include "worker.hpp"

#include "ledger.hpp"
#include "queue.hpp"
#include "rethrow.hpp"
#include "scratch_schema.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <sys/prctl.h>

#include <chrono>
#include <csignal>
#include <stop_token>

namespace package_log {
namespace {

using namespace std::chrono_literals;

constexpr int coroutines = 64;

/// Stands in for work outside the database: a request, an email.
constexpr auto other_work = 2ms;

asio::awaitable<void> do_other_work()
{
    asio::steady_timer timer(co_await asio::this_coro::executor, other_work);
    co_await timer.async_wait(asio::use_awaitable);
}

asio::awaitable<void> process_one(skein::database db, skein::message message, std::string worker)
{
    co_await db.transaction(
        [&](skein::transaction& tx) { ledger::note_delivery(tx, message.seq(), worker); });
    const auto event = message.payload<package_event>();
    co_await do_other_work();

    // The effect and the acknowledgement are one commit. If the worker is killed before it, the
    // event had no effect and is delivered again; after it, the event is not delivered again.
    co_await db.transaction([&](skein::transaction& tx) {
        message.ack(tx);
        const std::string package(message.group());
        ledger::process(tx, message.seq(), worker, package, event);
    });
}

asio::awaitable<void> work(skein::database db, std::string worker, std::stop_token stop)
{
    const skein::transport events = db.transport(queue_options);
    while (auto message = co_await skein::until(stop, events.claim(worker))) {
        try {
            co_await process_one(db, std::move(*message), worker);
        } catch (const skein::error& failure) {
            if (!failure.is_retryable() && failure.code() != skein::errc::lease_lost) {
                throw;
            }
            // Another worker has the message, or it comes back after a locked file or an outage.
        }
    }
}

asio::awaitable<void> sign_in_and_work(skein::database db, std::string worker,
                                       skein::task_group& loops)
{
    co_await db.transaction([&](skein::transaction& tx) { ledger::sign_in(tx, worker); });
    for (int i = 0; i < coroutines; ++i) {
        loops.start([&](std::stop_token stop) { return work(db, worker, stop); });
    }
    co_await loops.join();
}

} // namespace

void run_worker(const std::string& database, const std::string& name)
{
    ::prctl(PR_SET_PDEATHSIG, SIGTERM); // nothing else would stop a worker whose parent was killed
    asio::io_context context;
    const skein::database db = skein::open(database, database_options);

    std::signal(SIGINT, SIG_IGN); // goes to all processes of the terminal; the parent decides
    std::signal(SIGHUP, SIG_IGN);
    skein::task_group loops;
    asio::signal_set signals(context, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { loops.request_stop(); });
    asio::co_spawn(context, sign_in_and_work(db, name, loops), rethrow);
    context.run();
}

} // namespace package_log
