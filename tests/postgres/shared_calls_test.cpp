// Operations of different queues share calls and commits, but neither failures nor delays.

#include "postgres/postgres_fixture.hpp"
#include "support/operation.hpp"

#include <skein/testing/manual_clock.hpp>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace {

using namespace skein;

class PostgresSharedCalls : public support::postgres_fixture {
protected:
    PostgresSharedCalls()
    {
        other_.sql("SET search_path TO \"" + schema_ + '"');
        for (const char* const name : {"a", "b", "c"}) {
            finish(support::operation(io_, hosted_.queue(name).try_claim())); // sweeps the queue
            finish(support::operation(io_, hosted_.queue(name).enqueue("1")));
        }
    }

    template <class Result>
    void finish(const support::operation<Result>& started)
    {
        while (!started.is_done()) {
            io_.restart();
            io_.run_one();
        }
    }

    std::vector<support::operation<job>> claim_from_all()
    {
        std::vector<support::operation<job>> claims;
        for (const char* const name : {"a", "b", "c"}) {
            claims.emplace_back(io_, hosted_.queue(name).claim());
        }
        std::ranges::for_each(claims, [this](const auto& claim) { finish(claim); });
        return claims;
    }

    void before_each_write_in_b(const std::string& statements) const
    {
        other_.sql(
            "CREATE FUNCTION interfere() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN " +
            statements +
            "; RETURN NEW; END $$; CREATE TRIGGER interfere BEFORE INSERT OR UPDATE ON skein_jobs"
            " FOR EACH ROW WHEN (NEW.queue = 'b') EXECUTE FUNCTION interfere()");
    }

    [[nodiscard]] std::string commits_of_claims() const
    {
        return other_.sql("SELECT count(DISTINCT xmin::text) FROM skein_jobs");
    }

    [[nodiscard]] database open_hosted(database_options options)
    {
        support::allow_slow_server(options);
        options.postgres.schema = schema_;
        return postgres::open(io_.get_executor(), server_, options);
    }

    asio::io_context io_;
    const database hosted_ =
        open_hosted({.clock = std::make_shared<skein::testing::manual_clock>()});
};

TEST_F(PostgresSharedCalls, ClaimFromSeveralQueuesInOneCommit)
{
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "1");
}

TEST_F(PostgresSharedCalls, ClaimFromAQueueWithAConcurrencyLimitSeparately)
{
    sync_wait(db_.queue("b").replace_settings({.concurrency = 5}));
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "2");
}

TEST_F(PostgresSharedCalls, LeaveOutTheQueuesBehindASlowSweep)
{
    other_.sql("DELETE FROM skein_sweeps WHERE queue <> 'a'");
    before_each_write_in_b("PERFORM pg_sleep(0.06)");
    const auto claims = claim_from_all();
    EXPECT_EQ(commits_of_claims(), "2");
}

TEST_F(PostgresSharedCalls, FailOnlyTheClaimThatTheServerRefuses)
{
    before_each_write_in_b("RAISE 'refused'");
    auto claims = claim_from_all();
    EXPECT_EQ(claims[0].result().attempt(), 1);
    EXPECT_TRUE(claims[1].has_failed());
    EXPECT_EQ(claims[2].result().attempt(), 1);
}

TEST_F(PostgresSharedCalls, DoNotKeepAnEnqueueWaitingUntilASlowCallEnds)
{
    const database live =
        open_hosted({}); // only with the system's clock do commands wait for others
    finish(support::operation(io_, live.queue("a").enqueue("1")));
    before_each_write_in_b("WHILE NOT EXISTS (SELECT FROM skein_jobs WHERE queue = 'last') LOOP"
                           " PERFORM pg_sleep(0.01); END LOOP");
    const support::operation first(io_, live.queue("b").enqueue("1"));
    const support::operation second(io_, live.queue("b").enqueue("2"));
    io_.restart();
    io_.poll();
    finish(support::operation(io_, live.queue("last").enqueue("3")));
    finish(first);
    finish(second);
    EXPECT_FALSE(first.has_failed() || second.has_failed());
}

} // namespace
