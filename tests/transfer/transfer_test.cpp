#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/odd_names.hpp"
#include "support/older_queue_program.hpp"
#include "support/outcome_text.hpp"
#include "support/plain_connection.hpp"
#include "support/skein_process.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/transfer.hpp>
#include <skein/testing/manual_clock.hpp>

#include <sqlite3.h>

#include <chrono>
#include <exception>
#include <filesystem>
#include <fstream>
#include <future>
#include <stop_token>
#include <thread>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using postgres::transfer;
using postgres::transfer_counts;
using postgres::transfer_options;
using ::testing::HasSubstr;

std::shared_ptr<skein::testing::manual_clock> clock_from_now()
{
    return std::make_shared<skein::testing::manual_clock>(std::chrono::system_clock::now());
}

class PostgresTransfer : public support::postgres_fixture {
protected:
    [[nodiscard]] transfer with(const std::string& file, transfer_options options = {}) const
    {
        options.schema = schema_;
        return {folder_ / file, support::postgres_connection(), options};
    }

    /// Fills a file, moves everything to the server, and from there to another file. Expects the
    /// same of both.
    template <class Fill, class Expect>
    void expect_both_ways(const Fill& fill, const Expect& expect) const
    {
        fill(database(folder_ / "app.db"));
        sync_wait(with("app.db").to_server());
        sync_wait(with("back.db").to_file());
        EXPECT_EQ(status(folder_ / "back.db").permissions() & std::filesystem::perms::others_all,
                  std::filesystem::perms::none);
        const auto in_file = clock_from_now();
        expect(database(folder_ / "back.db", {.clock = in_file}), *in_file);
        sync_wait(with("").reopen_server());
        const auto on_server = clock_from_now();
        expect(open({.clock = on_server}), *on_server);
    }

    /// Expects that it is refused, with this in the text.
    template <class Result>
    static void expect_refusal(asio::awaitable<Result> work, errc code, const std::string& text)
    {
        try {
            sync_wait(std::move(work));
            ADD_FAILURE() << "expected: " << text;
        } catch (const error& refusal) {
            EXPECT_EQ(refusal.code(), code);
            EXPECT_THAT(refusal.what(), HasSubstr(text));
        }
    }

    const support::temporary_directory folder_;
};

TEST_F(PostgresTransfer, KeepsJobsWithTheirAttemptsErrorsAndCheckpoints)
{
    const headers about{{"tenant", "7"}};
    const auto fill = [&](const database& db) {
        const queue mail = db.queue("mail");
        sync_wait(mail.enqueue("1", {.headers = about}));
        sync_wait(mail.enqueue("\"a\\\\b\\n\"", {.priority = 5}));
        sync_wait(mail.enqueue("3", {.due = 1h, .max_attempts = 7}));
        job tried = sync_wait(mail.claim());
        sync_wait(tried.save_checkpoint("[2]"));
        sync_wait(tried.retry(0s, "no\troute"));
    };
    expect_both_ways(fill, [&](const auto& db, auto& time) {
        const queue mail = db.queue("mail");
        job second = sync_wait(mail.claim());
        EXPECT_EQ(second.id(), 2);
        EXPECT_EQ(second.payload(), "\"a\\\\b\\n\"");
        EXPECT_EQ(second.attempt(), 2);
        EXPECT_EQ(second.checkpoint(), "[2]");
        const std::optional<job_info> known = sync_wait(mail.find(2));
        ASSERT_EQ(known->errors.size(), 1U);
        EXPECT_EQ(known->errors.front().text, "no\troute");
        job first = sync_wait(mail.claim());
        EXPECT_EQ(first.id(), 1);
        EXPECT_EQ(first.headers(), about);
        EXPECT_FALSE(sync_wait(mail.try_claim()));
        sync_wait(first.ack());
        sync_wait(second.ack());
        EXPECT_EQ(sync_wait(mail.enqueue("4", {.due = 2h})).id, 4);
        time.advance(1h + 1s);
        job third = sync_wait(mail.claim());
        EXPECT_EQ(third.id(), 3);
        EXPECT_EQ(third.max_attempts(), 7);
    });
}

TEST_F(PostgresTransfer, KeepsTheHistory)
{
    const auto fill = [this](const database& db) {
        sync_wait(db.queue("mail").enqueue("1"));
        support::plain_connection(folder_ / "app.db")
            .sql("INSERT INTO _skein_history VALUES (60, unixepoch() / 60 * 60 - 60, 'all', '', '',"
                 " json_object('finished', 7), 9, 1)");
    };
    expect_both_ways(fill, [](const database& db, auto& /*time*/) {
        const history_series series = sync_wait(db.history()).all_queues;
        ASSERT_EQ(series.size(), 1U);
        EXPECT_EQ(series.begin()->second.work.finished, 7);
        EXPECT_EQ(series.begin()->second.backlog, 9U);
        EXPECT_TRUE(series.begin()->second.is_backlog_capped);
    });
}

