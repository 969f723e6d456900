// Every verb that takes a transaction happens whole or not at all, even if the callback catches its
// exception.

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/refusal.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>
#include <SQLiteCpp/Transaction.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <functional>
#include <limits>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace skein;
using namespace std::chrono_literals;
using skein::support::expect_refused;
using skein::support::manual_database;
using skein::support::plain_connection;
using ::testing::HasSubstr;

const headers about{{"tenant", "7"}};
const enqueue_options with_keys{
    .unique = {.key = "u"}, .concurrency = {.key = "c", .limit = 1}, .headers = about};

/// A database with some of everything, and user triggers on all tables that refuse the change named
/// by `refuse`. They use RAISE(FAIL), which leaves in place what the statement has done so far.
class world {
public:
    world()
    {
        db.run(jobs.enqueue("1", {.due = 1h, .unique = {.key = "other"}, .headers = about}));
        db.run(jobs.enqueue("2", {.due = 1h, .concurrency = {.key = "c", .limit = 1}}));
        db.run(db.database().results().save(99, "1"));
        db.run(messages.publish("first", "1"));
        db.run(db.database().channel("channel").notify("1"));
        db.run(events.publish("1"));
        db.run(plans.add("shared", "q", "@every 1h", "1"));
        db.run(plans.add("own", "q", "@every 1h", "1", {.runs = 2}));
        EXPECT_TRUE(db.run(db.database().rate_limit("paced", paced).try_take()));
        EXPECT_TRUE(db.run(db.database().rate_limit("fixed", fixed_window(9, 9s)).try_take()));
        EXPECT_TRUE(db.run(db.database().lock("made").try_acquire()));
        other.sql("INSERT INTO _honker_locks (name, owner, expires_at) VALUES ('lapsed', 'x', 5)");
        EXPECT_FALSE(db.run(jobs.request_stop(1)));
        other.sql("CREATE TABLE refusal (at INTEGER, seen INTEGER);"
                  "INSERT INTO refusal VALUES (0, 0)");
        for (const std::string& table : tables()) {
            for (const std::string event : {"INSERT", "UPDATE", "DELETE"}) {
                other.sql("CREATE TRIGGER \"refuse " + event + " " + table + "\" AFTER " + event +
                          " ON " + table +
                          " BEGIN UPDATE refusal SET seen = seen + 1;"
                          " SELECT RAISE(FAIL, 'refused here') FROM refusal WHERE seen = at; END");
            }
        }
    }

    /// Makes the change with this number fail, counted from 1.
    void refuse(int change) const
    {
        other.sql("UPDATE refusal SET seen = 0, at = " + std::to_string(change));
    }

    std::vector<std::string> rows() const
    {
        std::vector<std::string> all;
        for (const std::string& table : tables()) {
            for (const std::string& row : other.sql("SELECT * FROM " + table)) {
                all.push_back(table + ": " + row);
            }
        }
        return all;
    }

    std::shared_ptr<job> claimed_job(const enqueue_options& options = {})
    {
        db.run(jobs.enqueue("0", options));
        return std::make_shared<job>(db.run(jobs.claim()));
    }

    std::shared_ptr<message> claimed_message(std::string_view group)
    {
        db.run(messages.publish(group, "0"));
        db.run(messages.publish(group, "1"));
        std::shared_ptr<message> claimed;
        while (claimed == nullptr || claimed->group() != group) {
            claimed = std::make_shared<message>(db.run(messages.claim()));
        }
        return claimed;
    }

    static constexpr rate_limit_options paced = skein::paced(9, 9s);

    manual_database db;
    plain_connection other{db.path()};
    queue jobs = db.database().queue("q");
    transport messages = db.database().transport();
    stream events = db.database().stream("topic");
    scheduler plans = db.database().scheduler();

private:
    std::vector<std::string> tables() const
    {
        return other.sql("SELECT name FROM sqlite_schema WHERE type = 'table' AND name <> 'refusal'"
                         " AND name NOT LIKE 'sqlite%' ORDER BY name");
    }
};

using work = std::function<void(transaction&)>;

struct verb {
    std::string name;
    std::function<work(world&)> prepare;

    friend void PrintTo(const verb& printed, std::ostream* out) { *out << printed.name; }
};

/// What a claimed job can do.
template <class Finish>
verb of_job(const std::string& name, Finish finish, const enqueue_options& options = with_keys)
{
    return {name, [=](world& env) -> work {
                return [=, held = env.claimed_job(options)](transaction& tx) { finish(*held, tx); };
            }};
}

