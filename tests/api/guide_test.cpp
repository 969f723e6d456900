// The code of the guide that no example program has.

#include "support/asio.hpp"
#include "support/temporary_directory.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>
#include <skein/testing/manual_clock.hpp>
#include <skein/testing/memory_database.hpp>

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <format>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

namespace guide {
namespace {

using namespace std::chrono_literals;

struct email {
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

/// Stands for an email service, and returns its HTTP status.
asio::awaitable<int> post_to_email_service(email outgoing)
{
    co_return outgoing.to.ends_with("@example.org") ? 200 : std::stoi(outgoing.to);
}

asio::awaitable<void> deliver(email outgoing)
{
    const int status = co_await post_to_email_service(outgoing);
    if (status == 400) {
        throw skein::permanent_failure("invalid address"); // another attempt cannot help
    }
    if (status == 429) {
        throw skein::snooze(10min); // not the fault of this job
    }
    if (status != 200) {
        throw std::runtime_error(std::format("HTTP {}", status)); // try again later
    }
}

asio::awaitable<void> enqueue_emails(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    co_await emails.enqueue(email{"ann@example.org"});
    co_await emails.enqueue(email{"ben@example.org"}, {.due = 24h});
    co_await emails.enqueue(email{"cleo@example.org"}, {.priority = 5, .expires_in = 10min});
}

asio::awaitable<void> deliver_one(skein::queue emails)
{
    skein::job job = co_await emails.claim(); // waits until a job is due
    co_await deliver(job.payload<email>());
    job.ack();
}

asio::awaitable<std::vector<int>> post_all_to_email_service(std::vector<email> emails)
{
    std::vector<int> statuses;
    for (const email& outgoing : emails) {
        statuses.push_back(co_await post_to_email_service(outgoing));
    }
    co_return statuses;
}

asio::awaitable<void> deliver_many(skein::batch<email>& emails)
{
    std::vector<email> request;
    for (const auto& item : emails) {
        request.push_back(item.payload());
    }
    const std::vector<int> statuses = co_await post_all_to_email_service(request);
    for (std::size_t index = 0; index != emails.size(); ++index) {
        if (statuses.at(index) != 200) {
            emails[index].mark_retried(std::format("HTTP {}", statuses[index]));
        }
    }
}

TEST(Guide, FailsOneJobOfABatch)
{
    const skein::database db{":memory:"};
    const skein::queue emails = db.queue("emails");
    for (const char* const address : {"ann@example.org", "500", "ben@example.org"}) {
        skein::sync_wait(emails.enqueue(email{address}));
    }
    const auto handler = skein::batched(deliver_many, {.max_size = 100, .max_wait = 1s});
    const auto report = skein::sync_wait(skein::testing::drain(emails, handler));
    EXPECT_EQ(report.finished, 2U);
    EXPECT_EQ(report.failures.at(0).error, "HTTP 500");
}

TEST(Guide, EnqueuesWithOptionsAndClaimsByHand)
{
    const skein::database db{":memory:"};
    skein::sync_wait(enqueue_emails(db));
    skein::sync_wait(deliver_one(db.queue("emails")));

    EXPECT_EQ(skein::sync_wait(db.find_job(1)).value().state, skein::job_state::pending);
    EXPECT_EQ(skein::sync_wait(db.find_job(2)).value().state, skein::job_state::scheduled);
    EXPECT_FALSE(skein::sync_wait(db.find_job(3)));
}

TEST(Guide, HandlerChoosesTheOutcomeByTheExceptionItThrows)
{
    const skein::database db{":memory:",
                             {.clock = std::make_shared<skein::testing::manual_clock>()}};
    const std::vector<email> emails{{"ann@example.org"}, {"400"}, {"429"}, {"503"}};
    skein::sync_wait(db.queue("emails").enqueue_many(emails));

    const skein::testing::drain_counts counts =
        skein::sync_wait(skein::testing::drain(db.queue("emails"), deliver));
    EXPECT_EQ(counts,
              (skein::testing::drain_counts{.finished = 1, .retried = 1, .dead = 1, .snoozed = 1}));
}

TEST(Reminder, IsSentAfterADay)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::testing::memory_database memory;
    const skein::database db{memory.path(), {.clock = clock}};
    const skein::queue emails = db.queue("emails");

    skein::sync_wait(emails.enqueue(email{"ann@example.org"}, {.due = 24h}));
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(emails, deliver)).finished, 0U);

    clock->advance(24h);
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(emails, deliver)).finished, 1U);
}

asio::awaitable<void> end_trial(skein::job& job)
{
    co_await job.sleep("trial period", 24h * 7);
}

