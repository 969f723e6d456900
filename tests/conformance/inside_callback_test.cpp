#include "support/asio.hpp"
#include "support/manual_database.hpp"
#include "support/operation.hpp"

#include <skein/error.hpp>
#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <SQLiteCpp/SQLiteCpp.h>

#include <gmock/gmock.h>

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::manual_database;
using ::testing::HasSubstr;

constexpr const char* advice_in_transaction =
    "; call the overload that takes the transaction, such as enqueue(tx, payload); if there is "
    "none, await it after the callback";
constexpr const char* advice_in_read = "deadlock; await it after the callback";

/// An await inside a callback of the same database would wait for the callback's own end.
class InsideACallback : public ::testing::Test {
protected:
    /// Runs it in a callback that writes.
    void run(const std::function<void()>& work)
    {
        const auto callback = [&](transaction&) { work(); };
        db_.run(db_.database().transaction(callback));
    }

    /// Runs it in a callback that reads.
    void look(const std::function<void()>& work)
    {
        const auto callback = [&](read_transaction&) { work(); };
        db_.run(db_.database().read(callback));
    }

    /// Why the call is refused.
    static std::string refusal(const std::function<void()>& call)
    {
        try {
            call();
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), errc::invalid_argument) << refused.what();
            return refused.what();
        }
        return "none";
    }

    /// Expects the call itself to throw, with advice that suits the kind of callback.
    void expect_refused(const char* verb, const std::function<void()>& call)
    {
        run([&] { EXPECT_THAT(refusal(call), HasSubstr(advice_in_transaction)) << verb; });
        look([&] { EXPECT_THAT(refusal(call), HasSubstr(advice_in_read)) << verb; });
    }

    manual_database db_;
    const bool is_on_sqlite_ = db_.database().engine() == engine_kind::sqlite;
    skein::database& database_ = db_.database();
};

TEST_F(InsideACallback, QueueVerbsWithATransactionOverloadAreRefused)
{
    const skein::queue queue = database_.queue("q");
    db_.run(queue.enqueue("1"));
    job claimed = db_.run(queue.claim());
    const std::vector<new_job> jobs = {{"1"}};
    const std::vector<int> value = {1};
    expect_refused("enqueue", [&] { return queue.enqueue("1"); });
    expect_refused("enqueue", [&] { return queue.enqueue(value); });
    expect_refused("enqueue_many", [&] { return queue.enqueue_many(jobs); });
    expect_refused("cancel", [&] { return queue.cancel(1); });
    expect_refused("sweep_expired", [&] { return queue.sweep_expired(); });
    expect_refused("change", [&] { return queue.change(1, {.priority = 2}); });
    expect_refused("request_stop", [&] { return queue.request_stop(1); });
    const std::span<const job> held(&claimed, 1);
    expect_refused("ack_many", [&] { return queue.ack_many(held); });
    expect_refused("ack", [&] { return claimed.ack(); });
    expect_refused("retry", [&] { return claimed.retry(0s); });
    expect_refused("fail", [&] { return claimed.fail("no"); });
    expect_refused("extend", [&] { return claimed.extend(5s); });
    expect_refused("release", [&] { return claimed.release(); });
    expect_refused("snooze", [&] { return claimed.snooze(5s); });
    expect_refused("save_checkpoint", [&] { return claimed.save_checkpoint("1"); });
    expect_refused("step", [&] { return claimed.step("s", [] {}); });
    expect_refused("sleep", [&] { return claimed.sleep("s", 5s); });
    expect_refused("wait_for", [&] { return claimed.wait_for("s", 5s); });
    expect_refused("enqueue_children", [&] { return claimed.enqueue_children("s", queue, {}); });
    expect_refused("wait_all", [&] { return claimed.wait_all({}); });
    expect_refused("signal", [&] { return database_.signal("s"); });
    expect_refused("find_workflow", [&] { return database_.find_workflow(1); });
    expect_refused("redrive", [&] { return queue.dead_letters().redrive(1); });
    expect_refused("save", [&] { return database_.results().save(1, "1"); });
    expect_refused("get", [&] { return database_.results().get(1); });
    EXPECT_TRUE(db_.run(claimed.ack())) << "nothing has happened to it";
    EXPECT_EQ(db_.run(queue.counts()).pending, 0U);
}

