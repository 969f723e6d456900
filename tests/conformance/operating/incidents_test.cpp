#include "conformance/inspection_fixtures.hpp"

#include <gmock/gmock.h>

#include <chrono>
#include <string>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

class Incidents : public conformance::check_fixture {
protected:
    inventory inspect() { return db_.run(db_.database().inspect()); }

    static std::vector<std::string> warnings_in(const inventory& contents)
    {
        std::vector<std::string> lines;
        for (const finding& problem : diagnose(contents)) {
            if (problem.level != log_level::info) {
                lines.push_back(to_string(problem.kind) + ": " + problem.what);
            }
        }
        return lines;
    }

    std::vector<std::string> warnings() { return warnings_in(inspect()); }

    void set_publish_time(int seq, const std::string& time)
    {
        const auto write = [&](transaction& tx) {
            tx.execute("UPDATE harel_transport_messages SET published_at = " + time +
                       " WHERE seq = " + std::to_string(seq));
        };
        db_.run(db_.database().transaction(write));
    }

    void claim_job_for(duration lease)
    {
        static_cast<void>(db_.run(mails_.try_claim({.visibility = lease})).value().detach());
    }

    message claim_message() { return db_.run(bus_.try_claim({.visibility = 1h})).value(); }

    const skein::transport bus_ = db_.database().transport();
};

TEST_F(Incidents, MissingMessageWorkerIsDistinguishedFromABacklog)
{
    conformance::let_worker_come_and_go(db_, bus_);
    db_.run(bus_.publish("a", "1"));
    db_.advance(1min);
    db_.run(bus_.publish("a", "2"));
    EXPECT_THAT(warnings(), IsEmpty());
    db_.advance(1s);
    EXPECT_THAT(warnings(), ElementsAre("no_worker: nobody works on the transport \"harel\", which "
                                        "has 2 messages: the oldest has waited for 61 s"));
    const message held = claim_message();
    db_.advance(599s);
    EXPECT_THAT(warnings(), IsEmpty());
    db_.advance(1s);
    EXPECT_THAT(warnings(), ElementsAre("backlog: the transport \"harel\" has a backlog of 1 "
                                        "message: the oldest has waited for 10 min"));
}