TEST_F(PostgresTransfer, KeepsTheUncountedAttemptsAndTheLapsesOfJobsInEveryState)
{
    const auto fill = [this](const database& db) {
        const support::plain_connection other(folder_ / "app.db");
        const queue mail = db.queue("mail");
        sync_wait(mail.replace_settings({.keep_finished = 1h}));
        const auto claim_after_a_lapse = [&] {
            sync_wait(mail.enqueue("1"));
            sync_wait(sync_wait(mail.claim()).release());
            static_cast<void>(sync_wait(mail.claim()).detach());
            other.sql("UPDATE _honker_live SET claim_expires_at = unixepoch() - 60");
            return sync_wait(mail.claim());
        };
        sync_wait(claim_after_a_lapse().ack());
        sync_wait(claim_after_a_lapse().fail("no"));
        sync_wait(claim_after_a_lapse().retry(1h));
    };
    expect_both_ways(fill, [](const auto& db, auto& /*time*/) {
        for (const std::int64_t id : {1, 2, 3}) {
            const job_info info = sync_wait(db.find_job(id)).value();
            EXPECT_EQ(info.attempts, 2);
            EXPECT_EQ(info.max_attempts, 10);
            EXPECT_EQ(info.lapses, 1);
        }
    });
}

TEST_F(PostgresTransfer, KeepsHowJobsHaveEnded)
{
    const auto fill = [](const database& db) {
        const queue work = db.queue("q");
        sync_wait(work.replace_settings({.keep_finished = 10h}));
        for (const char* const payload : {"1", "2", "3"}) {
            sync_wait(work.enqueue(payload));
        }
        job done = sync_wait(work.claim());
        sync_wait(db.results().save(done.id(), "[1]"));
        sync_wait(done.ack());
        sync_wait(sync_wait(work.claim()).fail("broken"));
        sync_wait(work.cancel(3));
    };
    expect_both_ways(fill, [](const auto& db, auto& /*time*/) {
        const queue work = db.queue("q");
        EXPECT_EQ(sync_wait(db.results().get(1)), "[1]");
        EXPECT_EQ(sync_wait(work.find(1))->state, job_state::finished);
        EXPECT_EQ(sync_wait(db.results().wait(2)).last_error, "broken");
        EXPECT_EQ(sync_wait(db.results().wait(3)).outcome, job_outcome::cancelled);
        EXPECT_EQ(sync_wait(db.results().wait(4)).outcome, job_outcome::unknown);
        EXPECT_TRUE(sync_wait(work.dead_letters().redrive(2)));
        job again = sync_wait(work.claim());
        EXPECT_EQ(again.payload(), "2");
        EXPECT_EQ(sync_wait(work.find(2))->errors.front().text, "broken");
    });
}

TEST_F(PostgresTransfer, KeepsTheMessageBehindADeadLetter)
{
    const auto fill = [](const database& db) {
        sync_wait(db.transport().publish("g", "no JSON", {.priority = 2}));
        sync_wait(sync_wait(db.transport().claim()).fail("broken", to_dead_letters{"q"}));
    };
    expect_both_ways(fill, [](const auto& db, auto& /*time*/) {
        EXPECT_TRUE(sync_wait(db.queue("q").dead_letters().redrive(1)));
        const message again = sync_wait(db.transport().claim({.min_priority = 2}));
        EXPECT_EQ(again.group(), "g");
        EXPECT_EQ(again.payload(), "no JSON");
    });
}

TEST_F(PostgresTransfer, KeepsUniqueKeysLimitsAndPauses)
{
    const enqueue_options unique{.unique = {.key = "waiting"}};
    const enqueue_options once{.unique = {.key = "once", .period = 10h}};
    const enqueue_options limited{.concurrency = {.key = "tenant"}};
    const auto fill = [&](const database& db) {
        const queue keyed = db.queue("keyed");
        sync_wait(keyed.enqueue("1", once));
        sync_wait(sync_wait(keyed.claim()).ack());
        sync_wait(keyed.enqueue("2", unique));
        const queue narrow = db.queue("narrow");
        sync_wait(narrow.enqueue("3", limited));
        sync_wait(narrow.enqueue("4", limited));
        const queue resting = db.queue("resting");
        sync_wait(resting.enqueue("5"));
        sync_wait(resting.pause());
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const queue keyed = db.queue("keyed");
        EXPECT_EQ(support::outcome_text(sync_wait(keyed.enqueue("6", once))), "skipped");
        EXPECT_EQ(sync_wait(keyed.enqueue("6", unique)).id, 2);
        sync_wait(sync_wait(keyed.claim()).ack());
        EXPECT_TRUE(sync_wait(keyed.enqueue("6", unique)).is_created());

        const queue narrow = db.queue("narrow");
        job first = sync_wait(narrow.claim());
        EXPECT_EQ(first.id(), 3);
        EXPECT_FALSE(sync_wait(narrow.try_claim()));
        sync_wait(first.ack());
        EXPECT_EQ(sync_wait(narrow.claim()).id(), 4);

        const queue resting = db.queue("resting");
        EXPECT_EQ(sync_wait(resting.counts()).held, 1U);
        EXPECT_FALSE(sync_wait(resting.try_claim()));
        sync_wait(resting.resume());
        EXPECT_EQ(sync_wait(resting.claim()).payload(), "5");
    });
}

