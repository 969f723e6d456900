// Controlling a queue: listing jobs page by page; cancelling, changing or redriving all jobs that
// match a filter; pausing the queue; and asking a running job to stop.

#include <skein/skein.hpp>

#include <chrono>
#include <format>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

using namespace std::chrono_literals;

asio::awaitable<void> fill(skein::queue emails)
{
    std::vector<skein::new_job> offers;
    for (int i = 0; i < 6; ++i) {
        offers.push_back({R"({"template":"offer"})",
                          {.concurrency = {.key = std::format("customer-{}", 7 + i % 2)}}});
    }
    co_await emails.enqueue_many(offers); // in one commit
    co_await emails.enqueue(R"({"template":"invoice"})", {.priority = 5});
}

/// Lists all jobs of a customer, one page at a time.
asio::awaitable<void> show_customer(skein::queue emails)
{
    std::optional<std::string> next;
    do {
        const auto page =
            co_await emails.list({.concurrency_key = "customer-7"}, {.limit = 2, .after = next});
        for (const skein::job_info& job : page) {
            std::cout << "job " << job.id << ": " << job.payload << '\n';
        }
        next = page.next;
    } while (next);
}

/// The email server was down: retry the jobs that failed for that reason.
asio::awaitable<void> redrive(skein::queue emails)
{
    for (skein::job& job : co_await emails.claim_many(2)) {
        co_await job.fail("connection refused by mx.example.org");
    }
    const std::size_t redriven =
        co_await emails.dead_letters().redrive_many({.error_contains = "connection refused"});
    std::cout << redriven << " tried again\n";
}

asio::awaitable<void> pause_and_stop(skein::queue emails)
{
    const auto email = co_await emails.enqueue(R"("hello")");
    co_await emails.pause(); // for all processes, until `resume`
    const auto nothing = co_await emails.try_claim();
    std::cout << "claimed while paused: " << (nothing ? "a job" : "nothing") << '\n';
    co_await emails.change(email.id, {.payload = R"("hello again")", .priority = 5});
    co_await emails.resume();

    skein::job running = co_await emails.claim();
    co_await emails.request_stop(running.id()); // from any process
    co_await running.extend(60s);               // the worker learns of it when it renews the lease
    std::cout << running.payload() << (running.stop_requested() ? " was asked to stop\n" : "\n");
    co_await running.ack();
}

asio::awaitable<void> show(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    co_await fill(emails);
    co_await show_customer(emails);
    const std::size_t cancelled = co_await emails.cancel_many({.concurrency_key = "customer-7"});
    std::cout << cancelled << " cancelled\n";
    const std::size_t changed =
        co_await emails.change_many({.payload_contains = "offer"}, {.priority = -1});
    std::cout << changed << " can wait\n";
    co_await redrive(emails);
    co_await pause_and_stop(db.queue("greetings"));
}

int main()
{
    const skein::database db("queue_control.db");
    skein::sync_wait(show(db));
}