TEST_F(InsideACallback, TransportVerbsWithATransactionOverloadAreRefused)
{
    const skein::transport messages = database_.transport();
    db_.run(messages.publish("g", "1"));
    message claimed = db_.run(messages.claim());
    const std::vector<new_message> publications = {{"g", "1"}};
    expect_refused("publish", [&] { return messages.publish("g", "1"); });
    expect_refused("publish_many", [&] { return messages.publish_many(publications); });
    expect_refused("ack_many", [&] { return messages.ack_many({&claimed, 1}); });
    expect_refused("unpark", [&] { return messages.unpark("g"); });
    expect_refused("repair", [&] { return messages.repair(); });
    expect_refused("ack", [&] { return claimed.ack(); });
    expect_refused("nack", [&] { return claimed.nack(); });
    expect_refused("extend", [&] { return claimed.extend(5s); });
    EXPECT_TRUE(db_.run(claimed.ack())) << "nothing has happened to it";
}

TEST_F(InsideACallback, StreamAndChannelVerbsWithATransactionOverloadAreRefused)
{
    const skein::stream topic = database_.stream("t");
    consumer reader = db_.run(topic.consumer("c"));
    const std::vector<new_event> events = {{"1"}};
    expect_refused("notify", [&] { return database_.channel("c").notify("1"); });
    expect_refused("publish", [&] { return topic.publish("1"); });
    expect_refused("publish", [&] { return topic.publish("1", {.key = "k"}); });
    expect_refused("publish_many", [&] { return topic.publish_many(events); });
    expect_refused("read_since", [&] { return topic.read_since(0); });
    expect_refused("read_since", [&] { return topic.read_since(0, 100, {.key = "k"}); });
    expect_refused("save", [&] { return reader.save(1); });
    expect_refused("save", [&] { return reader.save(); });
}

TEST_F(InsideACallback, LockLimitAndScheduleVerbsWithATransactionOverloadAreRefused)
{
    const named_lock lock = database_.lock("l");
    lock_guard guard = db_.run(database_.lock("other").acquire());
    const skein::rate_limit limit = database_.rate_limit("r", fixed_window(1, 1s));
    const skein::scheduler schedules = database_.scheduler();
    expect_refused("try_acquire", [&] { return lock.try_acquire(); });
    expect_refused("renew", [&] { return guard.renew(); });
    expect_refused("release", [&] { return guard.release(); });
    expect_refused("try_take", [&] { return limit.try_take(); });
    expect_refused("add", [&] { return schedules.add("s", "q", "@every 5s", "1"); });
    expect_refused("change", [&] { return schedules.change("s", {}); });
    expect_refused("remove", [&] { return schedules.remove("s"); });
    expect_refused("pause", [&] { return schedules.pause("s"); });
    expect_refused("resume", [&] { return schedules.resume("s"); });
}

