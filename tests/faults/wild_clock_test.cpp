#include "faults/machine_time.hpp"
#include "postgres/own_server.hpp"
#include "postgres/postgres_fixture.hpp"
#include "support/stepped_clock.hpp"
#include "support/temporary_directory.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;

skein::database open_on(const std::string& server, skein::database_options options = {})
{
    skein::support::allow_slow_server(options);
    return skein::postgres::open(server, std::move(options));
}

/// The wall clock jumps between any two readings, also within an operation.
class WildClock : public ::testing::TestWithParam<std::chrono::seconds> {
protected:
    static constexpr int rounds = 150; // enough for PostgreSQL's marks to rise

    /// `at_calm` is called once the jumps are over, and again an hour later.
    void expect_nothing_lost(
        const std::function<skein::database()>& open, const std::function<void()>& at_calm = [] {})
    {
        const skein::database db = open();
        const skein::queue jobs = db.queue("q", {.max_attempts = 1000});
        const skein::transport messages = db.transport();
        std::vector<std::string> all;
        skein::lock_fence fence;
        for (int index = 0; index != rounds; ++index) {
            all.push_back(std::to_string(index));
            sync_wait(jobs.enqueue(all.back(), {.due = skein::duration(index % 2)}));
            sync_wait(messages.publish("g", all.back()));
            take(jobs, done_jobs_, index % 7 == 6);
            take(messages, done_messages_, index % 50 == 49);
            skein::lock_guard guard = sync_wait(db.lock("l").try_acquire()).value();
            EXPECT_LT(std::exchange(fence, *guard.fence()), *guard.fence());
            static_cast<void>(sync_wait(guard.release()));
            if (index % 10 == 0) {
                use_the_rest(db);
            }
        }
        // The first claim may find that the clock has been set, and begin the delays again. They
        // are over in the second hour.
        for (const int hours : {1, 2}) {
            calm_hours_ = hours;
            at_calm();
            // `db` would give the holders a moment after this last jump, but the clock now stands
            // still.
            const skein::database successor = open();
            for (int iteration = 0; iteration != rounds; ++iteration) {
                take(successor.queue("q"), done_jobs_, false);
                take(successor.transport(), done_messages_, false);
            }
        }
        EXPECT_THAT(done_jobs_, ::testing::UnorderedElementsAreArray(all));
        EXPECT_EQ(done_messages_, all);
    }

    /// None of this may fail, and a reader misses no event.
    template <class Database>
    static void use_the_rest(const Database& db)
    {
        const skein::stream events = db.stream("s");
        const std::int64_t offset = sync_wait(events.publish("1"));
        skein::consumer reader = sync_wait(events.consumer("c"));
        EXPECT_EQ(sync_wait(reader.try_next()).value().offset, offset);
        sync_wait(reader.save());
        sync_wait(db.channel("c").notify("1"));
        static_cast<void>(sync_wait(db.rate_limit("r", skein::fixed_window(2, 60s)).try_take()));
        sync_wait(db.scheduler().add("n", "nightly", "CRON_TZ=UTC @daily", "1"));
        EXPECT_TRUE(sync_wait(db.scheduler().next_due()));
        sync_wait(db.maintain_once());
        static_cast<void>(sync_wait(db.check()));
    }

    static void take(const auto& from, std::vector<std::string>& done, bool dies)
    {
        auto held = sync_wait(from.try_claim());
        if (held && dies) {
            static_cast<void>(held->detach());
        } else if (held) {
            EXPECT_TRUE(sync_wait(held->extend(60s)));
            EXPECT_TRUE(sync_wait(held->ack()));
            done.emplace_back(held->payload());
        }
    }

    [[nodiscard]] skein::clock::wall_time read()
    {
        constexpr std::array jumps{0, -1, 1, 1, 0, -1, -1, 0, 1, -1, 0};
        const skein::clock::wall_time middle(std::chrono::years{50});
        const std::chrono::hours calm{calm_hours_.load()};
        return middle + (calm != 0h ? step_ + calm : step_ * jumps[readings_++ % jumps.size()]);
    }

    const std::chrono::seconds step_ = GetParam();
    std::atomic<std::size_t> readings_ = 0;
    std::atomic<int> calm_hours_ = 0;
    const std::shared_ptr<skein::clock> clock_ =
        std::make_shared<skein::support::stepped_clock>([this] { return read(); });
    std::vector<std::string> done_jobs_;
    std::vector<std::string> done_messages_;
};

TEST_P(WildClock, LosesNothingInAFile)
{
    const skein::support::temporary_directory directory;
    expect_nothing_lost([&] {
        return skein::database(directory / "test.db",
                               {.durability = skein::durability::off, .clock = clock_});
    });
}

TEST_P(WildClock, LosesNothingOnAServer)
{
    const std::string schema = skein::support::new_schema_name();
    expect_nothing_lost([&] {
        return open_on(skein::support::postgres_connection(),
                       {.clock = clock_, .postgres = {.schema = schema}});
    });
}

TEST_P(WildClock, SystemClockJumpsLoseNothingInAFile)
{
    const skein::support::temporary_directory directory;
    const skein::support::machine_time wild([this] { return read(); });
    expect_nothing_lost([&] {
        return skein::database(directory / "test.db", {.durability = skein::durability::off});
    });
}

/// The two machines never agree for long.
TEST_P(WildClock, ClientAndServerClockJumpsLoseNothing)
{
    using skein::support::own_server;
    const own_server server(own_server::with_settable_clock{});
    const auto jump = [&] {
        server.set_clock(std::chrono::seconds{read().time_since_epoch() / 1s});
    };
    server.set_clock(1'500'000'000s);
    ASSERT_EQ(skein::support::plain_server_connection(server.connection())
                  .sql("SELECT extract(epoch FROM clock_timestamp())::bigint"),
              "1500000000");
    jump();
    const skein::support::machine_time wild([this] { return read(); });
    std::jthread jumping([&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            jump();
            std::this_thread::sleep_for(5ms);
        }
    });
    expect_nothing_lost([&] { return open_on(server.connection()); },
                        [&] {
                            jumping = {};
                            jump();
                        });
}

INSTANTIATE_TEST_SUITE_P(, WildClock, ::testing::Values(0s, 1s, 1h, std::chrono::years{10}),
                         [](const auto& which) {
                             return (
                                 std::array{"Frozen", "Second", "Hour", "TenYears"})[which.index];
                         });

/// `check` looks at such a transaction several times, and must not time its pauses by that clock.
TEST(FrozenServerClock, LetsCheckNameAnOpenTransaction)
{
    using skein::support::own_server;
    const own_server server(own_server::with_settable_clock{});
    server.set_clock(1'700'000'000s);
    const skein::database db = open_on(server.connection());
    sync_wait(db.queue("q").enqueue("1"));
    const skein::support::plain_server_connection other(server.connection());
    other.sql("BEGIN; SELECT FROM skein_jobs FOR UPDATE");
    EXPECT_THAT(sync_wait(db.check()),
                ::testing::Contains(::testing::Field(&skein::finding::kind,
                                                     skein::finding_kind::open_transaction)));
}

} // namespace
