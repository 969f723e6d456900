// The kind of a job in lists, filters and events. All of them must agree with the handlers.

#include "conformance/observer/observer_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/skein.hpp>

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using conformance::ids_of;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::SizeIs;

/// Envelopes of the kind "a/é", as other programs may write them.
constexpr auto spelled_envelopes = std::to_array<std::string_view>({
    R"({"kind":"a/é","payload":1})",
    " {\n\"payload\" : {\"kind\":\"other\"} ,\t\"kind\" : \"a/é\" } ",
    R"({"kind": "a\/\u00E9", "payload": null, "more": []})",
    R"({"\u006bin\u0064" : "\u0061/é","payload":"\u0000"})",
});

/// JSON that only resembles them.
constexpr auto resembling_payloads = std::to_array<std::string_view>({
    R"({"kind":"a/é"})",
    R"({"kind":"A/é","payload":1})",
    R"({"kind":"other","payload":{"kind":"a/é","payload":1}})",
    R"({"kind":["a/é"],"payload":1})",
    R"([{"kind":"a/é","payload":1}])",
    R"("a/é")",
});

class JobKind : public conformance::queue_fixture {
protected:
    /// Adds a dead letter with any bytes as its payload, which a failed message can have.
    void add_letter(std::string_view payload)
    {
        const transport messages = db_.database().transport();
        db_.run(messages.publish("g", payload));
        message claimed = db_.run(messages.claim());
        EXPECT_TRUE(db_.run(claimed.fail("no", to_dead_letters{.queue = "q"})));
    }

    /// Reads all pages, each of at most two jobs.
    template <class Source, class Filter>
    std::vector<job_info> read_all(const Source& source, const Filter& filter)
    {
        std::vector<job_info> jobs;
        std::optional<std::string> next;
        do {
            const list_page<job_info> page =
                db_.run(source.list(filter, {.limit = 2, .after = next}));
            jobs.insert(jobs.end(), page.begin(), page.end());
            next = page.next;
        } while (next);
        return jobs;
    }

    const dead_letters letters_ = queue_.dead_letters();
};

TEST_F(JobKind, IsKnownOfLiveFinishedAndDeadJobs)
{
    db_.run(queue_.replace_settings({.keep_finished = 1h}));
    const std::int64_t finished = enqueue(of_kind("mail", "1"));
    const std::int64_t dead = enqueue(of_kind("bill", "2"));
    EXPECT_EQ(info_of(enqueue("3")).kind, "");
    EXPECT_EQ(info_of(finished).kind, "mail");
    EXPECT_TRUE(db_.run(claim().ack()));
    EXPECT_TRUE(db_.run(claim().fail("no")));
    EXPECT_EQ(info_of(finished).kind, "mail");
    EXPECT_EQ(info_of(dead).kind, "bill");
}

TEST_F(JobKind, SelectsLiveJobsHoweverTheirEnvelopeIsSpelled)
{
    for (const std::string_view payload : resembling_payloads) {
        enqueue(payload);
    }
    for (const std::string_view payload : spelled_envelopes) {
        enqueue(payload);
    }
    const job_filter filter{.kind = "a/é"};
    EXPECT_THAT(ids_of(read_all(queue_, filter)), ElementsAre(7, 8, 9, 10));
    EXPECT_THAT(read_all(queue_, filter), Each(Field(&job_info::kind, "a/é")));
    EXPECT_EQ(db_.run(queue_.change_many(filter, {.priority = 5})), 4U);
    EXPECT_THAT(ids_of(db_.run(queue_.list({.min_priority = 5}))), ElementsAre(7, 8, 9, 10));
    EXPECT_EQ(db_.run(queue_.cancel_many({.payload_contains = "more", .kind = "a/é"})), 1U);
    EXPECT_EQ(db_.run(queue_.cancel_many(filter)), 3U);
    EXPECT_EQ(live_jobs(), resembling_payloads.size());
}

TEST_F(JobKind, SelectsDeadLettersAmongPayloadsThatAreNotJson)
{
    add_letter(R"({"kind":"a/é","payload":)");
    add_letter("{\"kind\":\"a/é\",\"payload\":\"\xFF\"}");
    add_letter(std::string_view("\0\"a/é\"", 7));
    for (const std::string_view payload : spelled_envelopes) {
        add_letter(payload);
    }
    const dead_letter_filter filter{.kind = "a/é"};
    EXPECT_THAT(read_all(letters_, filter), SizeIs(4));
    EXPECT_EQ(db_.run(letters_.redrive_many({.payload_contains = "more", .kind = "a/é"})), 1U);
    EXPECT_EQ(db_.run(letters_.purge_many(filter)), 3U);

    EXPECT_EQ(db_.run(letters_.redrive_many({.all = true})), 3U);
    EXPECT_THAT(db_.run(db_.database().transport().claim()).payload(),
                ::testing::HasSubstr("more"));
}

TEST_F(JobKind, MayHaveCharactersThatJsonEscapes)
{
    const std::string kind("say \"\\\n\0%", 9);
    const std::int64_t id = enqueue(of_kind(kind, "1"));
    enqueue(of_kind("say \"", "1"));
    EXPECT_THAT(ids_of(read_all(queue_, job_filter{.kind = kind})), ElementsAre(id));
    EXPECT_EQ(db_.run(queue_.cancel_many({.kind = kind})), 1U);
}