TEST(Trial, EndsAfterAWeek)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue trials = db.queue("trials");
    skein::sync_wait(trials.enqueue("{}"));

    EXPECT_EQ(skein::sync_wait(skein::testing::drain(trials, end_trial)).suspended, 1U);
    clock->advance(24h * 7);
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(trials, end_trial)).finished, 1U);
}

struct subscription {
    std::string customer;
    int month = 1;
    int version = 1;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(subscription, customer, month, version)

constexpr int newest_version = 2;

std::vector<std::string>& bank_statement()
{
    static std::vector<std::string> lines;
    return lines;
}

/// The first call fails, and the card is declined in month 38.
bool charge(const std::string& invoice)
{
    bank_statement().push_back("charge " + invoice);
    if (bank_statement().size() == 1) {
        throw std::runtime_error("HTTP 503");
    }
    return !invoice.ends_with("38");
}

void send_receipt(const std::string& invoice)
{
    bank_statement().push_back("receipt " + invoice);
}

asio::awaitable<void> bill_month(skein::job& job, subscription plan, skein::queue billing)
{
    const std::string invoice = std::format("{} {}", plan.customer, plan.month);
    if (!co_await job.step("charge", [&] { return charge(invoice); })) {
        co_return;
    }
    if (plan.version >= 2) { // a month that began before the deploy has no receipt
        co_await job.step("receipt", [&] { return send_receipt(invoice); });
    }
    co_await job.step("next month", [&](skein::transaction& tx) {
        const subscription next{plan.customer, plan.month + 1, newest_version};
        billing.enqueue(tx, next, {.due = 24h * 30});
    });
}

TEST(Subscription, GetsANewStepFromItsNextMonthOn)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue billing = db.queue("billing");
    const subscription before_deploy{"ann", 36, 1};
    skein::sync_wait(billing.enqueue(before_deploy));
    const auto bill = [&](skein::job& job, const subscription& plan) {
        return bill_month(job, plan, billing);
    };
    bank_statement().clear();
    for (int month = 0; month != 6; ++month) {
        skein::sync_wait(skein::testing::drain(billing, bill));
        clock->advance(24h * 30);
    }
    const std::vector<std::string> expected{"charge ann 36", "charge ann 36", "charge ann 37",
                                            "receipt ann 37", "charge ann 38"};
    EXPECT_EQ(bank_statement(), expected);
}

TEST(SlowWorker, LosesItsJob)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue emails = db.queue("emails", {.visibility = 1min});
    skein::sync_wait(emails.enqueue("{}"));

    skein::job slow = skein::sync_wait(emails.claim());
    clock->advance(2min);
    skein::job second = skein::sync_wait(emails.claim());

    EXPECT_FALSE(skein::sync_wait(slow.ack()));
    EXPECT_TRUE(skein::sync_wait(second.ack()));
}

TEST(ManualDelay, EndsExactlyForAJobAndAMomentLaterForAMessage)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue emails = db.queue("emails");
    const skein::transport orders = db.transport();
    skein::sync_wait(emails.enqueue("{}", {.due = 10s}));
    skein::sync_wait(orders.publish("customer-7", "{}"));
    skein::message order = skein::sync_wait(orders.claim());
    EXPECT_TRUE(skein::sync_wait(order.nack(10s)));

    clock->advance(10s);
    EXPECT_TRUE(skein::sync_wait(emails.try_claim()));
    EXPECT_FALSE(skein::sync_wait(orders.try_claim()));
    clock->advance(1ms);
    EXPECT_TRUE(skein::sync_wait(orders.try_claim()));
}

asio::awaitable<void> enqueue_with_keys(skein::queue jobs, std::string payload)
{
    // No second job while one waits.
    co_await jobs.enqueue(payload, {.unique = {.key = "sync-7"}});

    // Throttle: at most one job an hour.
    co_await jobs.enqueue(payload, {.unique = {.key = "remind-7", .period = 1h}});

    // Debounce: one job with the last payload, 30 s after the last request, but within 5 minutes.
    const skein::unique_options latest{
        .key = "index-7", .replaces_payload = true, .moves_due_time = true, .max_wait = 5min};
    co_await jobs.enqueue(payload, {.due = 30s, .unique = latest});
}

TEST(Guide, MakesOneJobForEachKey)
{
    const skein::database db{":memory:"};
    const skein::queue jobs = db.queue("jobs");
    skein::sync_wait(enqueue_with_keys(jobs, "1"));
    skein::sync_wait(enqueue_with_keys(jobs, "2"));

    std::vector<std::string> payloads;
    for (const skein::job_info& job : skein::sync_wait(jobs.list())) {
        payloads.push_back(job.payload);
    }
    EXPECT_EQ(payloads, (std::vector<std::string>{"2", "1", "1"})); // the scheduled one first
}

