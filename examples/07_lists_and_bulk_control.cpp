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

asio::awaitable<void> fill(skein::queue mails)
{
    std::vector<skein::new_job> offers;
    for (int i = 0; i < 6; ++i) {
        // Options only refer to their texts, so a computed one needs a name. The job copies it.
        const std::string customer = "customer-" + std::to_string(7 + i % 2);
        offers.push_back({R"({"template":"offer"})", {.concurrency = {.key = customer}}});
    }
    co_await mails.enqueue_many(offers); // in one commit
    co_await mails.enqueue(R"({"template":"invoice"})", {.priority = 5});
}

/// All jobs of a customer, one page at a time.
asio::awaitable<void> show_customer(skein::queue mails)
{
    std::optional<std::string> next;
    do {
        const auto page =
            co_await mails.list({.concurrency_key = "customer-7"}, {.limit = 2, .after = next});
        for (const skein::job_info& job : page) {
            std::cout << "job " << job.id << ": " << job.payload << '\n';
        }
        next = page.next;
    } while (next);
}

/// Both jobs are acknowledged together with the row that records it, or neither is.
asio::awaitable<void> finish_together(skein::database db, skein::queue mails)
{
    const std::vector<skein::job> sent = co_await mails.claim_many(2);
    auto finish = [&](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS sent (mails INTEGER)");
        tx.execute("INSERT INTO sent VALUES (2)");
        return mails.ack_many(tx, sent);
    };
    const std::vector<bool> is_ours = co_await db.transaction(finish);
    std::cout << is_ours.size() << " sent\n";
}

/// The mail server was down: retry what failed for that reason.
asio::awaitable<void> repair(skein::queue mails)
{
    const std::vector<skein::job> failing = co_await mails.claim_many(2);
    co_await mails.fail_many(failing, "connection refused by mx.example.org");
    const std::size_t redriven =
        co_await mails.dead_letters().redrive_many({.error_contains = "connection refused"});
    std::cout << redriven << " tried again\n";
}

asio::awaitable<void> show(skein::database db)
{
    const skein::queue mails = db.queue("mails");
    co_await fill(mails);
    co_await show_customer(mails);
    const std::size_t cancelled = co_await mails.cancel_many({.concurrency_key = "customer-7"});
    std::cout << cancelled << " cancelled\n";
    const std::size_t changed =
        co_await mails.change_many({.payload_contains = "offer"}, {.priority = -1});
    std::cout << changed << " can wait\n";
    co_await finish_together(db, mails);
    co_await repair(mails);
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    asio::io_context context;
    const skein::database db(directory.path() / "mails.db");
    asio::co_spawn(context, show(db), rethrow);
    context.run();
    return EXIT_SUCCESS;
}