TEST_F(Incidents, MissingAndWrongPublishTimesGiveNoAge)
{
    db_.advance(1'800'000'000s);
    int seq = 0;
    for (const char* const time : {"NULL", "5", "4e9"}) {
        db_.run(bus_.publish("a", "1"));
        set_publish_time(++seq, time);
    }
    EXPECT_FALSE(db_.run(bus_.peek("a")).value().published_at);
    EXPECT_THAT(warnings(), IsEmpty());
    EXPECT_THAT(diagnose(inspect()).at(0).what, HasSubstr("3 messages of unknown age"));
    db_.run(bus_.publish("b", "1"));
    db_.advance(15min);
    EXPECT_THAT(warnings(), ElementsAre(HasSubstr("the oldest has waited for 15 min")));
}

TEST_F(Incidents, PublishingMovingAndRedrivingRecordTheirTime)
{
    const auto time_in = [this](const char* name) {
        return db_.run(bus_.peek(name)).value().published_at;
    };
    db_.advance(500ms);
    db_.run(bus_.publish("a", "1"));
    EXPECT_EQ(time_in("a"), support::at(100) + 500ms);
    db_.advance(9500ms);
    db_.run(claim_message().fail("no", to_group{"b"}));
    EXPECT_EQ(time_in("b"), support::at(110));
    db_.run(claim_message().fail("no", to_dead_letters{"mails"}));
    db_.advance(10s);
    db_.run(mails_.dead_letters().redrive(1));
    EXPECT_EQ(time_in("b"), support::at(120));
}

TEST_F(Incidents, WorkThatRunsForUnusuallyLongIsNamed)
{
    db_.run(bus_.publish("parked", "1"));
    db_.run(claim_message().nack(1h));
    db_.advance(1min);
    db_.run(bus_.publish("a", "1"));
    const message held = claim_message();
    db_.run(mails_.enqueue("1"));
    job extended = db_.run(mails_.claim({.visibility = 1min}));
    EXPECT_TRUE(db_.run(extended.extend(1h)));
    db_.advance(15min);
    db_.run(mails_.enqueue("2"));
    claim_job_for(1h);
    EXPECT_THAT(warnings(), IsEmpty());
    db_.advance(4min);
    inventory contents = inspect();
    EXPECT_THAT(
        warnings_in(contents),
        ElementsAre("long_running: in the queue \"mails\", job 1 has been running for 19 min",
                    HasSubstr("a message of the group \"a\" has been running for 19 min")));
    contents.queue_totals["mails"].running = {.counts = {3}, .sum = 6min};
    EXPECT_THAT(warnings_in(contents), ElementsAre(HasSubstr("a message")));
}

TEST_F(Incidents, AJobThatCrashesItsWorkersIsNamedAlsoAsADeadLetter)
{
    db_.run(mails_.enqueue("1", {.max_attempts = 3}));
    for (int attempt = 0; attempt != 2; ++attempt) {
        claim_job_for(10s);
        EXPECT_THAT(warnings(), IsEmpty());
        db_.advance(20s);
    }
    claim_job_for(10s);
    EXPECT_THAT(
        warnings(),
        ElementsAre("crashing_job: in the queue \"mails\", job 1 has lost its worker 2 times"));
    db_.advance(20s);
    EXPECT_FALSE(db_.run(mails_.try_claim()));
    EXPECT_THAT(warnings(),
                ElementsAre(HasSubstr("job 1 is a dead letter because its worker died")));
    db_.advance(61min);
    EXPECT_THAT(warnings(), IsEmpty());
}

TEST_F(Incidents, SuccessiveWorkerDeathsAreDistinguishedFromSimultaneousOnes)
{
    inventory contents;
    const auto add_dead_worker = [&](std::chrono::seconds begin) {
        worker_info& entry = contents.workers.emplace_back();
        entry.transport = "harel";
        entry.is_alive = false;
        entry.started_at = support::at(100) + begin;
        entry.last_heartbeat = entry.started_at + 2s;
    };
    for (const auto begin : {0s, 0s, 1s, 30s}) {
        add_dead_worker(begin);
    }
    EXPECT_THAT(warnings_in(contents), IsEmpty());
    add_dead_worker(60s);
    EXPECT_THAT(warnings_in(contents),
                ElementsAre(StartsWith("crashing_workers: in the transport \"harel\", 3 workers")));
}

TEST_F(Incidents, PayloadBytesCoverEveryStateAndAreNotSkewedByAnOutlier)
{
    const skein::queue kept = db_.database().queue("mails");
    db_.run(kept.replace_settings({.keep_finished = 1h}));
    db_.run(kept.enqueue("1"));
    db_.run(db_.run(kept.claim()).ack());
    db_.run(kept.enqueue("22"));
    db_.run(db_.run(kept.claim()).fail("no"));
    db_.run(kept.enqueue("4444"));
    claim_job_for(1h);
    db_.run(kept.enqueue('"' + std::string(299'998, 'x') + '"', {.due = 1h}));
    const std::vector<new_job> small(50, new_job{"12345678"});
    db_.run(kept.enqueue_many(small));
    db_.run(bus_.publish("a", "é"));
    EXPECT_EQ(inspect().queue_vitals.at("mails").payload_bytes, 300'407U);
    EXPECT_EQ(inspect().transport_vitals.at("harel").payload_bytes, 2U);
}

TEST_F(Incidents, TheErrorOfABulkOperationCountsWhatWasDone)
{
    for (int count = 0; count != 3; ++count) {
        db_.run(mails_.enqueue("1"));
        db_.run(db_.run(mails_.claim()).fail("no"));
    }
    db_.run(mails_.replace_settings({.max_jobs = 2}));
    try {
        db_.run(mails_.dead_letters().redrive_many({.all = true}));
        ADD_FAILURE() << "the third job does not fit";
    } catch (const error& thrown) {
        EXPECT_EQ(thrown.code(), errc::queue_full);
        EXPECT_EQ(thrown.completed(), 2U);
    }
}

} // namespace
