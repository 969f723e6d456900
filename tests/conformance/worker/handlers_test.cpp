#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>

#include <array>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct email {
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

struct invoice {
    int number = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(invoice, number)

/// Jobs of several kinds in one queue.
class Handlers : public conformance::worker_fixture {
protected:
    /// Runs the handlers on all jobs.
    void work()
    {
        const auto send = [this](email mail) -> asio::awaitable<std::string> {
            seen_.push_back("email " + mail.to);
            co_return R"("sent")";
        };
        const auto bill = [this](job& held,
                                 const invoice& parsed_invoice) -> asio::awaitable<void> {
            seen_.push_back("invoice " + std::to_string(parsed_invoice.number) + " " +
                            std::string(held.payload()));
            co_return;
        };
        const auto raw = [this](std::string_view payload) -> asio::awaitable<void> {
            seen_.emplace_back(payload);
            co_return;
        };
        const auto all =
            handlers(on<email>("email", send), on<invoice>("invoice", bill), on("raw", raw));
        auto run = start(all);
        stop(run);
    }

    std::vector<std::string> seen_;
};

TEST_F(Handlers, AreCalledByTheKindOfTheJob)
{
    const email ann{"ann"};
    const invoice seventh{7};
    const std::int64_t id = db_.run(queue_.enqueue(of_kind("email", ann))).id;
    db_.run(queue_.enqueue(of_kind("invoice", seventh)));
    work();
    EXPECT_THAT(seen_,
                ElementsAre("email ann", R"(invoice 7 {"kind":"invoice","payload":{"number":7}})"));
    EXPECT_EQ(live_jobs(), 0U);
    EXPECT_EQ(db_.run(db_.database().results().get(id)), R"("sent")");
}

TEST_F(Handlers, DecodeEnvelopesWrittenByOtherPrograms)
{
    enqueue(R"({"kind":"email","payload":{"to":"ben"}})");
    enqueue("\n{ \"since\" : [1, {\"kind\":\"no\", \"a\\\"}\":\"]\"}] , \"payload\" : "
            " { \"a\" : [ 1.10 , \"}\\\\\" ] } ,\t\"\\u006bind\" : \"r\\u0061w\" }\r\n");
    enqueue(R"({"payload":12345678901234567890123,"kind":"raw"})");
    enqueue(R"({"kind":"raw","payload":"a\"b"})");
    enqueue(R"({"kind":"raw","payload":null })");
    work();
    EXPECT_THAT(seen_, ElementsAre("email ben", R"({ "a" : [ 1.10 , "}\\" ] })",
                                   "12345678901234567890123", R"("a\"b")", "null"));
    EXPECT_EQ(counts().dead, 0U);
}

std::string refusal(const std::function<void()>& call, errc expected)
{
    try {
        call();
    } catch (const error& refused) {
        EXPECT_EQ(refused.code(), expected);
        return refused.what();
    }
    return "none";
}

TEST_F(Handlers, LeaveAllOtherJobsToTheFallback)
{
    enqueue(R"({"kind":"sms","payload":1})");
    enqueue("7");
    enqueue(R"({"kind":"raw","payload":2})");
    const auto note = [this](std::string_view payload) -> asio::awaitable<void> {
        seen_.emplace_back(payload);
        co_return;
    };
    auto run = start(handlers(otherwise(note), on("raw", note)));
    stop(run);
    EXPECT_THAT(seen_, ElementsAre(R"({"kind":"sms","payload":1})", "7", "2"));
    const auto twice = [&] { static_cast<void>(handlers(otherwise(note), otherwise(note))); };
    EXPECT_THAT(refusal(twice, errc::invalid_argument), HasSubstr("two fallbacks"));
}

TEST_F(Handlers, MakeADeadLetterOfAPayloadWithoutAValidEnvelope)
{
    for (const char* payload :
         {"7", "null", "[]", "{}", R"("kind")", R"({"kind":"email"})", R"({"payload":1})",
          R"({"kind":7,"payload":1})", R"([{"kind":"raw","payload":1}])"}) {
        const std::int64_t id = enqueue(payload);
        work();
        EXPECT_THAT(state_of(id), AllOf(HasSubstr(R"({"kind":...,"payload":...} is expected)"),
                                        HasSubstr(R"("email", "invoice", "raw")")))
            << payload;
    }
    EXPECT_THAT(seen_, ElementsAre());
}

