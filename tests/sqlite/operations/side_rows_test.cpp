// When jobs, queues and concurrency keys have side rows, and that none is left behind.

#include "sqlite/operations/fixtures.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;

class SideRows : public on_file::dead_letter_fixture {
protected:
    std::string count(const std::string& table) { return value("SELECT count(*) FROM " + table); }

    /// Puts a copy of each dead letter back into the queue, as other programs do.
    void requeue_and_keep_letters()
    {
        other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at)"
                   " SELECT id, queue, payload, run_at FROM _honker_dead");
    }

    /// Returns the id of a pending job with a column that skein does not know.
    std::int64_t job_with_new_fact()
    {
        const std::int64_t id = enqueue();
        EXPECT_TRUE(db_.run(claim().release()));
        other_.sql("ALTER TABLE _skein_jobs ADD COLUMN colour TEXT;"
                   "UPDATE _skein_jobs SET colour = 'red'");
        return id;
    }
};

TEST_F(SideRows, AreAbsentForAPlainJobBesideOthers)
{
    enqueue("1", {.due = 1h});
    enqueue("2");
    job plain = claim();
    EXPECT_EQ(count("_skein_jobs"), "1");
    EXPECT_TRUE(db_.run(plain.fail("no")));
    EXPECT_EQ(count("_skein_jobs"), "1");
    EXPECT_EQ(count("_skein_job_contents"), "0");
    EXPECT_EQ(count("_skein_queues"), "0");
}

TEST_F(SideRows, HoldAllSmallFactsOfAJobInOneRow)
{
    const std::int64_t id = enqueue("1", {.max_attempts = 9});
    static_cast<void>(claim({.visibility = 1s}).detach());
    db_.advance(3s);
    job running = claim();
    running.set_progress(0.5, "half");
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_TRUE(db_.run(running.snooze(1'500ms)));
    EXPECT_EQ(
        value("SELECT uncounted, lapses, progress, stopping_attempt, due_at FROM _skein_jobs"),
        "1|1|0.5|2|104500000");
    other_.sql("DELETE FROM _honker_live");
    EXPECT_EQ(count("_skein_jobs"), "0");
}

TEST_F(SideRows, AreRemovedWithAJobThatOnlyLostALeaseOrWasReleased)
{
    enqueue();
    static_cast<void>(claim({.visibility = 1s}).detach());
    db_.advance(3s);
    EXPECT_TRUE(db_.run(claim().ack()));
    enqueue();
    EXPECT_TRUE(db_.run(claim().release()));
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(count("_skein_jobs"), "0");
}

TEST_F(SideRows, CarryANewColumnIntoTheDeadLettersAndBack)
{
    const std::int64_t id = job_with_new_fact();
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_EQ(value("SELECT colour FROM _skein_jobs"), "red");
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(count("_skein_jobs"), "0");
}

TEST_F(SideRows, AreCopiedWithANewColumnForADeadLetterThatGetsANewId)
{
    job_with_new_fact();
    EXPECT_TRUE(db_.run(claim().fail("first")));
    requeue_and_keep_letters();
    EXPECT_TRUE(db_.run(claim().fail("second")));
    EXPECT_THAT(other_.sql("SELECT last_error, colour FROM _honker_dead LEFT JOIN _skein_jobs"
                           " USING (id) ORDER BY id"),
                ElementsAre("second|red", "first|red"));
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 2U);
    EXPECT_EQ(count("_skein_jobs"), "0");
}

TEST_F(SideRows, ForgetARequestToStopWhenTheJobDies)
{
    const std::int64_t id = enqueue();
    job first = claim();
    EXPECT_TRUE(db_.run(queue_.request_stop(id)));
    EXPECT_TRUE(db_.run(first.fail("no")));
    requeue_and_keep_letters(); // which counts the attempts from 0 again
    job second = claim();
    EXPECT_TRUE(db_.run(second.extend(30s)));
    EXPECT_FALSE(second.stop_requested());
}

TEST_F(SideRows, KeepAThrottledJobInItsListWhenAnotherProgramMovesIt)
{
    enqueue();
    job begun = claim();
    db_.run(begun.sleep("nap", 0s));
    EXPECT_TRUE(db_.run(begun.release()));
    other_.sql("UPDATE _honker_live SET state = 'scheduled', run_at = 253402300797;"
               "UPDATE _skein_jobs SET is_on_hold = 1, hold_reason = 'rate_limit',"
               " hold_subject = 'list', hold_place = 1, hold_run_at = 100, hold_attempt = 1;"
               "INSERT INTO _skein_waiting_lists VALUES ('q', 'list', 'limit', 1, 1, 0, 0, 0);"
               "INSERT INTO _skein_queues (queue, has_features) VALUES ('q', 1);"
               "UPDATE _honker_live SET queue = 'another'");
    EXPECT_FALSE(db_.run(queue_.try_claim()));
    EXPECT_TRUE(db_.run(db_.database().queue("another").try_claim()));
}

TEST_F(SideRows, OfAQueueGoWithItsLastSetting)
{
    db_.run(queue_.replace_settings({.max_jobs = 9, .keep_finished = 1h}));
    EXPECT_TRUE(db_.run(queue_.pause()));
    EXPECT_EQ(count("_skein_queues"), "1");
    db_.run(queue_.replace_settings({}));
    EXPECT_TRUE(db_.run(queue_.is_paused()));
    EXPECT_TRUE(db_.run(queue_.resume()));
    EXPECT_EQ(count("_skein_queues"), "0");
}

TEST_F(SideRows, OfAQueueForgetTheCountsOfACapacityThatIsLifted)
{
    EXPECT_TRUE(db_.run(queue_.pause()));
    db_.run(queue_.replace_settings({.max_jobs = 1, .when_full = overflow_policy::drop_oldest}));
    enqueue();
    enqueue();
    db_.run(queue_.replace_settings({}));
    enqueue();
    db_.run(queue_.replace_settings({.max_jobs = 9}));
    EXPECT_EQ(value("SELECT jobs, dropped_jobs, dropped_at IS NULL FROM _skein_queues"), "2|0|1");
}

TEST_F(SideRows, OfAKeyStayWhileItHasAStoredLimitOrJobs)
{
    const enqueue_options keyed{.concurrency = {.key = "k", .limit = 1}};
    db_.run(queue_.replace_settings("k", {.concurrency = 1}));
    enqueue("1", keyed);
    enqueue("2", keyed);
    job first = claim();
    EXPECT_FALSE(db_.run(queue_.try_claim())) << "the stored limit came before any trigger";
    EXPECT_TRUE(db_.run(first.ack()));
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(value("SELECT concurrency FROM _skein_concurrency_keys"), "1");

    enqueue("3", keyed);
    db_.run(queue_.replace_settings("k", {}));
    EXPECT_EQ(count("_skein_concurrency_keys"), "1");
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(count("_skein_concurrency_keys"), "0");
}

} // namespace
