#include "conformance/queue/dead_letter_fixture.hpp"
#include "support/refusal.hpp"

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using namespace skein;
using support::refusal_of;
using ::testing::HasSubstr;

const headers trace_headers{{"tenant", "7"}, {"traceparent", "00-abc"}};

class JobHeaders : public conformance::dead_letter_fixture {
protected:
    headers found(std::int64_t id)
    {
        const std::optional<job_info> info = db_.run(queue_.find(id));
        return info ? info->headers : headers{{"no", "job"}};
    }
};

TEST_F(JobHeaders, ReachTheWorkerAndWhoeverLooksAtTheJob)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    EXPECT_EQ(found(id), trace_headers);
    EXPECT_EQ(db_.run(queue_.list({.state = live_state::pending})).at(0).headers, trace_headers);
    EXPECT_EQ(db_.run(db_.database().find_job(id))->headers, trace_headers);
    EXPECT_EQ(claim().headers(), trace_headers);
}

TEST_F(JobHeaders, AreKeptSeparatelyForEachJob)
{
    const headers other{{"tenant", "8"}};
    const std::vector<new_job> jobs{
        {"1", {.headers = trace_headers}}, {"2"}, {"3", {.headers = other}}, {"4"}};
    db_.run(queue_.enqueue_many(jobs));
    const std::vector<job> claimed = db_.run(queue_.claim_many_within(duration::zero(), 4));
    ASSERT_EQ(claimed.size(), 4U);
    EXPECT_EQ(claimed[0].headers(), trace_headers);
    EXPECT_EQ(claimed[1].headers(), headers());
    EXPECT_EQ(claimed[2].headers(), other);
    EXPECT_EQ(claimed[3].headers(), headers());
}

TEST_F(JobHeaders, StayWithAJobThatIsReleased)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    job released = claim();
    EXPECT_EQ(released.headers(), trace_headers);
    db_.run(released.release());
    EXPECT_EQ(db_.run(queue_.find(id))->attempts, 0);
    EXPECT_EQ(claim().headers(), trace_headers);
}

TEST_F(JobHeaders, AreWrittenWithTheTransactionOrNotAtAll)
{
    const auto enqueue_and_fail = [&](transaction& tx) {
        queue_.enqueue(tx, "1", {.headers = trace_headers});
        throw std::runtime_error("no");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(enqueue_and_fail)), std::runtime_error);
    EXPECT_EQ(live_jobs(), 0U);

    const auto enqueue_inside = [&](transaction& tx) {
        return queue_.enqueue(tx, "1", {.headers = trace_headers}).id;
    };
    const std::int64_t id = db_.run(db_.database().transaction(enqueue_inside));
    EXPECT_EQ(found(id), trace_headers);
}

TEST_F(JobHeaders, SurviveDeathAndRedrive)
{
    const std::int64_t id = enqueue("1", {.headers = trace_headers});
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(found(id), trace_headers);
    EXPECT_EQ(db_.run(letters_.find(id))->headers, trace_headers);
    EXPECT_EQ(db_.run(letters_.list()).at(0).headers, trace_headers);

    EXPECT_TRUE(db_.run(letters_.redrive(id)));
    EXPECT_EQ(found(id), trace_headers);
    EXPECT_TRUE(db_.run(claim().fail("no")));
    db_.run(letters_.redrive_many({.all = true}));
    EXPECT_EQ(claim().headers(), trace_headers);
}

TEST_F(JobHeaders, AreReplacedWithThePayloadOfAUniqueJob)
{
    const headers newer{{"tenant", "8"}};
    const std::int64_t id = enqueue("1", {.unique = {.key = "k"}, .headers = trace_headers});
    enqueue("2", {.unique = {.key = "k"}, .headers = newer});
    EXPECT_EQ(found(id), trace_headers) << "it was skipped";
    const unique_options replacing{.key = "k", .replaces_payload = true};
    enqueue("3", {.unique = replacing, .headers = newer});
    EXPECT_EQ(found(id), newer);
    enqueue("4", {.unique = replacing});
    EXPECT_EQ(found(id), headers());
}

TEST_F(JobHeaders, InvalidHeadersAreRefused)
{
    const auto refusal_of = [&](const headers& wrong) -> std::string {
        try {
            support::throw_if_refused(queue_.enqueue("1", {.headers = wrong}));
        } catch (const error& refused) {
            EXPECT_EQ(refused.code(), make_error_code(errc::invalid_argument));
            return refused.what();
        }
        return "accepted";
    };
    EXPECT_THAT(refusal_of({{"", "x"}}), HasSubstr("headers: a header has no name"));
    EXPECT_THAT(refusal_of({{"x", "\xFF"}}), HasSubstr("not UTF-8"));
    EXPECT_THAT(refusal_of({{"x", std::string(8192, 'x')}}), HasSubstr("up to 8192 are accepted"));
    EXPECT_EQ(live_jobs(), 0U);
}

} // namespace
