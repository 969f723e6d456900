// Unique keys: debounce and throttle. Queue control: pause, change, request a stop.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdlib>
#include <iostream>

using namespace std::chrono_literals;

std::string_view text_of(const skein::enqueued_job& job)
{
    if (job.is_created()) {
        return "created";
    }
    return job.outcome == skein::enqueue_outcome::changed ? "changed" : "skipped";
}

/// Debounce: the index is built once, half a minute after the last edit, with the last text.
asio::awaitable<void> debounce(skein::queue indexing)
{
    for (const char* text : {R"("draft")", R"("better")", R"("final")"}) {
        const auto job = co_await indexing.enqueue(
            text,
            {.due = 30s,
             .unique = {.key = "document-7", .replaces_payload = true, .moves_due_time = true}});
        std::cout << "index " << text << ": " << text_of(job) << ", job " << job.id << '\n';
    }
}

/// Throttle: at most one reminder an hour, whether or not the last one was already sent.
asio::awaitable<void> throttle(skein::queue reminders)
{
    for (int i = 0; i < 2; ++i) {
        const auto job =
            co_await reminders.enqueue("{}", {.unique = {.key = "user-42", .period = 1h}});
        std::cout << "remind: " << text_of(job) << '\n';
        if (job.is_created()) {
            skein::job reminder = co_await reminders.claim();
            co_await reminder.ack();
        }
    }
}

asio::awaitable<void> control(skein::queue emails)
{
    const auto email = co_await emails.enqueue(R"("hello")");
    co_await emails.pause(); // for all processes, until `resume`
    const auto nothing = co_await emails.try_claim();
    std::cout << "claimed while paused: " << (nothing ? "a job" : "nothing") << '\n';
    co_await emails.change(email.id, {.payload = R"("hello again")", .priority = 5});
    co_await emails.resume();

    skein::job running = co_await emails.claim();
    co_await emails.request_stop(running.id()); // from any process
    co_await running.extend(60s);               // the heartbeat of its worker
    std::cout << running.payload() << (running.stop_requested() ? " was asked to stop\n" : "\n");
    co_await running.ack();
}

asio::awaitable<void> show(skein::database db)
{
    co_await debounce(db.queue("indexing"));
    co_await throttle(db.queue("reminders"));
    co_await control(db.queue("emails"));
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    asio::io_context context;
    const skein::database db(directory.path() / "keys.db");
    asio::co_spawn(context, show(db), rethrow);
    context.run();
    return EXIT_SUCCESS;
}
