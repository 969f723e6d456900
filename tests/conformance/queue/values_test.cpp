#include "conformance/queue_fixture.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace mailing {

struct email {
    std::string to;
    int tries = 0;

    friend bool operator==(const email&, const email&) = default;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to, tries)

/// Is a NaN while it is unknown, and reads `null` as that.
struct open_rate {
    double value = std::numeric_limits<double>::quiet_NaN();

    friend void to_json(nlohmann::json& json, const open_rate& rate) { json = rate.value; }
    friend void from_json(const nlohmann::json& json, open_rate& rate)
    {
        rate = json.is_null() ? open_rate() : open_rate{json.get<double>()};
    }
};

struct payment {
    int account = 0;
    int cents = 0;
    unsigned count = 0;
    float rate = 0;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(payment, account, cents, count, rate)

/// Limits what it reads.
struct percentage {
    int value = 0;

    friend void to_json(nlohmann::json& json, const percentage& share) { json = share.value; }
    friend void from_json(const nlohmann::json& json, percentage& share)
    {
        share.value = std::min(json.get<int>(), 100);
    }
};

} // namespace mailing

namespace {

using namespace std::chrono_literals;
using namespace skein;
using mailing::email;
using support::code_of;

class QueueJson : public conformance::queue_fixture {};

TEST_F(QueueJson, RefusesANumberThatItsIntegerTypeCannotHold)
{
    for (const char* const text :
         {R"({"account":4294967303})", R"({"cents":19.99})", R"({"count":-1})", R"({"count":-1.0})",
          R"({"cents":0.5})", R"({"account":1e30})", R"({"account":18446744073709551623})"}) {
        db_.run(queue_.enqueue(text));
        const job claimed = claim();
        support::expect_refused(errc::invalid_payload, "its integer type cannot hold",
                                [&] { return claimed.payload<mailing::payment>(); });
    }
    EXPECT_THROW(static_cast<void>(decode_payload<std::uint8_t>("300")), error);
    EXPECT_THROW(static_cast<void>(decode_payload<std::int64_t>("9223372036854775808")), error);
    EXPECT_THROW(static_cast<void>(decode_payload<std::set<int>>("[4294967303, 1, 9]")), error);
}

TEST_F(QueueJson, AcceptsNumbersThatAreWholeRoundedReorderedOrChangedOnPurpose)
{
    const auto paid = decode_payload<mailing::payment>(
        R"({"account":-2147483648,"cents":2e3,"count":4294967295,"rate":0.1,"other":2000.5})");
    EXPECT_EQ(paid.account, std::numeric_limits<int>::min());
    EXPECT_EQ(paid.cents, 2000);
    EXPECT_EQ(paid.rate, 0.1F);
    using by_number = std::map<int, int>;
    EXPECT_EQ(decode_payload<by_number>("[[5,300],[1,44]]"), (by_number{{1, 44}, {5, 300}}));
    using mixed = std::pair<float, int>;
    EXPECT_EQ(decode_payload<mixed>("[19.99, 19]"), mixed(19.99F, 19));
    EXPECT_EQ(decode_payload<mailing::percentage>("300").value, 100);
}

TEST_F(QueueJson, CarriesAUserDefinedType)
{
    const email sent{"ann", 7};
    db_.run(queue_.enqueue(sent, {.priority = 5}));
    const job claimed = claim();
    EXPECT_EQ(claimed.payload<email>(), sent);
    EXPECT_EQ(claimed.payload(), R"({"to":"ann","tries":7})");
}

TEST_F(QueueJson, CarriesADocument)
{
    const nlohmann::json document = {{"to", "ann"}, {"lines", {1, 2.5, nullptr, true}}};
    db_.run(queue_.enqueue(document));
    EXPECT_EQ(claim().payload<nlohmann::json>(), document);
}

TEST_F(QueueJson, CarriesATypeInATransaction)
{
    const email sent{"ben", 1};
    const auto enqueue = [&](transaction& tx) { queue_.enqueue(tx, sent, {.due = 0s}); };
    db_.run(db_.database().transaction(enqueue));
    EXPECT_EQ(claim().payload<email>(), sent);
}

TEST_F(QueueJson, DoesNotEncodeAStringAsJson)
{
    const std::string text = R"({"to":"ann"})";
    db_.run(queue_.enqueue(text));
    EXPECT_EQ(claim().payload(), text);
}

TEST_F(QueueJson, APayloadOfAnotherShapeIsInvalidAndTheJobCanStillBeFinished)
{
    const std::int64_t id = enqueue(R"({"to":1})");
    job claimed = claim();
    EXPECT_EQ(code_of([&] { static_cast<void>(claimed.payload<email>()); }), errc::invalid_payload);
    EXPECT_TRUE(db_.run(claimed.fail("not an email")));
    EXPECT_EQ(state_of(id), "dead: not an email");
}

TEST_F(QueueJson, TextThatIsNotUtf8IsRefusedAndNothingIsEnqueued)
{
    const email sent{"\xff", 1};
    EXPECT_EQ(code_of([&] { return queue_.enqueue(sent); }), errc::invalid_payload);
    EXPECT_FALSE(db_.run(queue_.try_claim()));
}

TEST_F(QueueJson, RefusesNumbersThatJsonDoesNotHave)
{
    using limits = std::numeric_limits<double>;
    const skein::database& db = db_.database();
    for (const double number : {limits::quiet_NaN(), limits::infinity(), -limits::infinity()}) {
        const std::map<std::string, std::vector<double>> value{{"rates", {0.5, number}}};
        const auto expect_refused = [](support::attempted_call call) {
            support::expect_refused(errc::invalid_payload, "payload/rates/1: a NaN", call);
        };
        const nlohmann::json document = value;
        expect_refused([&] { return queue_.enqueue(value); });
        expect_refused([&] { return queue_.enqueue(document); });
        expect_refused([&] { return queue_.change(1, {.payload = value}); });
        expect_refused([&] { return db.transport().publish("g", value); });
        expect_refused([&] { return db.stream("t").publish(value); });
        expect_refused([&] { return db.channel("c").notify(value); });
        expect_refused([&] { return db.scheduler().add("s", "q", "@daily", value); });
        expect_refused([&] { return of_kind("rates", value); });
    }
    EXPECT_TRUE(is_empty());
}

TEST_F(QueueJson, CarriesNullAndANanThatItsTypeRestores)
{
    const nlohmann::json document = nlohmann::json::parse("[null,1.5]");
    db_.run(queue_.enqueue(document));
    EXPECT_THAT(serve(), ::testing::ElementsAre("[null,1.5]"));
    db_.run(queue_.enqueue(mailing::open_rate()));
    EXPECT_TRUE(std::isnan(claim().payload<mailing::open_rate>().value));
}

} // namespace