template <class Finish>
verb of_message(const std::string& name, Finish finish)
{
    return {name, [=](world& env) -> work {
                return [=, held = env.claimed_message("g")](transaction& tx) { finish(*held, tx); };
            }};
}

/// Verbs that need nothing but existing rows.
template <class Work>
verb plain(const std::string& name, Work does)
{
    return {name,
            [=](world& env) -> work { return [=, &env](transaction& tx) { does(env, tx); }; }};
}

std::vector<verb> queue_verbs()
{
    return {
        plain("Enqueue", [](world& env, transaction& tx) { env.jobs.enqueue(tx, "3"); }),
        plain("EnqueueWithKeys",
              [](world& env, transaction& tx) { env.jobs.enqueue(tx, "3", with_keys); }),
        plain("EnqueueMany",
              [](world& env, transaction& tx) {
                  const std::array<new_job, 3> all{new_job{"3"}, new_job{"4", with_keys},
                                                   new_job{"5"}};
                  env.jobs.enqueue_many(tx, all);
              }),
        plain("Cancel", [](world& env, transaction& tx) { EXPECT_TRUE(env.jobs.cancel(tx, 2)); }),
        plain("Change",
              [](world& env, transaction& tx) {
                  EXPECT_TRUE(env.jobs.change(tx, 2, {.payload = "9", .due = 0s}));
              }),
        {"RequestStop",
         [](world& env) -> work {
             return [&env, held = env.claimed_job()](transaction& tx) {
                 EXPECT_TRUE(env.jobs.request_stop(tx, held->id()));
             };
         }},
        {"Redrive",
         [](world& env) -> work {
             const auto held = env.claimed_job(with_keys);
             EXPECT_TRUE(env.db.run(held->fail("no")));
             return [&env, id = held->id()](transaction& tx) {
                 EXPECT_TRUE(env.jobs.dead_letters().redrive(tx, id));
             };
         }},
        plain("SaveResult",
              [](world& env, transaction& tx) { env.db.database().results().save(tx, 1, "1"); }),
    };
}

/// All of the jobs are acknowledged, or none.
verb ack_many_jobs()
{
    return {"AckManyJobs", [](world& env) -> work {
                const auto held = std::make_shared<std::vector<job>>();
                held->push_back(std::move(*env.claimed_job({.unique = {.key = "u"}})));
                held->push_back(std::move(*env.claimed_job({.max_attempts = 1})));
                held->push_back(std::move(*env.claimed_job()));
                return [=, &env](transaction& tx) { env.jobs.ack_many(tx, *held); };
            }};
}

std::vector<verb> job_verbs()
{
    const auto retry = [](job& held, transaction& tx) {
        EXPECT_NE(held.retry(tx, 1s, "no"), retry_outcome::stale);
    };
    enqueue_options once = with_keys;
    once.max_attempts = 1;
    return {
        of_job("Ack", [](job& held, transaction& tx) { held.ack(tx); }),
        of_job("Retry", retry),
        of_job("RetryOfTheLastAttempt", retry, once),
        of_job("Fail", [](job& held, transaction& tx) { held.fail(tx, "no"); }),
        of_job("Extend", [](job& held, transaction& tx) { held.extend(tx, 900s); }),
        of_job("Release", [](job& held, transaction& tx) { held.release(tx); }),
        of_job("SaveCheckpoint",
               [](job& held, transaction& tx) {
                   held.set_progress(0.5);
                   held.save_checkpoint(tx, "1");
               }),
        of_job("Snooze", [](job& held, transaction& tx) { held.snooze(tx, 9s); }),
    };
}

std::vector<verb> transport_verbs()
{
    return {
        plain("Publish", [](world& env, transaction& tx) { env.messages.publish(tx, "new", "2"); }),
        plain("PublishMany",
              [](world& env, transaction& tx) {
                  const std::array<new_message, 3> all{
                      new_message{"new", "2"}, new_message{"new", "3"}, new_message{"more", "4"}};
                  env.messages.publish_many(tx, all);
              }),
        of_message("AckMessage", [](message& held, transaction& tx) { held.ack(tx); }),
        of_message("NackMessage", [](message& held, transaction& tx) { held.nack(tx); }),
        of_message("ParkMessage", [](message& held, transaction& tx) { held.nack(tx, 5s); }),
        of_message("ExtendMessage", [](message& held, transaction& tx) { held.extend(tx, 900s); }),
        {"AckMany",
         [](world& env) -> work {
             const auto held = std::make_shared<std::vector<message>>();
             held->push_back(std::move(*env.claimed_message("g")));
             held->push_back(std::move(*env.claimed_message("h")));
             return [&env, held](transaction& tx) { env.messages.ack_many(tx, *held); };
         }},
        {"Unpark",
         [](world& env) -> work {
             EXPECT_TRUE(env.db.run(env.claimed_message("g")->nack(900s)));
             return [&env](transaction& tx) { EXPECT_TRUE(env.messages.unpark(tx, "g")); };
         }},
    };
}