TEST_F(InsideACallback, OtherQueueAndDatabaseVerbsAreRefused)
{
    const skein::queue queue = database_.queue("q");
    const skein::queue_choice choice{queue, database_.queue("other")};
    db_.run(queue.enqueue("1"));
    job claimed = db_.run(queue.claim());
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    const auto reader = [](message&) -> asio::awaitable<void> { co_return; };
    expect_refused("run", [&] { return skein::run(queue, handler); });
    expect_refused("run", [&] { return skein::run(database_.transport(), reader); });
    expect_refused("drain", [&] { return skein::testing::drain(queue, handler); });
    expect_refused("pause", [&] { return queue.pause(); });
    expect_refused("resume", [&] { return queue.resume(); });
    expect_refused("replace_settings", [&] { return queue.replace_settings({}); });
    expect_refused("replace_settings", [&] { return queue.replace_settings("key", {}); });
    expect_refused("settings", [&] { return queue.settings(); });
    expect_refused("settings", [&] { return queue.settings("key"); });
    expect_refused("usage", [&] { return queue.usage(); });
    expect_refused("configured_keys", [&] { return queue.configured_keys(); });
    expect_refused("is_paused", [&] { return queue.is_paused(); });
    expect_refused("claim", [&] { return queue.claim(); });
    expect_refused("try_claim", [&] { return queue.try_claim(); });
    expect_refused("claim_within", [&] { return queue.claim_within(1s); });
    expect_refused("claim_many", [&] { return queue.claim_many(5); });
    expect_refused("choice", [&] { return choice.claim(); });
    expect_refused("cancel_many", [&] { return queue.cancel_many({.min_priority = 1}); });
    expect_refused("cancel_many, all", [&] { return queue.cancel_many({.all = true}); });
    expect_refused("change_many, all",
                   [&] { return queue.change_many({.all = true}, {.priority = 1}); });
    expect_refused("find", [&] { return queue.find(1); });
    expect_refused("list", [&] { return queue.list({.state = live_state::pending}); });
    expect_refused("counts", [&] { return queue.counts(); });
    expect_refused("key_counts", [&] { return queue.key_counts(); });
    expect_refused("next_due", [&] { return queue.next_due(); });
    expect_refused("find_job", [&] { return database_.find_job(1); });
    expect_refused("search_jobs", [&] { return database_.search_jobs({}); });
    expect_refused("queues", [&] { return database_.queues(); });
    expect_refused("workers", [&] { return database_.workers(); });
    expect_refused("history", [&] { return database_.history(); });
    expect_refused("explain_job", [&] { return database_.explain_job(1); });
    expect_refused("count", [&] { return queue.count({}); });
    expect_refused("dead count", [&] { return queue.dead_letters().count({}); });
    expect_refused("errors", [&] { return queue.dead_letters().errors(); });
    expect_refused("inspect", [&] { return database_.inspect(); });
    expect_refused("check", [&] { return database_.check(); });
    expect_refused("repair_future_times", [&] { return database_.repair_future_times(); });
    if (is_on_sqlite_) {
        expect_refused("backup", [&] { return database_.backup("copy"); });
    }
    expect_refused("changed", [&] { return database_.changed(0); });
    expect_refused("maintain", [&] { return database_.maintain(); });
    expect_refused("maintain_once", [&] { return database_.maintain_once(); });
    const skein::dead_letters dead = queue.dead_letters();
    expect_refused("dead find", [&] { return dead.find(1); });
    expect_refused("dead list", [&] { return dead.list(); });
    expect_refused("redrive_many, all", [&] { return dead.redrive_many({.all = true}); });
    expect_refused("purge_many, all", [&] { return dead.purge_many({.all = true}); });
    expect_refused("prune", [&] { return dead.prune({.keep = 1}); });
    const skein::results results = database_.results();
    expect_refused("wait", [&] { return results.wait(1); });
    expect_refused("wait_within", [&] { return results.wait_within(1s, 1); });
    expect_refused("wait_many", [&] { return results.wait_many({}); });
    expect_refused("has_tables", [&] { return database_.has_tables(); });
    expect_refused("ping", [&] { return database_.ping(); });
    expect_refused("results prune", [&] { return results.prune(); });
    const job_fence fence = claimed.detach();
    expect_refused("attach", [&] { return queue.attach(fence); });
}

