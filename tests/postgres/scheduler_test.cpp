#include "postgres/postgres_fixture.hpp"
#include "support/skein_process.hpp"

#include <skein/testing/manual_clock.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <mutex>
#include <random>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::child;
using ::testing::HasSubstr;

/// A scheduler on a thread of its own, and its warnings.
class PostgresScheduler : public support::postgres_fixture {
protected:
    PostgresScheduler() { sync_wait(scheduler_.add("s", "q", "@every 1s", "1")); }

    void start()
    {
        running_ = std::jthread(
            [this](const std::stop_token& stop) { sync_wait(logging_.scheduler().run(stop)); });
    }

    /// Waits until a warning contains this text.
    void wait_for_warning(const std::string& text)
    {
        std::unique_lock lock(mutex_);
        is_warned_.wait(lock, [&] {
            return std::ranges::any_of(warnings_, [&](const std::string& warning) {
                return warning.find(text) != std::string::npos;
            });
        });
    }

    const scheduler scheduler_ = db_.scheduler();
    const std::string table_ = '"' + schema_ + "\".skein_schedules";

private:
    std::mutex mutex_;
    std::condition_variable is_warned_;
    std::vector<std::string> warnings_;
    const database logging_ = open({.log = [this](log_level /*level*/, std::string_view text) {
        const std::lock_guard lock(mutex_);
        warnings_.emplace_back(text);
        is_warned_.notify_all();
    }});
    std::jthread running_;
};

TEST_F(PostgresScheduler, SaysThatItFailsAndTriesAgain)
{
    const std::string jobs = '"' + schema_ + "\".skein_jobs";
    other_.sql("CREATE FUNCTION \"" + schema_ +
               "\".refuse() RETURNS TRIGGER LANGUAGE plpgsql AS"
               " 'BEGIN RAISE ''not now''; END'; CREATE TRIGGER refusal BEFORE INSERT ON " +
               jobs + " EXECUTE FUNCTION \"" + schema_ + "\".refuse()");
    start();
    wait_for_warning("not now");
    other_.sql("DROP TRIGGER refusal ON " + jobs);
    EXPECT_TRUE(sync_wait(db_.queue("q").claim_within(30s)));
}

TEST_F(PostgresScheduler, IsNotKeptBackByAScheduleThatItDoesNotUnderstand)
{
    sync_wait(scheduler_.add("bad", "q", "@every 1s", "2"));
    other_.sql("UPDATE " + table_ + " SET expression = '61 * * * *' WHERE name = 'bad'");
    start();
    wait_for_warning("schedule \"bad\" is not served");
    for (int iteration = 0; iteration != 3; ++iteration) {
        const std::optional<job> next = sync_wait(db_.queue("q").claim_within(30s));
        ASSERT_TRUE(next);
        EXPECT_EQ(next->payload(), "1");
    }
    EXPECT_TRUE(sync_wait(scheduler_.change("bad", {.expression = "@every 1s"})));
    std::optional<job> next;
    do {
        next = sync_wait(db_.queue("q").claim_within(30s));
        ASSERT_TRUE(next);
    } while (next->payload() != "2");
}

constexpr std::size_t schedulers = 3;
constexpr int begin = 1'000'000'000;

/// Schedulers in several processes, whose wall clocks are put forward together.
class PostgresSchedulersUnderKills : public support::postgres_fixture {
protected:
    PostgresSchedulersUnderKills()
    {
        const auto wall = std::make_shared<skein::testing::manual_clock>(
            clock::wall_time(std::chrono::seconds{begin}));
        const database then = open({.clock = wall});
        for (const char* name : {"a", "b", "c", "d"}) {
            sync_wait(then.scheduler().add(name, name, "@every 1s", "1"));
        }
        for (child& worker_process : all_) {
            worker_process = start(begin);
        }
    }

    [[nodiscard]] child start(int second) const
    {
        return support::start_process("postgres.serve_schedules", support::postgres_connection(),
                                      {schema_, std::to_string(second)});
    }

    std::array<child, schedulers> all_;
};

TEST_F(PostgresSchedulersUnderKills, GiveEachOccurrenceItsJobExactlyOnce)
{
    std::mt19937 chance(1); // NOLINT(cert-msc51-cpp): the same in each run
    for (int second = begin + 5; second != begin + 55; second += 5) {
        for (const child& worker_process : all_) {
            worker_process->write_line(std::to_string(second));
        }
        const std::size_t victim = chance() % schedulers;
        all_[victim]->kill();
        for (std::size_t index = 0; index != schedulers; ++index) {
            if (index != victim) {
                ASSERT_EQ(all_[index]->read_line(), "served");
            }
        }
        all_[victim] = start(second);
        ASSERT_EQ(other_.sql("SELECT string_agg(DISTINCT jobs::text, ',') FROM (SELECT count(*) AS"
                             " jobs FROM \"" +
                             schema_ + "\".skein_jobs GROUP BY queue) AS q"),
                  std::to_string(second - begin));
    }
}

} // namespace