TEST_F(PostgresTransfer, KeepsACapacityWithItsUsageAndItsDrops)
{
    const queue_settings stored{.max_jobs = 2,
                                .max_bytes = 50,
                                .when_full = overflow_policy::drop_oldest,
                                .max_dead_letters = 1};
    const auto fill = [&](const database& db) {
        const queue jobs = db.queue("q");
        sync_wait(jobs.replace_settings(stored));
        sync_wait(jobs.enqueue_many(std::vector<new_job>(3, new_job{"1"})));
        for (job& claimed : sync_wait(jobs.claim_many(2))) {
            sync_wait(claimed.fail("broken"));
        }
        sync_wait(jobs.enqueue_many(std::vector<new_job>(2, new_job{"22"})));
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const queue jobs = db.queue("q");
        EXPECT_EQ(sync_wait(jobs.settings()), stored);
        EXPECT_EQ(sync_wait(jobs.usage()), (queue_usage{2, 4, 1, 1}));
        EXPECT_EQ(sync_wait(db.results().wait(1)).outcome, job_outcome::dropped);
        sync_wait(jobs.enqueue("333"));
        sync_wait(sync_wait(jobs.claim()).fail("broken"));
        EXPECT_EQ(sync_wait(jobs.usage()), (queue_usage{1, 3, 2, 2}));
    });
}

TEST_F(PostgresTransfer, KeepsTheRetentionOfAQueueWithoutOtherSettings)
{
    const queue_settings stored{.keep_finished = 1h};
    const auto fill = [&](const database& db) {
        sync_wait(db.queue("q").replace_settings(stored));
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        EXPECT_EQ(sync_wait(db.queue("q").settings()), stored);
    });
}

TEST_F(PostgresTransfer, KeepsSettingsAndReleasedJobs)
{
    const queue_settings stored{.concurrency = 9, .key_concurrency = 1, .rate = paced(1, 1h, 9)};
    const key_settings wide{.concurrency = 2};
    const clock::wall_time due{1'700'000'000s};
    const auto fill = [&](const database& db) {
        const queue jobs = db.queue("q");
        sync_wait(jobs.replace_settings(stored));
        sync_wait(jobs.replace_settings("wide", wide));
        for (const char* const key : {"wide", "wide", "a", "a", "a", "a", "a"}) {
            sync_wait(jobs.enqueue("1", {.due = due, .concurrency = {.key = key, .limit = 3}}));
        }
        sync_wait(jobs.ack_many(sync_wait(jobs.claim_many(9)))); // 1 to 3, which releases 4
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const queue jobs = db.queue("q");
        EXPECT_EQ(sync_wait(jobs.settings()), stored);
        EXPECT_EQ(sync_wait(jobs.settings("wide")), wide);
        EXPECT_EQ(sync_wait(jobs.find(4))->run_at, due);
        const std::vector<job> released = sync_wait(jobs.claim_many(9));
        ASSERT_EQ(released.size(), 1U);
        EXPECT_EQ(released.front().id(), 4);
        sync_wait(jobs.replace_settings({}));
        const std::vector<job> more = sync_wait(jobs.claim_many(9));
        EXPECT_EQ(more.size(), 2U) << "the producer's limit applies again";
    });
}

TEST_F(PostgresTransfer, KeepsThrottledJobsWaitingForTheirPermits)
{
    const auto fill = [](const database& db) {
        const queue jobs = db.queue("q");
        sync_wait(jobs.enqueue_many(std::vector<new_job>(3, new_job{"1"})));
        const auto do_nothing = [](job& /*held*/) -> asio::awaitable<void> { co_return; };
        const auto handler = throttled(db.rate_limit("api", paced(1, 10h)), do_nothing);
        const std::jthread worker([&](const std::stop_token& stop) {
            sync_wait(skein::run(jobs, handler, {.concurrency = 1}, stop));
        });
        support::wait_until([&] { return sync_wait(jobs.counts()).held == 2; });
    };
    expect_both_ways(fill, [](const auto& db, auto& time) {
        const queue jobs = db.queue("q");
        EXPECT_THAT(sync_wait(jobs.find(3))->holds,
                    ::testing::ElementsAre(job_hold{hold_reason::rate_limit, "api"}));
        EXPECT_FALSE(sync_wait(jobs.try_claim()));
        time.advance(10h + 1s);
        const job next = sync_wait(jobs.try_claim()).value();
        EXPECT_EQ(next.id(), 2);
        EXPECT_EQ(next.attempt(), 1);
    });
}

