// Unique jobs: a key prevents duplicates, which lets you debounce or throttle work.

#include <skein/skein.hpp>

#include <chrono>
#include <format>
#include <iostream>

using namespace std::chrono_literals;

/// Debounce: the index is built once, half a minute after the last edit, with the last text.
asio::awaitable<void> debounce(skein::queue indexing)
{
    for (const char* text : {R"("draft")", R"("better")", R"("final")"}) {
        const auto job = co_await indexing.enqueue(
            text,
            {.due = 30s,
             .unique = {.key = "document-7", .replaces_payload = true, .moves_due_time = true}});
        std::cout << std::format("index {}: {}, job {}\n", text, job.outcome, job.id);
    }
}

/// Throttle: at most one reminder an hour, whether or not the last one was already sent.
asio::awaitable<void> throttle(skein::queue reminders)
{
    for (int i = 0; i < 2; ++i) {
        const auto job =
            co_await reminders.enqueue("{}", {.unique = {.key = "user-42", .period = 1h}});
        std::cout << std::format("remind: {}\n", job.outcome);
        if (job.is_created()) {
            skein::job reminder = co_await reminders.claim();
            co_await reminder.ack();
        }
    }
}

asio::awaitable<void> show(skein::database db)
{
    co_await debounce(db.queue("indexing"));
    co_await throttle(db.queue("reminders"));
}

int main()
{
    const skein::database db("unique_jobs.db");
    skein::sync_wait(show(db));
}
