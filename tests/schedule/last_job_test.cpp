#include "schedule/schedule_fixture.hpp"

#include <memory>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;

/// The state of a schedule's last job. One schedule is in the table that all programs share, the
/// other in ours.
class LastJob : public support::schedule_fixture {
protected:
    LastJob()
    {
        add("shared", "@every 10s", {.expires_in = 1h});
        add("own", "CRON_TZ=UTC */10 * * * * *", {.expires_in = 1h});
    }

    /// The schedule, which has a last job.
    schedule last(std::string_view name)
    {
        schedule found = find(name);
        EXPECT_TRUE(found.last_job_id) << name;
        return found;
    }

    skein::queue queue_ = db_.database().queue("q");
};

TEST_F(LastJob, StaysWhenTheScheduleMovesToTheOtherTable)
{
    const auto running = run();
    db_.advance(10s);
    const std::optional<std::int64_t> id = last("shared").last_job_id;
    db_.run(scheduler_.update("shared", {.skips_overlap = true}));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "0");
    EXPECT_EQ(last("shared").last_job_id, id);
    db_.run(scheduler_.update("shared", {.skips_overlap = false}));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_scheduler_tasks"), "1");
    EXPECT_EQ(last("shared").last_job_id, id);
    EXPECT_EQ(last("shared").last_job_at, at(110));
}

TEST_F(LastJob, IsForgottenWithTheScheduleWhoeverRemovesIt)
{
    const auto running = run();
    db_.advance(10s);
    other_.sql("DELETE FROM _honker_scheduler_tasks WHERE name = 'shared'");
    db_.run(scheduler_.remove("own"));
    EXPECT_EQ(value("SELECT count(*) FROM _skein_scheduled_jobs"), "0");
    add("shared", "@every 10s");
    EXPECT_FALSE(find("shared").last_job_id);
}

TEST_F(LastJob, OfSkeinZeroPointOneIsFoundByItsNumber)
{
    // That version writes only the column.
    other_.sql("INSERT INTO _honker_live (queue, payload, run_at) VALUES ('q', 'null', 90);"
               "UPDATE _skein_schedules SET last_job = last_insert_rowid()");
    EXPECT_FALSE(last("own").last_job_end);
    EXPECT_TRUE(last("own").last_job_at) << "the job is still there to tell";
    EXPECT_TRUE(db_.run(db_.run(queue_.try_claim())->ack()));
    EXPECT_EQ(last("own").last_job_end->state, job_state::finished);
    EXPECT_FALSE(last("own").last_job_at);
}

} // namespace