TEST_F(PostgresTransfer, KeepsTheOrderOfMessagesAndTheTurnsOfGroups)
{
    const headers about{{"tenant", "7"}};
    const auto fill = [&](const database& db) {
        const transport orders = db.transport();
        sync_wait(orders.publish("ann", "a1"));
        sync_wait(orders.publish("ben", "b1"));
        sync_wait(orders.publish("cid", "c1", {.routing_key = "k"}));
        sync_wait(orders.publish("ann", "a\t2\r\n\\N", {.headers = about}));
        message ann = sync_wait(orders.claim());
        message ben = sync_wait(orders.claim());
        sync_wait(ann.nack());
        sync_wait(ben.nack(10h));
        sync_wait(db.transport({.prefix = "other"}).publish("dan", "d1"));
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const transport orders = db.transport();
        message cid = sync_wait(orders.claim()); // the only group that was never served
        EXPECT_EQ(cid.payload(), "c1");
        message ann = sync_wait(orders.claim());
        EXPECT_EQ(ann.payload(), "a1");
        EXPECT_EQ(ann.attempt(), 2);
        EXPECT_FALSE(sync_wait(orders.try_claim()));
        sync_wait(ann.ack());
        ann = sync_wait(orders.claim());
        EXPECT_EQ(ann.payload(), "a\t2\r\n\\N");
        EXPECT_EQ(ann.headers(), about);
        EXPECT_TRUE(sync_wait(orders.unpark("ben")));
        const message ben = sync_wait(orders.claim());
        EXPECT_EQ(ben.payload(), "b1");
        sync_wait(orders.publish("eve", "e1"));
        EXPECT_EQ(sync_wait(orders.claim()).seq(), 5);
        sync_wait(cid.nack());
        EXPECT_EQ(sync_wait(orders.claim({.routing = {.keys = {"k"}}})).payload(), "c1");
        EXPECT_EQ(sync_wait(db.transport({.prefix = "other"}).claim()).payload(), "d1");
    });
}

TEST_F(PostgresTransfer, KeepsTheUniqueKeysOfMessagesThatAreGone)
{
    const publish_options once{.unique = {.key = "deposit"}};
    const auto fill = [&](const database& db) {
        sync_wait(db.transport().publish("ann", "1", once));
        sync_wait(sync_wait(db.transport().claim()).ack());
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const published_message again = sync_wait(db.transport().publish("ann", "2", once));
        EXPECT_FALSE(again.is_new);
        EXPECT_EQ(again.seq, 1);
    });
}

TEST_F(PostgresTransfer, LetsConsumersGoOnWhereTheyStopped)
{
    const headers about{{"tenant", "7"}};
    const auto fill = [&](const database& db) {
        const stream orders = db.stream("orders");
        sync_wait(orders.publish("1"));
        sync_wait(orders.publish("2", {.headers = about, .key = "key"}));
        consumer reader = sync_wait(orders.consumer("reader"));
        sync_wait(reader.next());
        sync_wait(reader.save());
        sync_wait(db.channel("news").notify("1", {.headers = about}));
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const stream orders = db.stream("orders");
        EXPECT_EQ(sync_wait(orders.publish("3")), 3);
        consumer reader = sync_wait(orders.consumer("reader"));
        const stream_event second = sync_wait(reader.next());
        EXPECT_EQ(second.offset, 2);
        EXPECT_EQ(second.key, "key");
        EXPECT_EQ(second.headers, about);
        EXPECT_EQ(sync_wait(reader.next()).payload, "3");
        EXPECT_EQ(sync_wait(db.inspect()).channels.at("news"), 1U);
        EXPECT_EQ(sync_wait(db.channel("news").notify("2")), 2);
    });
}

TEST_F(PostgresTransfer, LetsSchedulesFireAtTheirNextMomentAndKeepsRateLimits)
{
    const rate_limit_options window = fixed_window(1, 24h * 32);
    const rate_limit_options paced = skein::paced(1, 10h, 1);
    const auto fill = [&](const database& db) {
        const scheduler all = db.scheduler();
        sync_wait(all.add("plain", "q", "@every 1h", "1"));
        sync_wait(all.add("twice", "q", "@every 2h", "2", {.priority = 3, .runs = 2}));
        sync_wait(all.add("paused", "q", "@every 1h", "3"));
        sync_wait(all.pause("paused"));
        EXPECT_TRUE(sync_wait(db.rate_limit("api", window).try_take()));
        EXPECT_TRUE(sync_wait(db.rate_limit("my api", paced).try_take()));
    };
    expect_both_ways(fill, [&](const auto& db, auto& time) {
        EXPECT_FALSE(sync_wait(db.rate_limit("api", window).try_take()));
        EXPECT_FALSE(sync_wait(db.rate_limit("my api", paced).try_take()));
        time.advance(2h);
        const std::jthread running(
            [&](const std::stop_token& stop) { sync_wait(db.scheduler().run(stop)); });
        std::vector<std::string> payloads;
        for (int iteration = 0; iteration != 3; ++iteration) {
            job due = sync_wait(db.queue("q").claim());
            payloads.emplace_back(due.payload());
            sync_wait(due.ack());
        }
        EXPECT_THAT(payloads, ::testing::UnorderedElementsAre("1", "1", "2"));
        const std::vector<schedule> left = sync_wait(db.scheduler().list());
        ASSERT_EQ(left.size(), 3U);
        EXPECT_TRUE(left[0].is_paused);
        EXPECT_EQ(left[2].runs_left, 1);
    });
}

