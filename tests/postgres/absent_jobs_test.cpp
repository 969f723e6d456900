// Jobs that a connection cannot see. An ack leaves no trace, so they could pass for finished.

#include "postgres/postgres_fixture.hpp"

#include <skein/postgres/outbox.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;

class PostgresAbsentJob : public support::postgres_fixture {
protected:
    PostgresAbsentJob() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    [[nodiscard]] std::string outcome_of(std::int64_t id) const
    {
        const std::optional<job_end> end = sync_wait(db_.results().wait_within(0s, id));
        return end ? to_string(end->outcome) : "live";
    }

    [[nodiscard]] std::int64_t finish_job() const
    {
        const std::int64_t id = sync_wait(jobs_.enqueue("1", {.priority = 1})).id;
        EXPECT_TRUE(sync_wait(sync_wait(jobs_.claim()).ack()));
        return id;
    }

    const queue jobs_ = db_.queue("q");
};

TEST_F(PostgresAbsentJob, IsLiveWhileItsEnqueueIsOpen)
{
    const std::int64_t earlier = finish_job();
    const postgres::outbox outbox(other_.handle(), {.schema = schema_});
    other_.sql("BEGIN");
    const std::int64_t plain = outbox.enqueue("q", "1").id;
    const std::int64_t between = finish_job();
    const std::int64_t unique = outbox.enqueue("q", "2", {.unique = {.key = "k"}}).id;
    EXPECT_EQ(outcome_of(plain), "live");
    EXPECT_EQ(outcome_of(unique), "live");
    EXPECT_EQ(outcome_of(earlier), "finished");
    EXPECT_EQ(outcome_of(between), "finished");
    other_.sql("COMMIT");
    EXPECT_EQ(outcome_of(plain), "live");
    EXPECT_TRUE(sync_wait(sync_wait(jobs_.claim()).ack()));
    EXPECT_EQ(outcome_of(plain), "finished");
}

TEST_F(PostgresAbsentJob, IsLiveInATransactionOfManyJobsWhichHoldsFewLocks)
{
    const std::int64_t earlier = finish_job();
    other_.sql("BEGIN; SELECT skein_enqueue('q', '1') FROM generate_series(1, 200)");
    EXPECT_EQ(outcome_of(earlier + 1), "live");
    EXPECT_EQ(outcome_of(earlier + 200), "live");
    EXPECT_EQ(outcome_of(earlier), "finished");
    EXPECT_EQ(outcome_of(finish_job()), "finished");
    EXPECT_EQ(other_.sql("SELECT count(*) FROM pg_locks"
                         " WHERE locktype = 'advisory' AND pid = pg_backend_pid()"),
              "17");
    other_.sql("COMMIT");
    EXPECT_EQ(outcome_of(earlier), "finished");
}

TEST_F(PostgresAbsentJob, IsUnknownUnderRowLevelSecurity)
{
    sync_wait(jobs_.enqueue("1"));
    const std::string role = '"' + schema_ + '"';
    other_.sql("BEGIN; CREATE ROLE " + role + "; GRANT USAGE ON SCHEMA " + role + " TO " + role +
               "; GRANT SELECT ON ALL TABLES IN SCHEMA " + role + " TO " + role +
               "; GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA " + role + " TO " + role +
               "; GRANT USAGE ON ALL SEQUENCES IN SCHEMA " + role + " TO " + role +
               "; ALTER TABLE skein_jobs ENABLE ROW LEVEL SECURITY; SET LOCAL ROLE " + role);
    EXPECT_EQ(other_.sql("SELECT outcome FROM skein_result(1)"), "unknown");
    other_.sql("ROLLBACK");
}

} // namespace