TEST_F(InsideACallback, OtherVerbsOfTheRemainingHandlesAreRefused)
{
    const skein::transport messages = database_.transport();
    expect_refused("transport claim", [&] { return messages.claim(); });
    expect_refused("peek", [&] { return messages.peek("g"); });
    expect_refused("messages", [&] { return messages.messages("g"); });
    expect_refused("purge messages", [&] { return messages.purge("g"); });
    expect_refused("skip", [&] { return messages.skip("g", 1, skein::to_group{"h"}); });
    expect_refused("transport counts", [&] { return messages.counts(); });
    expect_refused("transport groups", [&] { return messages.groups(); });
    const skein::stream topic = database_.stream("t");
    consumer reader = db_.run(topic.consumer("c"));
    listener hearer = db_.run(database_.channel("c").listen());
    expect_refused("consumer", [&] { return topic.consumer("d"); });
    expect_refused("consumers", [&] { return topic.consumers(); });
    expect_refused("forget", [&] { return topic.forget_consumer("c"); });
    expect_refused("count_prunable", [&] { return topic.count_prunable({.keep = 1}); });
    expect_refused("stream prune", [&] { return topic.prune({.keep = 1}); });
    const auto take = [](std::string_view, const stream_event&) -> asio::awaitable<void> {
        co_return;
    };
    expect_refused("relay", [&] { return topic.relay("r", take); });
    expect_refused("first_offset", [&] { return topic.first_offset(); });
    expect_refused("consumer next", [&] { return reader.next(); });
    expect_refused("consumer try_next", [&] { return reader.try_next(); });
    expect_refused("listen", [&] { return database_.channel("c").listen(); });
    expect_refused("listener next", [&] { return hearer.next(); });
    expect_refused("prune", [&] { return database_.prune_notifications({.keep = 1}); });
    const named_lock lock = database_.lock("l");
    expect_refused("acquire", [&] { return lock.acquire(); });
    expect_refused("holder", [&] { return lock.holder(); });
    const skein::rate_limit limit = database_.rate_limit("r", fixed_window(1, 1s));
    expect_refused("take", [&] { return limit.take(); });
    expect_refused("run", [&] { return database_.scheduler().run(); });
    expect_refused("list", [&] { return database_.scheduler().list(); });
    const auto nothing = [](transaction&) {};
    expect_refused("transaction", [&] { return database_.transaction(nothing); });
    const auto look_at_nothing = [](read_transaction&) {};
    expect_refused("read", [&] { return database_.read(look_at_nothing); });
}

// Nobody could await the error about the argument there.
TEST_F(InsideACallback, VerbWithAnInvalidArgumentIsRefusedAtTheCall)
{
    const skein::queue queue = database_.queue("q");
    const auto handler = [](job&) -> asio::awaitable<void> { co_return; };
    expect_refused("enqueue", [&] { return queue.enqueue("not JSON"); });
    expect_refused("list", [&] { return queue.list({}, {.limit = 0}); });
    expect_refused("cancel_many", [&] { return queue.cancel_many({}); });
    expect_refused("transport claim_many", [&] { return database_.transport().claim_many(0); });
    expect_refused("run", [&] { return skein::run(queue, handler, {.concurrency = 0}); });
}

TEST_F(InsideACallback, BlockingOnAFutureFailsAtOnceInsteadOfForever)
{
    const skein::database real = db_.storage().open(manual_database::quick());
    const skein::queue queue = real.queue("q");
    asio::io_context others;
    const auto work = asio::make_work_guard(others);
    std::thread thread([&] { others.run(); });
    const auto callback = [&](transaction&) {
        return refusal(
            [&] { return asio::co_spawn(others, queue.enqueue("1"), asio::use_future).get(); });
    };
    auto outcome = asio::co_spawn(others, real.transaction(callback), asio::use_future);
    EXPECT_THAT(outcome.get(), HasSubstr(advice_in_transaction));
    others.stop();
    thread.join();
}

TEST_F(InsideACallback, AnotherThreadMayCallVerbs)
{
    const skein::queue queue = database_.queue("q");
    std::optional<asio::awaitable<enqueued_job>> pending_enqueue;
    run([&] { std::thread([&] { pending_enqueue.emplace(queue.enqueue("1")); }).join(); });
    EXPECT_EQ(db_.run(*std::move(pending_enqueue)).id, 1);
}

TEST_F(InsideACallback, HandlesMayBeMadeAndDropped)
{
    const skein::queue queue = database_.queue("q");
    db_.run(queue.enqueue("1"));
    auto claimed = std::make_unique<job>(db_.run(queue.claim()));
    run([&] {
        claimed.reset();
        static_cast<void>(database_.queue("other"));
    });
    EXPECT_EQ(db_.run(queue.claim()).payload(), "1");
}

TEST_F(InsideACallback, ClosingMayBeStarted)
{
    std::optional<support::operation<void>> closing;
    run([&] { closing.emplace(db_.start(database_.close())); });
    db_.settle();
    EXPECT_TRUE(closing->is_done());
}

TEST_F(InsideACallback, VerbsWorkAgainAfterTheCallbackHasEnded)
{
    run([] {});
    const auto fails = [](transaction&) { throw std::runtime_error("no"); };
    EXPECT_THROW(db_.run(database_.transaction(fails)), std::runtime_error);
    look([] {});
    EXPECT_EQ(db_.run(database_.queue("q").enqueue("1")).id, 1);
}

} // namespace