std::vector<verb> schedule_verbs()
{
    return {
        plain("AddSchedule",
              [](world& env, transaction& tx) {
                  env.plans.add(tx, "shared", "q", "@every 2h", "1", {.runs = 2});
              }),
        plain("UpdateSchedule",
              [](world& env, transaction& tx) {
                  EXPECT_TRUE(env.plans.change(tx, "own",
                                               {.runs = std::numeric_limits<std::int64_t>::max()}));
              }),
        plain("RemoveSchedule",
              [](world& env, transaction& tx) { EXPECT_TRUE(env.plans.remove(tx, "own")); }),
        plain("PauseSchedule",
              [](world& env, transaction& tx) { EXPECT_TRUE(env.plans.pause(tx, "own")); }),
        {"ResumeSchedule",
         [](world& env) -> work {
             EXPECT_TRUE(env.db.run(env.plans.pause("own")));
             return [&env](transaction& tx) { EXPECT_TRUE(env.plans.resume(tx, "own")); };
         }},
    };
}

std::vector<verb> other_verbs()
{
    const auto of_lock = [](const std::string& name, auto does) -> verb {
        return {name, [does](world& env) -> work {
                    const auto held = std::make_shared<lock_guard>(
                        env.db.run(env.db.database().lock("held").acquire()));
                    env.db.advance(5s); // a renewal changes the end
                    return [does, held](transaction& tx) { does(*held, tx); };
                }};
    };
    return {
        plain("TryAcquire",
              [](world& env, transaction& tx) {
                  EXPECT_TRUE(env.db.database().lock("lapsed").try_acquire(tx));
              }),
        of_lock("RenewLock", [](lock_guard& held, transaction& tx) { held.renew(tx); }),
        of_lock("ReleaseLock", [](lock_guard& held, transaction& tx) { held.release(tx); }),
        plain("TakeOfAWindow",
              [](world& env, transaction& tx) {
                  EXPECT_TRUE(
                      env.db.database().rate_limit("new", fixed_window(1, 9s)).try_take(tx));
              }),
        plain("TakePaced",
              [](world& env, transaction& tx) {
                  EXPECT_TRUE(env.db.database().rate_limit("new", world::paced).try_take(tx));
              }),
        plain("PublishEvent",
              [](world& env, transaction& tx) { env.events.publish(tx, "2", {.key = "key"}); }),
        plain("PublishManyEvents",
              [](world& env, transaction& tx) {
                  const std::array<new_event, 3> all{new_event{"2"}, new_event{"3"},
                                                     new_event{"4"}};
                  env.events.publish_many(tx, all);
              }),
        {"SaveOffset",
         [](world& env) -> work {
             const auto who = std::make_shared<consumer>(env.db.run(env.events.consumer("c")));
             return [who](transaction& tx) { who->save(tx, 1); };
         }},
        plain("Notify",
              [](world& env, transaction& tx) {
                  env.db.database().channel("channel").notify(tx, "2");
              }),
    };
}