TEST_F(PostgresTransfer, IsRefusedWhileAWorkerHoldsSomethingUnlessItMayWait)
{
    const database db(folder_ / "app.db");
    const queue work = db.queue("q");
    sync_wait(work.enqueue("1"));
    sync_wait(work.enqueue("2"));
    job held = sync_wait(work.claim());
    expect_refusal(with("app.db").to_server(), errc::busy, "workers hold 1 jobs or messages");
    EXPECT_TRUE(sync_wait(held.extend(1h))) << "nothing has changed";

    transfer_counts moved;
    std::thread waiting(
        [&] { moved = sync_wait(with("app.db", {.patience = forever}).to_server()); });
    std::string refusal; // of claims, but the worker can finish its job
    while (refusal.empty()) {
        try {
            sync_wait(sync_wait(work.claim()).release());
        } catch (const error& told) {
            refusal = told.what();
        }
    }
    EXPECT_THAT(refusal, HasSubstr("about to be moved"));
    EXPECT_TRUE(sync_wait(held.ack()));
    waiting.join();
    EXPECT_EQ(moved.at("jobs"), 1U);
}

TEST_F(PostgresTransfer, DoesNotWaitForTheTransferOfAnotherSchema)
{
    for (const char* file : {"app.db", "other.db"}) {
        sync_wait(database(folder_ / file).queue("q").enqueue("1"));
    }
    const transfer other(folder_ / "other.db", support::postgres_connection(),
                         {.schema = support::new_schema_name()});
    transfer_counts moved_meanwhile;
    const auto move_other = [&](std::size_t, std::size_t) {
        moved_meanwhile =
            std::async(std::launch::async, [&] { return sync_wait(other.to_server()); }).get();
    };
    sync_wait(with("app.db", {.on_progress = move_other}).to_server());
    EXPECT_EQ(moved_meanwhile.at("jobs"), 1U);
}

TEST_F(PostgresTransfer, ClosesTheSourceUntilItIsReopened)
{
    const database db(folder_ / "app.db");
    sync_wait(db.queue("q").enqueue("1"));
    sync_wait(with("app.db").to_server());
    expect_refusal(db.queue("q").enqueue("2"), errc::storage_failure, "was moved to the database");
    expect_refusal(db.lock("l").acquire(), errc::storage_failure, "was moved to the database");
    EXPECT_EQ(sync_wait(with("app.db").to_server()).at("jobs"), 1U) << "once more changes nothing";
    sync_wait(with("back.db").to_file());
    expect_refusal(db_.queue("q").enqueue("2"), errc::storage_failure, "was moved to ");
    expect_refusal(db_.queue("q").claim(), errc::storage_failure, "was moved to ");
    sync_wait(with("").reopen_server());
    sync_wait(with("app.db").reopen_file());
    EXPECT_EQ(sync_wait(db.queue("q").enqueue("2")).id, 2);
    EXPECT_EQ(sync_wait(db_.queue("q").enqueue("2")).id, 2);
}

TEST_F(PostgresTransfer, IsRefusedIfTheTargetHasOtherData)
{
    const database db(folder_ / "app.db");
    sync_wait(db.queue("q").enqueue("1"));
    sync_wait(db_.queue("q").enqueue("1"));
    expect_refusal(with("app.db").to_server(), errc::invalid_argument, "rows in skein_jobs");
    expect_refusal(with("app.db").to_file(), errc::invalid_argument, "the file already exists");
    EXPECT_EQ(sync_wait(db.queue("q").enqueue("2")).id, 2) << "the file was not closed";
    sync_wait(db_.queue("q").cancel_many({.all = true}));
    EXPECT_EQ(sync_wait(with("app.db", {.dry_run = true}).to_server()).at("jobs"), 2U);
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 0U) << "it was only tried";
    sync_wait(with("app.db").to_server());
    transfer_options elsewhere{.schema = schema_ + " b"};
    expect_refusal(
        transfer(folder_ / "app.db", support::postgres_connection(), elsewhere).to_server(),
        errc::invalid_argument, "was moved elsewhere");
}

