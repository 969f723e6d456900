#include "queue/dead_letter_fixture.hpp"

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace skein;
using ::testing::HasSubstr;

const headers about{{"tenant", "7"}, {"traceparent", "00-abc"}};

class JobHeaders : public support::dead_letter_fixture {
protected:
    headers found(std::int64_t id)
    {
        const std::optional<job_info> info = db_.run(queue_.find(id));
        return info ? info->headers : headers{{"no", "job"}};
    }

    std::string kept() { return value("SELECT count(*) FROM _skein_job_notes"); }
};

TEST_F(JobHeaders, ReachTheWorkerAndWhoeverLooksAtTheJob)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    EXPECT_EQ(found(id), about);
    EXPECT_EQ(db_.run(queue_.list({.state = job_state::pending})).at(0).headers, about);
    EXPECT_EQ(db_.run(db_.database().find_job(id))->headers, about);
    EXPECT_EQ(claim().headers(), about);
}

TEST_F(JobHeaders, AreThoseOfEachJobAlone)
{
    const headers other{{"tenant", "8"}};
    const std::vector<new_job> jobs{
        {"1", {.headers = &about}}, {"2"}, {"3", {.headers = &other}}, {"4"}};
    db_.run(queue_.enqueue_many(jobs));
    const std::vector<job> claimed = db_.run(queue_.claim_many_within(duration::zero(), 4));
    ASSERT_EQ(claimed.size(), 4U);
    EXPECT_EQ(claimed[0].headers(), about);
    EXPECT_EQ(claimed[1].headers(), headers());
    EXPECT_EQ(claimed[2].headers(), other);
    EXPECT_EQ(claimed[3].headers(), headers());
}

TEST_F(JobHeaders, DoNotMakeTheAttemptCount)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    {
        const job dropped = claim();
        EXPECT_EQ(dropped.headers(), about);
    }
    db_.settle();
    EXPECT_EQ(db_.run(queue_.find(id))->max_attempts, 4) << "the attempt was made good";
    EXPECT_EQ(claim().headers(), about);
}

TEST_F(JobHeaders, AreWrittenWithTheTransactionOrNotAtAll)
{
    const auto enqueue_and_fail = [&](transaction& tx) {
        queue_.enqueue(tx, "1", {.headers = &about});
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(enqueue_and_fail)), std::runtime_error);
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name = '_skein_job_notes'"), "0");

    const auto enqueue_inside = [&](transaction& tx) {
        return queue_.enqueue(tx, "1", {.headers = &about}).id;
    };
    const std::int64_t id = db_.run(db_.database().transaction(enqueue_inside));
    EXPECT_EQ(found(id), about);
}

TEST_F(JobHeaders, StayWithADeadLetterAndTheJobThatIsMadeOfIt)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(found(id), about);
    EXPECT_EQ(db_.run(letters_.find(id))->headers, about);
    EXPECT_EQ(db_.run(letters_.list()).at(0).headers, about);

    const std::optional<std::int64_t> again = db_.run(letters_.redrive(id));
    ASSERT_TRUE(again);
    EXPECT_EQ(found(*again), about);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    db_.run(letters_.redrive_many({.all = true}));
    EXPECT_EQ(claim().headers(), about);
    EXPECT_EQ(kept(), "1");
}

TEST_F(JobHeaders, GoWithTheirJobWhateverProgramEndsIt)
{
    const auto enqueue_one = [&] { return enqueue("1", {.headers = &about}); };
    enqueue_one();
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_EQ(kept(), "0");
    EXPECT_TRUE(db_.run(queue_.cancel(enqueue_one())));
    EXPECT_EQ(kept(), "0");
    enqueue_one();
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 1U);
    EXPECT_EQ(kept(), "0");
    enqueue_one();
    other_.sql("DELETE FROM _honker_live");
    EXPECT_EQ(kept(), "0");
}

TEST_F(JobHeaders, StayWhenAnotherProgramMakesTheDeadLetter)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    other_.sql("BEGIN IMMEDIATE; INSERT INTO _honker_dead (id, queue, payload, last_error)"
               " SELECT id, queue, payload, 'e' FROM _honker_live; DELETE FROM _honker_live;"
               " COMMIT");
    EXPECT_EQ(found(id), about);
    other_.sql("DELETE FROM _honker_dead");
    EXPECT_EQ(kept(), "0");
}

/// Another program has copied the letter back into the queue, without deleting it.
TEST_F(JobHeaders, FollowALetterThatGetsANewNumber)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    EXPECT_TRUE(db_.run(claim().fail("first")));
    other_.sql("INSERT INTO _honker_live (id, queue, payload, run_at) SELECT id, queue, payload,"
               " run_at FROM _honker_dead");
    EXPECT_TRUE(db_.run(claim().fail("second")));

    const std::vector<job_info> letters = db_.run(letters_.list());
    ASSERT_EQ(letters.size(), 2U);
    EXPECT_EQ(letters[0].id, id);
    EXPECT_EQ(letters[0].last_error, "second");
    EXPECT_EQ(letters[0].headers, about);
    EXPECT_EQ(letters[1].headers, about);
    EXPECT_EQ(db_.run(letters_.purge_many({.all = true})), 2U);
    EXPECT_EQ(kept(), "0");
}

TEST_F(JobHeaders, GoWithThePayloadThatAJobWithTheSameKeyGets)
{
    const headers newer{{"tenant", "8"}};
    const std::int64_t id = enqueue("1", {.unique = {.key = "k"}, .headers = &about});
    enqueue("2", {.unique = {.key = "k"}, .headers = &newer});
    EXPECT_EQ(found(id), about) << "it was skipped";
    const unique_options replacing{.key = "k", .replaces_payload = true};
    enqueue("3", {.unique = replacing, .headers = &newer});
    EXPECT_EQ(found(id), newer);
    enqueue("4", {.unique = replacing});
    EXPECT_EQ(found(id), headers());
}

TEST_F(JobHeaders, ThatAreNotAcceptedAreRefusedFromTheCallItself)
{
    const auto refusal_of = [&](const headers& wrong) -> std::string {
        try {
            static_cast<void>(queue_.enqueue("1", {.headers = &wrong}));
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), make_error_code(errc::invalid_argument));
            return refused.what();
        }
        return "accepted";
    };
    EXPECT_THAT(refusal_of({{"", "x"}}), HasSubstr("headers: one has no name"));
    EXPECT_THAT(refusal_of({{"x", "\xFF"}}), HasSubstr("not UTF-8"));
    EXPECT_THAT(refusal_of({{"x", std::string(8192, 'x')}}), HasSubstr("up to 8192 are accepted"));
    EXPECT_EQ(value("SELECT count(*) FROM _honker_live"), "0");
}

TEST_F(JobHeaders, ThatAnotherProgramHasSpoiledAreLeftOut)
{
    const std::int64_t id = enqueue("1", {.headers = &about});
    for (const std::string spoiled : {"'{'", "'[1]'", "x'ff'", "7"}) {
        other_.sql("UPDATE _skein_job_notes SET headers = " + spoiled);
        EXPECT_EQ(found(id), headers()) << spoiled;
    }
    other_.sql(R"(UPDATE _skein_job_notes SET headers = '{"a":"b","c":1}')");
    EXPECT_EQ(claim().headers(), (headers{{"a", "b"}}));
}

} // namespace
