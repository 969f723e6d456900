#include "faults/faulty_proxy.hpp"
#include "postgres/postgres_fixture.hpp"

#include <array>
#include <optional>
#include <string>

namespace {

using namespace std::chrono_literals;
using skein::sync_wait;
using skein::faults::faulty_proxy;
using skein::faults::network_fault;

class FaultyNetwork : public skein::support::postgres_fixture,
                      public ::testing::WithParamInterface<network_fault> {
protected:
    /// Calls `use(database, name of a new queue)` once for each of its packets.
    template <class Use>
    void strike_each_packet(Use use)
    {
        sync_wait(db_.queue("q").enqueue("1")); // makes the tables
        int packets = 0;
        for (bool has_struck = true; has_struck && !HasFailure(); ++packets) {
            SCOPED_TRACE(packets);
            faulty_proxy proxy(GetParam());
            proxy.strike_after(packets);
            use(skein::postgres::open(
                    proxy.connection(),
                    {.postgres = {.schema = schema_, .connections = 1, .timeout = 1min}}),
                std::to_string(packets));
            has_struck = proxy.has_struck();
        }
        EXPECT_TRUE(packets > 1 || HasFailure());
    }

    /// Expects that the answer to `add` says whether it has added a job.
    template <class Add>
    void expect_truth(const std::string& name, Add add)
    {
        const skein::queue direct = db_.queue(name);
        try {
            const skein::enqueued_job added = add();
            EXPECT_TRUE(sync_wait(direct.find(added.id)));
            EXPECT_EQ(sync_wait(direct.counts()).pending, 1U);
        } catch (const skein::error& failure) {
            EXPECT_THAT(GetParam(), ::testing::AnyOf(network_fault::cut, network_fault::truncate));
            const bool is_open = failure.code() == skein::errc::outcome_unknown;
            EXPECT_TRUE(is_open || failure.code() == skein::errc::unavailable) << failure.what();
            EXPECT_LE(sync_wait(direct.counts()).pending, is_open ? 1U : 0U);
        }
    }
};

TEST_P(FaultyNetwork, NeverMakesAnAnswerWrong)
{
    strike_each_packet([&](const skein::database& db, const std::string& name) {
        for (const char character : {'a', 'b', 'c'}) {
            expect_truth(name + character,
                         [&] { return sync_wait(db.queue(name + character).enqueue("1")); });
        }
        const auto add = [&](skein::transaction& tx) { return db.queue(name).enqueue(tx, "1"); };
        expect_truth(name, [&] { return sync_wait(db.transaction(add)); });
    });
}

TEST_P(FaultyNetwork, StopsNoWorker)
{
    const auto handler = [](std::string_view) -> asio::awaitable<void> { co_return; };
    strike_each_packet([&](const skein::database& db, const std::string& name) {
        // A claim whose answer is lost comes back when its lease lapses.
        const skein::worker_options options{.visibility = 1s};
        asio::thread_pool thread(1);
        skein::task_group worker(thread.get_executor());
        worker.start([&](std::stop_token stop) {
            return skein::run(db.queue(name), handler, options, stop);
        });
        // The second job needs a second claim, whose answer can be repeated.
        for (const char* const payload : {"1", "2"}) {
            const auto added = sync_wait(db_.queue(name).enqueue(payload, {.max_attempts = 99}));
            EXPECT_EQ(sync_wait(db_.results().wait(added.id)).outcome,
                      skein::job_outcome::finished);
        }
        worker.request_stop();
        sync_wait(worker.join());
    });
}

INSTANTIATE_TEST_SUITE_P(, FaultyNetwork,
                         ::testing::Values(network_fault::delay, network_fault::cut,
                                           network_fault::truncate, network_fault::repeat),
                         [](const auto& which) {
                             return (std::array{"Delay", "Cut", "Truncate", "Repeat"})[which.index];
                         });

class IdleConnection : public skein::support::postgres_fixture {};

/// As after a restart of the server, or its `idle_session_timeout`.
TEST_F(IdleConnection, TerminationByTheServerFailsNoOperation)
{
    const std::string name = "application_name='" + schema_ + '\'';
    const skein::database db = skein::postgres::open(
        skein::support::postgres_connection() + ' ' + name, {.postgres = {.schema = schema_}});
    const auto add = [&](skein::transaction& tx) { return db.queue("q").enqueue(tx, "1"); };
    for (int iteration = 0; iteration != 2; ++iteration) {
        EXPECT_TRUE(sync_wait(db.queue("q").enqueue("1")).is_created());
        EXPECT_TRUE(sync_wait(db.transaction(add)).is_created());
        other_.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE " + name);
    }
}

} // namespace