std::vector<verb> all_verbs()
{
    std::vector<verb> all;
    for (auto part : {queue_verbs(), job_verbs(), std::vector{ack_many_jobs()}, transport_verbs(),
                      schedule_verbs(), other_verbs()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    return all;
}

class WholeVerbs : public ::testing::TestWithParam<verb> {};

TEST_P(WholeVerbs, LeaveNothingBehindWhicheverChangeIsRefused)
{
    world env;
    const work does = GetParam().prepare(env);
    bool is_refused = true;
    int changes = 0;
    while (is_refused) {
        env.refuse(++changes);
        is_refused = false;
        const auto before = env.rows();
        const auto callback = [&](transaction& tx) {
            try {
                does(tx);
            } catch (const std::exception& refusal) {
                EXPECT_THAT(refusal.what(), HasSubstr("refused here"));
                is_refused = true;
            }
        };
        const auto commit = env.db.launch(env.db.database().transaction(callback));
        ASSERT_EQ(commit.error() != std::error_code(), is_refused) << "change " << changes;
        if (is_refused) {
            ASSERT_EQ(env.rows(), before) << "change " << changes;
        } else {
            EXPECT_NE(env.rows(), before);
        }
    }
    EXPECT_GT(changes, 1);
}

INSTANTIATE_TEST_SUITE_P(OfADatabase, WholeVerbs, ::testing::ValuesIn(all_verbs()),
                         [](const auto& tested) { return tested.param.name; });

/// Tests that the calls of an outbox are atomic, on the user's connection and in their transaction.
class WholeOutboxVerbs : public ::testing::Test {
protected:
    void expect_whole(const std::function<void(outbox&)>& does)
    {
        bool is_refused = true;
        for (int change = 1; is_refused; ++change) {
            here_.refuse(change);
            is_refused = false;
            const auto before = here_.rows();
            SQLite::Transaction transaction(own_, SQLite::TransactionBehavior::IMMEDIATE);
            try {
                does(outbox_);
            } catch (const error& refusal) {
                EXPECT_THAT(refusal.what(), HasSubstr("refused here"));
                is_refused = true;
            }
            transaction.commit();
            if (is_refused) {
                ASSERT_EQ(here_.rows(), before) << "change " << change;
            } else {
                EXPECT_NE(here_.rows(), before);
                EXPECT_GT(change, 1);
            }
        }
    }

    world here_;
    SQLite::Database own_{here_.db.path().string(), SQLite::OPEN_READWRITE};
    outbox outbox_{own_};
};

TEST_F(WholeOutboxVerbs, LeaveNothingBehindWhicheverChangeIsRefused)
{
    expect_whole([](outbox& out) { out.enqueue("q", "3", with_keys); });
    expect_whole([](outbox& out) {
        const std::array<new_job, 2> all{new_job{"3"}, new_job{"4"}};
        out.enqueue_many("q", all);
    });
    expect_whole([](outbox& out) {
        const std::array<new_message, 2> all{new_message{"a", "2"}, new_message{"b", "3"}};
        out.publish_many(all);
    });
    expect_whole([](outbox& out) { out.notify("channel", "2"); });
    expect_whole([](outbox& out) {
        const std::array<new_event, 2> all{new_event{"2"}, new_event{"3"}};
        out.publish_events("topic", all);
    });
}

TEST_F(WholeOutboxVerbs, RefusalNamesAnUnfinishedReturningStatement)
{
    const SQLite::Transaction transaction(own_, SQLite::TransactionBehavior::IMMEDIATE);
    SQLite::Statement insert(own_, "INSERT INTO refusal (at) VALUES (1) RETURNING at");
    EXPECT_TRUE(insert.executeStep());
    expect_refused("RETURNING", [&] { outbox_.enqueue("q", "1"); });
}

/// A user's RETURNING statement that is not stepped to its end: SQLite allows no savepoint beside
/// it.
class VerbsBesideAnUnfinishedStatement : public ::testing::Test {
protected:
    VerbsBesideAnUnfinishedStatement()
    {
        here_.other.sql("CREATE TABLE orders (id INTEGER PRIMARY KEY)");
    }

    void publish_order(transaction& tx)
    {
        SQLite::Statement insert(tx.sqlite(), "INSERT INTO orders DEFAULT VALUES RETURNING id");
        EXPECT_TRUE(insert.executeStep());
        const std::string id = insert.getColumn(0).getString();
        here_.messages.publish(tx, "orders", id);
        here_.jobs.enqueue(tx, id, with_keys);
    }

    world here_;
};

TEST_F(VerbsBesideAnUnfinishedStatement, Succeed)
{
    here_.db.run(here_.db.database().transaction([&](transaction& tx) { publish_order(tx); }));
    EXPECT_EQ(here_.other.value("SELECT count(*) FROM orders"), "1");
    EXPECT_EQ(here_.other.value("SELECT count(*) FROM harel_transport_messages"
                                " WHERE group_id = 'orders'"),
              "1");
}

TEST_F(VerbsBesideAnUnfinishedStatement, UndoTheWholeTransactionWhenTheyFail)
{
    const auto before = here_.rows();
    here_.refuse(2);
    const auto callback = [&](transaction& tx) { EXPECT_ANY_THROW(publish_order(tx)); };
    EXPECT_THROW(here_.db.run(here_.db.database().transaction(callback)), error);
    EXPECT_EQ(here_.rows(), before);
}

} // namespace