TEST_F(PostgresTransfer, CreatesAFileThatMaintenanceCanShrink)
{
    sync_wait(db_.queue("q").enqueue('"' + std::string(500'000, 'x') + '"'));
    sync_wait(with("new.db").to_file());
    const database db(folder_ / "new.db");
    sync_wait(db.queue("q").cancel_many({.all = true}));
    EXPECT_GT(sync_wait(db.maintain_once()).free_pages, 100U);
}

TEST_F(PostgresTransfer, HarmsNoFileOfAnotherDatabase)
{
    sync_wait(db_.queue("q").enqueue("1"));
    std::ofstream(folder_ / "live.db").flush();
    std::ofstream(folder_ / "deleted.db-wal").flush();
    expect_refusal(with("live.db-wal").to_file(), errc::invalid_argument, "belongs to");
    expect_refusal(with("deleted.db").to_file(), errc::storage_failure, "deleted.db-wal exists");

    transfer_options overtaken;
    overtaken.on_open = [&](SQLite::Database&, skein::connection_role) {
        std::ofstream(folder_ / "new.db") << "jobs";
    };
    expect_refusal(with("new.db", overtaken).to_file(), errc::invalid_argument, "already exists");
    EXPECT_EQ(std::filesystem::file_size(folder_ / "new.db"), 4U);
}

TEST_F(PostgresTransfer, KeepsLongNamesAndAnyBytes)
{
    const std::string bytes = support::all_bytes();
    const std::string name = bytes + support::incompressible_text(340) + " 1/2";
    const std::string reason("a\0b\\u0000", 9);
    const enqueue_options keyed{.unique = {.key = name}, .concurrency = {.key = name}};
    const rate_limit_options paced = skein::paced(1, 24h);
    const rate_limit_options fixed = fixed_window(1, 24h * 32);
    const auto fill = [&](const database& db) {
        sync_wait(db.queue(name).enqueue("0", keyed));
        sync_wait(sync_wait(db.queue(name).claim()).fail(reason));
        sync_wait(db.queue(name).enqueue("1", keyed));
        sync_wait(sync_wait(db.queue(name).claim()).retry(0s, reason));
        sync_wait(db.queue(name).enqueue("2", {.concurrency = {.key = name}}));
        sync_wait(db.queue(name + "paused").pause());
        sync_wait(db.transport().publish(name, bytes, {.routing_key = name}));
        sync_wait(db.stream(name).publish("3", {.key = name}));
        sync_wait(db.stream(name).consumer(name));
        sync_wait(db.channel(name).notify("4"));
        sync_wait(db.scheduler().add(
            name, name, "CRON_TZ=UTC 0 0 1 1 *", "5",
            {.overlap = unique_options{.key = name}, .concurrency = {.key = name}}));
        sync_wait(db.rate_limit(name, paced).take());
        sync_wait(db.rate_limit(name, fixed).take());
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        const queue jobs = db.queue(name);
        EXPECT_EQ(sync_wait(jobs.dead_letters().find(1)).value().last_error, reason);
        EXPECT_EQ(sync_wait(jobs.find(2)).value().errors.at(0).text, reason);
        EXPECT_FALSE(sync_wait(jobs.enqueue("1", keyed)).is_created());
        EXPECT_EQ(sync_wait(jobs.list({.concurrency_key = name})).size(), 2U);
        const job first = sync_wait(jobs.claim());
        EXPECT_FALSE(sync_wait(jobs.try_claim()));
        EXPECT_TRUE(sync_wait(db.queue(name + "paused").is_paused()));
        const message claimed = sync_wait(db.transport().claim());
        EXPECT_EQ(claimed.group(), name);
        EXPECT_EQ(claimed.payload(), bytes);
        EXPECT_EQ(sync_wait(db.transport().groups()).at(0).routing_key, name);
        EXPECT_EQ(sync_wait(db.stream(name).read_since(0, 1, {.key = name})).size(), 1U);
        EXPECT_TRUE(sync_wait(db.stream(name).consumers()).contains(name));
        EXPECT_TRUE(sync_wait(db.inspect()).channels.contains(name));
        const schedule yearly = sync_wait(db.scheduler().find(name)).value();
        EXPECT_EQ(yearly.queue, name);
        EXPECT_EQ(yearly.unique_key, name);
        EXPECT_EQ(yearly.concurrency_key, name);
        EXPECT_FALSE(sync_wait(db.rate_limit(name, paced).try_take()));
        EXPECT_FALSE(sync_wait(db.rate_limit(name, fixed).try_take()));
    });
}

TEST_F(PostgresTransfer, RefusesLongNamesInUseBeforeAnythingIsClosed)
{
    const database db(folder_ / "app.db");
    sync_wait(db.queue("q").enqueue("1", {.unique = {.key = "k"}}));
    const support::plain_connection other(folder_ / "app.db");
    const auto expect_refused = [&](const std::string& advice) {
        expect_refusal(with("app.db", {.dry_run = true}).to_server(), errc::invalid_argument,
                       advice);
        expect_refusal(with("app.db").to_server(), errc::invalid_argument, advice);
        EXPECT_TRUE(sync_wait(db.queue("q").enqueue("2")).is_created());
    };
    other.sql("INSERT INTO _honker_stream (topic, payload) VALUES (hex(zeroblob(501)), '1')");
    expect_refused("Change the topic of 1 in events");
    other.sql("UPDATE _skein_job_keys SET key = hex(zeroblob(501))");
    expect_refused("Change the unique_key of 1 in jobs");
    EXPECT_TRUE(sync_wait(db_.queue("q").enqueue("3")).is_created());
}

TEST_F(PostgresTransfer, SkipsLeftoversWithLongNames)
{
    sync_wait(database(folder_ / "app.db").queue("q").enqueue("1"));
    const support::plain_connection other(folder_ / "app.db");
    other.sql("CREATE TEMP TABLE names AS SELECT hex(randomblob(2000)) AS name"
              " UNION ALL SELECT replace(hex(zeroblob(150)), '0', CAST(x'ff' AS TEXT))"
              " UNION ALL SELECT hex(zeroblob(500));"
              "INSERT INTO _honker_rate_limits SELECT name, 0, 1 FROM names;"
              "INSERT INTO _skein_rate_limits SELECT name || ' 1/60000000/5', 1 FROM names;"
              "INSERT INTO _skein_job_keys (queue, key, id, is_unique_running, ends_at)"
              " SELECT 'q', name, 10 + rowid, 0, 1 FROM names;"
              "INSERT INTO _skein_concurrency_keys (queue, key, slot_count) SELECT name, 'k', 1 "
              "FROM names;"
              "INSERT INTO _skein_removed_entries SELECT 'events', name, 1 FROM names;"
              "INSERT INTO _skein_removed_entries SELECT 'notifications', name, 1 FROM names");
    const transfer_counts moved = sync_wait(with("app.db").to_server());
    EXPECT_EQ(moved.at("jobs"), 1U);
    EXPECT_EQ(moved.at("rate_limits"), 2U) << "those whose name has exactly 1,000 bytes";
}

TEST_F(PostgresTransfer, KeepsWhenMessagesWerePublished)
{
    const auto fill = [this](const database& db) {
        for (const char* const group : {"dated", "undated", "garbled"}) {
            sync_wait(db.transport().publish(group, "1"));
        }
        support::plain_connection(folder_ / "app.db")
            .sql("UPDATE harel_transport_messages"
                 " SET published_at = CASE seq WHEN 1 THEN 1790000000 WHEN 3 THEN 'noon' END");
    };
    expect_both_ways(fill, [](const database& db, auto& /*time*/) {
        const auto time_in = [&](const char* group) {
            return sync_wait(db.transport().peek(group)).value().published_at;
        };
        EXPECT_EQ(time_in("dated"), clock::wall_time(1'790'000'000s));
        EXPECT_FALSE(time_in("undated"));
        EXPECT_FALSE(time_in("garbled"));
    });
}

TEST_F(PostgresTransfer, IncludesTheTransportsOfOtherPrograms)
{
    other_.sql("CREATE SCHEMA \"" + schema_ + "\"; SET search_path TO \"" + schema_ +
               "\";"
               "CREATE TABLE bus_transport_messages (seq BIGSERIAL PRIMARY KEY,"
               " group_id TEXT NOT NULL, event TEXT NOT NULL);"
               "CREATE TABLE bus_transport_groups (group_id TEXT PRIMARY KEY, locked_by TEXT,"
               " lock_expiry DOUBLE PRECISION, priority INT NOT NULL DEFAULT 0);"
               "INSERT INTO bus_transport_messages (group_id, event) VALUES ('g', 'theirs');"
               "INSERT INTO bus_transport_groups (group_id) VALUES ('g')");
    EXPECT_EQ(sync_wait(with("app.db").to_file())["messages"], 1U);
    const database moved(folder_ / "app.db");
    EXPECT_EQ(sync_wait(moved.transport({.prefix = "bus"}).try_claim()).value().payload(),
              "theirs");
}

TEST_F(PostgresTransfer, MovesEmptyFilesAndThoseOfOlderPrograms)
{
    static_cast<void>(database(folder_ / "empty.db"));
    for (const auto& [name, count] : sync_wait(with("empty.db").to_server())) {
        EXPECT_EQ(count, 0U) << name;
    }
    const support::plain_connection old(folder_ / "old.db");
    sqlite::store::create_queue_format(old, sqlite::store::queue_format::without_claimed_at);
    old.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', '1', 5.5),"
            " ('q', '2', unixepoch() + 3600), ('q', '3', 0);"
            "UPDATE _honker_live SET state = 'mine' WHERE id = 3;"
            "INSERT INTO _honker_dead (id, queue, payload) VALUES (1, 'q', '0')");
    sync_wait(with("old.db").to_server());
    const job due = sync_wait(db_.queue("q").claim());
    EXPECT_EQ(due.payload(), "1");
    EXPECT_FALSE(sync_wait(db_.queue("q").try_claim()));
    EXPECT_EQ(sync_wait(db_.queue("q").dead_letters().find(4))->payload, "0");
}

TEST_F(PostgresTransfer, CanBeCancelledBetweenSlicesAndRepeated)
{
    {
        const database db(folder_ / "app.db");
        sync_wait(db.queue("q").enqueue_many(std::vector<new_job>(12'000, new_job{"1"})));
    }
    asio::io_context context;
    asio::cancellation_signal cancel;
    const auto interrupt = [&](std::size_t moved, std::size_t total) {
        EXPECT_LT(moved, total);
        std::promise<void> interrupted;
        asio::post(context, [&] {
            cancel.emit(asio::cancellation_type::terminal);
            interrupted.set_value();
        });
        interrupted.get_future().wait();
    };
    std::exception_ptr end;
    asio::co_spawn(context, with("app.db", {.on_progress = interrupt}).to_server(),
                   asio::bind_cancellation_slot(
                       cancel.slot(), [&](std::exception_ptr failure, const transfer_counts&) {
                           end = std::move(failure);
                       }));
    context.run();
    ASSERT_TRUE(end);
    EXPECT_THROW(std::rethrow_exception(end), skein::asio_system_error);

    const support::plain_connection newer_release(folder_ / "app.db");
    // The closed file refuses every change.
    sqlite3_db_config(newer_release.handle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
    newer_release.sql("REPLACE INTO _skein_meta VALUES ('revision of steps', 1000)");
    expect_refusal(with("app.db").to_server(), errc::schema_too_new, "a newer skein");
    newer_release.sql("UPDATE _skein_meta SET version = 1 WHERE name = 'revision of steps'");

    sync_wait(with("app.db").to_server());
    EXPECT_EQ(sync_wait(db_.queue("q").counts()).pending, 12'000U);
}

TEST_F(PostgresTransfer, LosesAndDoublesNothingWhenItIsKilled)
{
    {
        const database db(folder_ / "app.db", {.durability = durability::off});
        sync_wait(db.queue("q").enqueue_many(std::vector<new_job>(24'000, new_job{"1"})));
        sync_wait(db.stream("t").publish_many(std::vector<new_event>(24'000, {"2"})));
    }
    const auto kill_and_repeat = [&](const std::string& direction, const std::string& file) {
        for (int iteration = 0; iteration != 3; ++iteration) {
            const support::child moving =
                support::start_process("postgres.transfer", support::postgres_connection(),
                                       {schema_, folder_ / file, direction});
            EXPECT_TRUE(moving->read_line());
            moving->kill(); // it writes the next slice, or has just done so
        }
    };
    kill_and_repeat("to_server", "app.db");
    expect_refusal(db_.queue("q").claim(), errc::storage_failure, "has not ended");
    sync_wait(with("app.db").to_server());
    other_.sql("SET search_path TO \"" + schema_ + '"');
    const std::string numbers = "24000 1 24000";
    EXPECT_EQ(other_.sql("SELECT concat_ws(' ', count(*), min(id), max(id)) FROM skein_jobs"),
              numbers);
    EXPECT_EQ(other_.sql("SELECT concat_ws(' ', count(*), min(id), max(id)) FROM skein_events"),
              numbers);

    kill_and_repeat("to_file", "back.db");
    EXPECT_FALSE(std::filesystem::exists(folder_ / "back.db"));
    sync_wait(with("back.db").to_file());
    const support::plain_connection back(folder_ / "back.db");
    EXPECT_EQ(back.value("SELECT count(*) || ' ' || min(id) || ' ' || max(id) FROM _honker_live"),
              numbers);
    EXPECT_EQ(back.value("SELECT count(*) FROM _honker_stream"), "24000");
}

TEST_F(PostgresTransfer, KeepsTheIdsThatARestoreHasSkipped)
{
    const auto fill = [&](const database& db) {
        const database original(folder_ / "original.db");
        sync_wait(original.queue("q").enqueue("1"));
        sync_wait(db.close());
        sync_wait(original.backup(folder_ / "app.db"));
    };
    expect_both_ways(fill, [&](const auto& db, auto& /*time*/) {
        EXPECT_GT(sync_wait(db.queue("q").enqueue("2")).id, 1000);
        EXPECT_EQ(sync_wait(db.results().wait_within(0s, 2)).value().outcome, job_outcome::unknown);
    });
}

TEST_F(PostgresTransfer, KeepsAScheduleWithoutAZoneWhichItsProgramMayAddAgain)
{
    const auto add = [](const database& db) {
        sync_wait(db.scheduler().add("nightly", "q", "@daily", "1"));
    };
    expect_both_ways(add, [&](const auto& db, auto& /*time*/) {
        add(db);
        EXPECT_TRUE(sync_wait(db.scheduler().change("nightly", {.priority = 1})));
    });
    other_.sql("SELECT \"" + schema_ + "\".skein_scheduler_add('nightly', 'q', '@daily', '1')");
    const std::string add_new =
        "SELECT \"" + schema_ + "\".skein_scheduler_add('new', 'q', '@daily', '1')";
    PQclear(PQexec(other_.handle(), add_new.c_str()));
    EXPECT_THAT(PQerrorMessage(other_.handle()), ::testing::HasSubstr("without a time zone"));
}

} // namespace
