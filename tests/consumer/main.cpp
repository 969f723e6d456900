// A small service that uses each part of skein once, and reports that at its end.
//
// This file includes Asio before any standard header, mailer.cpp after them. Asio must be
// configured the same in both, since they share coroutines.

#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include "mailer.hpp"

#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>

#include <exception>
#include <iostream>
#include <stdexcept>
#include <string>

namespace {

void require(bool is_right, const char* description)
{
    if (!is_right) {
        throw std::logic_error(description);
    }
}

/// A job, and what its worker returned.
asio::awaitable<void> mail(skein::database db)
{
    const email hello{"ann@example.org", "a spinning wheel"};
    const skein::enqueued_job job = co_await db.queue("emails").enqueue(hello);
    const skein::job_end end = co_await db.results().wait(job.id);
    require(end.value<nlohmann::json>() == "sent to ann@example.org", "the job has no result");
}

/// A message of a group.
asio::awaitable<void> ship(skein::database db)
{
    const skein::transport orders = db.transport();
    co_await orders.publish("ann", "7 skeins of wool");
    skein::message order = co_await orders.claim();
    require(order.group() == "ann" && order.payload() == "7 skeins of wool", "another message");
    const bool is_ours = co_await order.ack();
    require(is_ours, "the message was not acknowledged");
}

asio::awaitable<void> plan(skein::database db)
{
    const skein::scheduler scheduler = db.scheduler();
    co_await scheduler.add("report", "reports", "CRON_TZ=Europe/Berlin 0 3 * * MON-FRI", "{}");
    const std::optional<skein::schedule> report = co_await scheduler.find("report");
    require(report && report->next_at, "the schedule has no next moment");
}

/// A job that is written on the service's own connection.
asio::awaitable<void> take_order(skein::database db)
{
    SQLite::Database shop("app.db", SQLite::OPEN_READWRITE, 5000);
    skein::outbox(shop).enqueue("shipments", R"({"order":7})");
    skein::job shipment = co_await db.queue("shipments").claim();
    require(shipment.payload() == R"({"order":7})", "another shipment");
    co_await shipment.ack();
}

asio::awaitable<void> use(skein::database db, asio::cancellation_signal& stop)
{
    co_await mail(db);
    co_await ship(db);
    co_await plan(db);
    co_await take_order(db);
    stop.emit(asio::cancellation_type::terminal);
}

void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

/// Uses its database before `main`, and after the library's own statics would have ended.
struct static_service {
    ~static_service()
    {
        skein::sync_wait(db.queue("last words").enqueue("1"));
        require(skein::sync_wait(db.queue("last words").counts()).pending != 0, "use at exit");
    }

    const skein::database db{"static.db"};
} const service;

} // namespace

int main()
{
    asio::io_context io;
    const skein::database db{"app.db"};
    asio::cancellation_signal stop;
    asio::co_spawn(io, skein::run(db.queue("emails"), deliver),
                   asio::bind_cancellation_slot(stop.slot(), rethrow));
    asio::co_spawn(io, use(db, stop), rethrow);
    io.run();
    std::cout << "skein " << SKEIN_VERSION_STRING << " works\n";
}