TEST_F(Handlers, MakeADeadLetterOfAPayloadThatCannotBeDecoded)
{
    const std::int64_t id = db_.run(queue_.enqueue(of_kind("email", "[7]"))).id;
    work();
    EXPECT_THAT(state_of(id), HasSubstr("the payload cannot be decoded"));
}

TEST_F(Handlers, TakeJobsFromEveryVerbThatEnqueues)
{
    const email ann{"ann"};
    const std::string first = of_kind("email", ann);
    const std::array jobs{new_job{first}, new_job{first}};
    db_.run(queue_.enqueue_many(jobs));
    const auto place = [&](transaction& tx) { queue_.enqueue(tx, of_kind("email", ann)); };
    db_.run(db_.database().transaction(place));
    db_.run(db_.database().scheduler().add("s", "q", "@every 1s", of_kind("email", ann)));
    work();
    EXPECT_EQ(seen_.size(), 3U);
    auto schedules = db_.launch(db_.database().scheduler().run());
    db_.advance(1s);
    schedules.cancel();
    work();
    EXPECT_EQ(seen_.size(), 4U);
}

TEST_F(Handlers, ServeTransportsToo)
{
    const skein::transport mails = db_.database().transport();
    const email ann{"ann"};
    db_.run(mails.publish("a", of_kind("email", ann)));
    db_.run(mails.publish("b", of_kind("sms", ann)));
    db_.run(mails.publish("c", "no JSON"));
    const auto send = [this](message& held, email mail) -> asio::awaitable<void> {
        seen_.push_back(std::string(held.group()) + " " + mail.to);
        co_return;
    };
    const auto all = handlers(on<email>("email", send));
    auto run = db_.launch(skein::run(mails, all));
    EXPECT_THAT(seen_, ElementsAre("a ann"));
    EXPECT_EQ(db_.run(mails.counts()).messages, 2U) << "the others are parked";
    EXPECT_THAT(db_.warnings(),
                ::testing::UnorderedElementsAre(HasSubstr("no handler for the kind \"sms\""),
                                                HasSubstr("the payload has no kind")));
    stop(run);
}

TEST_F(Handlers, AreOnePerKind)
{
    const auto send = [](email) -> asio::awaitable<void> { co_return; };
    const auto twice = [&] {
        const auto all = handlers(on("email", send), on("invoice", send), on("email", send));
    };
    EXPECT_EQ(refusal(twice, errc::invalid_argument),
              "handlers: the kind \"email\" has two handlers; only one is allowed");
    EXPECT_THAT(refusal([&] { static_cast<void>(on("", send)); }, errc::invalid_argument),
                HasSubstr("kind: must not be empty"));
}

TEST_F(Handlers, CanBeDefinedInline)
{
    const email ann{"ann"};
    db_.run(queue_.enqueue(of_kind("email", ann)));
    const auto count = std::make_shared<int>(0);
    const auto work = [&]() -> asio::awaitable<void> {
        const auto send = [count](email) -> asio::awaitable<void> {
            ++*count;
            co_return;
        };
        std::stop_source stopper;
        stopper.request_stop();
        co_await skein::run(queue_, handlers(on<email>("email", send), on("other", send)), {},
                            stopper.get_token());
    };
    db_.run(work());
    EXPECT_EQ(count.use_count(), 1) << "each copy is destroyed once";
}

TEST(OfKind, IsAnEnvelopeOfJson)
{
    const email ann{"ann"};
    EXPECT_EQ(of_kind("email", ann), R"({"kind":"email","payload":{"to":"ann"}})");
    EXPECT_EQ(of_kind("a\"b", " [1.10] "), R"({"kind":"a\"b","payload": [1.10] })");
}

TEST(OfKind, RefusesInvalidArguments)
{
    const auto attempt = [](std::string_view kind, const std::string& payload) {
        return [=] { static_cast<void>(of_kind(kind, payload)); };
    };
    EXPECT_THAT(refusal(attempt("", "1"), errc::invalid_argument), HasSubstr("kind: "));
    EXPECT_THAT(refusal(attempt("\xff", "1"), errc::invalid_argument), HasSubstr("UTF-8"));
    for (const char* payload : {"", "ann", R"(1,"kind":"other")", "1}", "{"}) {
        EXPECT_NE(refusal(attempt("k", payload), errc::invalid_payload), "none") << payload;
    }
    const std::string deep = std::string(127, '[') + std::string(127, ']');
    EXPECT_EQ(refusal(attempt("k", deep), errc::invalid_payload), "none");
    EXPECT_NE(refusal(attempt("k", "[" + deep + "]"), errc::invalid_payload), "none");
}

} // namespace
