// Filtered lists of jobs, page by page, and operations on all jobs that a filter selects.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

asio::awaitable<void> fill(skein::queue emails)
{
    std::vector<skein::new_job> offers;
    for (int i = 0; i < 6; ++i) {
        // Options only refer to their strings, so keep a computed string in a variable.
        const std::string customer = "customer-" + std::to_string(7 + i % 2);
        offers.push_back({R"({"template":"offer"})", {.concurrency = {.key = customer}}});
    }
    co_await emails.enqueue_many(offers); // in one commit
    co_await emails.enqueue(R"({"template":"invoice"})", {.priority = 5});
}

/// All jobs of a customer, one page at a time.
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

/// Both jobs are acknowledged together with the row that records it, or neither is.
asio::awaitable<void> finish_together(skein::database db, skein::queue emails)
{
    const std::vector<skein::job> sent = co_await emails.claim_many(2);
    auto finish = [&](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS sent (emails INTEGER)");
        tx.execute("INSERT INTO sent VALUES (2)");
        return emails.ack_many(tx, sent);
    };
    const std::vector<bool> is_ours = co_await db.transaction(finish);
    std::cout << is_ours.size() << " sent\n";
}

/// The email server was down: retry the jobs that failed for that reason.
asio::awaitable<void> repair(skein::queue emails)
{
    std::vector<skein::job> failing = co_await emails.claim_many(2);
    for (skein::job& job : failing) {
        co_await job.fail("connection refused by mx.example.org");
    }
    const std::size_t redriven =
        co_await emails.dead_letters().redrive_many({.error_contains = "connection refused"});
    std::cout << redriven << " tried again\n";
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
    co_await finish_together(db, emails);
    co_await repair(emails);
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    asio::io_context context;
    const skein::database db(directory.path() / "emails.db");
    asio::co_spawn(context, show(db), rethrow);
    context.run();
    return EXIT_SUCCESS;
}