TEST_F(JobKind, BulkFilterContinuesPastSlicesWithoutAMatch)
{
    std::vector<new_job> jobs;
    for (int number = 0; number != 1900; ++number) {
        const bool is_mail = number >= 1200 || (number >= 600 && number % 2 == 0);
        jobs.emplace_back(is_mail ? of_kind("mail", "1") : of_kind("bill", R"("mail")"),
                          enqueue_options{.expires_in = 1h});
    }
    db_.run(queue_.enqueue_many(jobs));
    EXPECT_EQ(db_.run(queue_.change_many({.kind = "mail"}, {.priority = 1})), 1000U);
    db_.advance(2h);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1900U);
    EXPECT_EQ(db_.run(letters_.redrive_many({.kind = "mail"})), 1000U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.kind = "bill"})), 0U);
    EXPECT_EQ(db_.run(queue_.cancel_many({.kind = "mail"})), 1000U);
    EXPECT_EQ(db_.run(letters_.purge_many({.kind = "mail"})), 0U);
    EXPECT_EQ(db_.run(letters_.purge_many({.kind = "bill"})), 900U);
}

TEST_F(JobKind, FilterMustNotBeEmptyOrCombinedWithAll)
{
    using support::code_of;
    EXPECT_EQ(code_of([&] { db_.run(queue_.list({.kind = ""})); }), errc::invalid_argument);
    EXPECT_EQ(code_of([&] { db_.run(letters_.list({.kind = ""})); }), errc::invalid_argument);
    EXPECT_EQ(code_of([&] { db_.run(queue_.cancel_many({.all = true, .kind = "a"})); }),
              errc::invalid_argument);
    EXPECT_EQ(code_of([&] { db_.run(letters_.purge_many({.all = true, .kind = "a"})); }),
              errc::invalid_argument);
}

class ObservedKind : public conformance::observer_fixture {
protected:
    const std::string mail_ = of_kind("mail", "1");
};

TEST_F(ObservedKind, IsInTheEventsOfAWorker)
{
    enqueue(mail_, {.max_attempts = 2});
    job slow = claim({.worker = "w", .visibility = 300s});
    db_.advance(301s);
    job last = claim({.worker = "w"});
    EXPECT_FALSE(db_.run(slow.save_checkpoint("1")));
    EXPECT_FALSE(db_.run(slow.ack()));
    EXPECT_EQ(db_.run(last.retry(0s)), retry_outcome::dead);
    const std::vector<std::string> events = take_deeds();
    EXPECT_THAT(events, SizeIs(7));
    EXPECT_THAT(events, Each(HasSubstr("q#1<mail>")));
}

TEST_F(ObservedKind, IsInEveryCancellation)
{
    for (int count = 0; count != 5; ++count) {
        enqueue(mail_);
    }
    static_cast<void>(take());
    EXPECT_TRUE(db_.run(queue_.cancel(1)));
    EXPECT_TRUE(db_.run(queue_.cancel(2)));
    transact([&](transaction& tx) {
        EXPECT_TRUE(queue_.cancel(tx, 3));
        EXPECT_TRUE(queue_.cancel(tx, queue_.enqueue(tx, mail_).id));
    });
    EXPECT_EQ(db_.run(queue_.cancel_many({.all = true})), 2U);
    EXPECT_THAT(take_deeds(),
                ElementsAre("cancelled q#1<mail>", "cancelled q#2<mail>", "cancelled q#3<mail>",
                            "enqueued q#6<mail> by program", "cancelled q#6<mail>",
                            "cancelled q#4<mail>", "cancelled q#5<mail>"));
}

TEST_F(ObservedKind, IsInDeathsWithoutAWorkerAndInRedrives)
{
    enqueue(mail_, {.max_attempts = 1});
    static_cast<void>(claim().detach());
    enqueue(of_kind("bill", "1"), {.expires_in = 1h});
    static_cast<void>(take());
    db_.advance(301s);
    EXPECT_EQ(db_.run(queue_.sweep_expired()), 1U);
    db_.advance(1h);
    EXPECT_TRUE(is_empty());
    EXPECT_THAT(take_deeds(), ElementsAre("lapsed q#1<mail> attempt 1", "died q#1<mail> abandoned",
                                          "died q#2<bill> expired"));
    EXPECT_TRUE(db_.run(queue_.dead_letters().redrive(1)));
    EXPECT_EQ(db_.run(queue_.dead_letters().redrive_many({.all = true})), 1U);
    EXPECT_THAT(take_deeds(), ElementsAre("enqueued q#1<mail> by dead letter",
                                          "enqueued q#2<bill> by dead letter"));
}

TEST_F(ObservedKind, IsInTheJobsOfSchedules)
{
    const scheduler schedules = db_.database().scheduler();
    db_.run(schedules.add("first", "q", "@every 10s", mail_));
    db_.run(schedules.add("second", "q", "@every 10s", of_kind("bill", "1")));
    static_cast<void>(take());
    const auto running = db_.launch(schedules.run());
    db_.advance(10s);
    EXPECT_TRUE(db_.run(schedules.run_now("second")));
    EXPECT_THAT(
        take_deeds(),
        ElementsAre("enqueued q#1<mail> by schedule with skein-occurrence=1970-01-01T00:01:50Z",
                    "enqueued q#2<bill> by schedule with skein-occurrence=1970-01-01T00:01:50Z",
                    "enqueued q#3<bill> by schedule with skein-occurrence=1970-01-01T00:01:50Z"));
}

} // namespace