struct webhook {
    std::string url;
    std::string body;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(webhook, url, body)

/// Stands in for an HTTP client. The URL ends with the status that its server returns.
asio::awaitable<int> post_webhook(webhook hook, std::int64_t /*delivery_id*/)
{
    co_return std::stoi(hook.url.substr(hook.url.rfind('/') + 1));
}

asio::awaitable<void> enqueue_webhook(skein::queue webhooks, webhook hook)
{
    co_await webhooks.enqueue(hook, {.max_attempts = 60, .concurrency = {.key = hook.url}});
}

asio::awaitable<void> send_webhook(skein::job& job, webhook hook)
{
    const int status = co_await post_webhook(hook, job.id());
    if (status == 410) {
        throw skein::permanent_failure("the endpoint is gone");
    }
    if (status < 200 || status > 299) {
        throw std::runtime_error(std::format("HTTP {}", status));
    }
}

TEST(Guide, RetriesAWebhookUnlessItsEndpointIsGone)
{
    const skein::database db{":memory:",
                             {.clock = std::make_shared<skein::testing::manual_clock>()}};
    const skein::queue webhooks = db.queue("webhooks");
    for (const char* const url : {"example.org/503", "example.org/410", "example.org/204"}) {
        skein::sync_wait(enqueue_webhook(webhooks, {.url = url, .body = "{}"}));
    }

    const auto report = skein::sync_wait(skein::testing::drain(webhooks, send_webhook));
    EXPECT_EQ(report.finished, 1U);
    EXPECT_EQ(report.retried, 1U);
    EXPECT_EQ(report.dead, 1U);
}

asio::awaitable<void> receive_webhook(skein::queue inbox, std::string event_id, std::string body)
{
    co_await inbox.enqueue(body, {.unique = {.key = event_id, .period = 72h}});
}

TEST(Guide, IgnoresARepeatedWebhookAfterItsJobHasFinished)
{
    const skein::database db{":memory:"};
    const skein::queue inbox = db.queue("inbox");
    skein::sync_wait(receive_webhook(inbox, "event-1", "{}"));
    skein::job first = skein::sync_wait(inbox.claim());
    EXPECT_TRUE(skein::sync_wait(first.ack()));

    skein::sync_wait(receive_webhook(inbox, "event-1", "{}"));
    EXPECT_FALSE(skein::sync_wait(inbox.try_claim()));
}

asio::awaitable<void> onboard(skein::job& job, email user)
{
    co_await job.step("welcome", [&] { return deliver(user); });

    const auto confirmed = co_await job.wait_for<bool>(std::format("confirmed {}", job.id()), 72h);
    if (!confirmed.has_value()) {
        co_await job.step("remind", [&] { return deliver(user); });
    }
}

TEST(Guide, OnboardingWaitsThreeDaysOnlyForAUserWhoDoesNotConfirm)
{
    const auto clock = std::make_shared<skein::testing::manual_clock>();
    const skein::database db{":memory:", {.clock = clock}};
    const skein::queue signups = db.queue("signups");
    const std::vector<email> users{{"ann@example.org"}, {"ben@example.org"}};
    const std::int64_t ann = skein::sync_wait(signups.enqueue_many(users)).at(0).id;
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(signups, onboard)).finished, 0U);

    EXPECT_TRUE(skein::sync_wait(db.signal(std::format("confirmed {}", ann), "true")));
    skein::sync_wait(signups.enqueue(users.at(0))); // the same address must confirm again
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(signups, onboard)).finished, 1U);
    clock->advance(72h);
    EXPECT_EQ(skein::sync_wait(skein::testing::drain(signups, onboard)).finished, 2U);
}

asio::awaitable<void> deliver_until_stopped(skein::queue emails, std::stop_token stop)
{
    co_await skein::run(emails, deliver, {.concurrency = 8}, stop); // calls deliver for each job
}

TEST(Guide, RunsAWorkerOnTheUsersExecutorUntilItsGroupStops)
{
    const skein::support::temporary_directory folder;
    const std::filesystem::path file = folder / "app.db";
    asio::io_context io;
    const skein::database db{io.get_executor(), file}; // the strand runs on your io_context
    skein::task_group tasks(io.get_executor());
    tasks.start([&](auto stop) { return deliver_until_stopped(db.queue("emails"), stop); });
    io.poll();
    EXPECT_FALSE(io.stopped());
    tasks.request_stop();
    io.run();
}

} // namespace
} // namespace guide
