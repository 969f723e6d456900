#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"

#include <skein/json.hpp>

#include <limits>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::expect_refused;
using support::manual_database;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Results : public conformance::results_fixture {
protected:
    /// The ids, up to 9, that have a result.
    std::vector<std::string> left()
    {
        std::vector<std::string> ids;
        for (std::int64_t id = 0; id != 10; ++id) {
            if (db_.run(results_.get(id))) {
                ids.push_back(std::to_string(id));
            }
        }
        return ids;
    }

    /// Expects that misuse is reported before anything is written.
    template <class Function>
    void expect_refused(Function&& function, errc code, const char* part)
    {
        support::expect_refused(code, part, function);
        EXPECT_THAT(left(), IsEmpty());
    }
};

TEST_F(Results, AreKeptByteForByteForAnyJobId)
{
    save(7, " {\"ok\":  true}\n");
    save(std::numeric_limits<std::int64_t>::min(), "null");
    save(std::numeric_limits<std::int64_t>::max(), "\"\xc3\xa4\"");
    EXPECT_EQ(get(7), " {\"ok\":  true}\n");
    EXPECT_EQ(get(std::numeric_limits<std::int64_t>::min()), "null");
    EXPECT_EQ(get(std::numeric_limits<std::int64_t>::max()), "\"\xc3\xa4\"");
    EXPECT_EQ(get(8), "none");
}

TEST_F(Results, AreKeptUntilTheyExpire)
{
    save(7, "1", 60s);
    db_.advance(59s);
    EXPECT_EQ(get(7), "1");
    db_.advance(1s);
    EXPECT_EQ(get(7), "none");
    EXPECT_EQ(db_.run(results_.prune()), 1U) << "reading has not removed it";
}

TEST_F(Results, AreKeptForAWeekByDefault)
{
    save(1, "1");
    save(2, "2", forever);
    db_.run(results_.save(3, "3", {}));
    db_.advance(7 * 24h - 1s);
    EXPECT_EQ(get(1), "1");
    EXPECT_EQ(get(3), "3");
    db_.advance(1s);
    EXPECT_EQ(get(3), "none");
    EXPECT_EQ(get(1), "none");
    db_.advance(std::chrono::years{10});
    EXPECT_EQ(get(2), "2");
}

TEST_F(Results, RefuseANonPositiveTimeToLive)
{
    for (const std::chrono::seconds ttl : {0s, -1s, std::chrono::seconds::min()}) {
        expect_refused([&] { return results_.save(7, "1", ttl); }, errc::invalid_argument, "ttl");
    }
}

TEST_F(Results, AreJson)
{
    for (const char* text : {"", "{", "nul", "\"\\ud800\"", "1e999", "\xff", "{} {}"}) {
        expect_refused([&] { return results_.save(7, text); }, errc::invalid_payload, "line 1");
    }
}

TEST_F(Results, SaveCopiesTheStringDuringTheCall)
{
    std::optional<support::operation<void>> save;
    {
        std::string text = "\"a text that is not short at all, and that goes away\"";
        save.emplace(db_.start(results_.save(7, text)));
        text.assign(text.size(), '#');
    }
    db_.settle();
    save->result();
    EXPECT_EQ(get(7), "\"a text that is not short at all, and that goes away\"");
}

TEST_F(Results, TypedValuesAreEncodedAsJson)
{
    const nlohmann::json pages = {{"pages", 3}};
    db_.run(results_.save(7, pages));
    EXPECT_EQ(get(7), R"({"pages":3})");
    const auto work = [&](transaction& tx) { results_.save(tx, 8, std::vector{1, 2}); };
    db_.run(db_.database().transaction(work));
    EXPECT_EQ(get(8), "[1,2]");
    const nlohmann::json no_text = "\xff";
    EXPECT_THROW(support::throw_if_refused(results_.save(9, no_text)), error);
    EXPECT_THAT(left(), ElementsAre("7", "8"));
}

TEST_F(Results, AreSavedTogetherWithTheEndOfTheJob)
{
    const std::int64_t id = enqueue();
    job claimed = claim();
    const auto finish = [&](transaction& tx) {
        claimed.ack(tx);
        results_.save(tx, id, "1", 1h);
        EXPECT_EQ(results_.get(tx, id), "1");
    };
    db_.run(db_.database().transaction(finish));
    EXPECT_EQ(state_of(id), "gone");
    EXPECT_EQ(get(id), "1");
}

TEST_F(Results, AreRolledBackWithTheirTransaction)
{
    const auto work = [&](transaction& tx) {
        results_.save(tx, 7, "1");
        throw std::runtime_error("undone");
    };
    EXPECT_THROW(db_.run(db_.database().transaction(work)), std::runtime_error);
    EXPECT_EQ(get(7), "none");
}

TEST_F(Results, RefuseATransactionOfAnotherDatabaseAndAZeroTtlInATransaction)
{
    manual_database elsewhere;
    const auto foreign = [&](transaction& tx) { results_.save(tx, 7, "1"); };
    const auto look = [&](transaction& tx) { static_cast<void>(results_.get(tx, 7)); };
    const auto misuse = [&](transaction& tx) { results_.save(tx, 7, "1", 0s); };
    expect_refused(
        [&] {
            elsewhere.run(elsewhere.database().transaction(foreign));
            return 0;
        },
        errc::invalid_argument, "tx");
    expect_refused(
        [&] {
            elsewhere.run(elsewhere.database().transaction(look));
            return 0;
        },
        errc::invalid_argument, "tx");
    expect_refused(
        [&] {
            db_.run(db_.database().transaction(misuse));
            return 0;
        },
        errc::invalid_argument, "ttl");
}

TEST_F(Results, ArePrunedWhenTheirTimeIsOver)
{
    save(1, "1", 10s);
    save(2, "2", 20s);
    save(3, "3");
    EXPECT_EQ(db_.run(results_.prune()), 0U);
    db_.advance(10s);
    EXPECT_EQ(db_.run(results_.prune()), 1U);
    EXPECT_THAT(left(), ElementsAre("2", "3"));
}

TEST_F(Results, ArePrunedByAge)
{
    for (int index = 0; index < 5; ++index) {
        save(index, "1");
        db_.advance(1s);
    }
    save(0, "2"); // not its first save
    EXPECT_EQ(db_.run(results_.prune({.older_than = 3s})), 2U);
    EXPECT_THAT(left(), ElementsAre("2", "3", "4"));
    EXPECT_EQ(db_.run(results_.prune({.older_than = 200h * 365 * 24})), 0U);
    EXPECT_EQ(db_.run(results_.prune({.older_than = std::chrono::seconds::max()})), 0U);
    EXPECT_EQ(db_.run(results_.prune({.older_than = 0s})), 3U);
}

TEST_F(Results, ArePrunedByCount)
{
    for (int index = 0; index < 5; ++index) {
        save(index, "1");
        db_.advance(1s);
    }
    EXPECT_EQ(db_.run(results_.prune({.keep = 5})), 0U);
    EXPECT_EQ(db_.run(results_.prune({.keep = std::numeric_limits<std::size_t>::max()})), 0U);
    EXPECT_EQ(db_.run(results_.prune({.keep = 3})), 2U);
    EXPECT_THAT(left(), ElementsAre("2", "3", "4"));
    EXPECT_EQ(db_.run(results_.prune({.older_than = 2s, .keep = 1})), 2U);
    EXPECT_THAT(left(), ElementsAre("4"));
    EXPECT_EQ(db_.run(results_.prune({.keep = 0})), 1U);
}

TEST_F(Results, RefuseToBePrunedByANegativeAge)
{
    for (const std::chrono::seconds age : {-1s, std::chrono::seconds::min()}) {
        expect_refused([&] { return results_.prune({.older_than = age}); }, errc::invalid_argument,
                       "older_than");
    }
}

TEST_F(Results, AreRefusedAfterTheDatabaseCloses)
{
    db_.run(db_.database().close());
    const auto code = [](auto&& function) {
        try {
            function();
        } catch (const error& refused) {
            return refused.code();
        }
        return std::error_code();
    };
    EXPECT_EQ(code([&] { save(7, "1"); }), make_error_code(errc::closed));
    EXPECT_EQ(code([&] { get(7); }), make_error_code(errc::closed));
    EXPECT_EQ(code([&] { db_.run(results_.prune()); }), make_error_code(errc::closed));
    EXPECT_EQ(code([&] { db_.run(results_.prune({.keep = 1})); }), make_error_code(errc::closed));
    EXPECT_EQ(code([&] { db_.run(results_.wait(7)); }), make_error_code(errc::closed));
}

TEST_F(Results, HandlesOfOneDatabaseAreEqual)
{
    const manual_database elsewhere;
    manual_database other;
    EXPECT_EQ(results_, db_.database().results());
    EXPECT_FALSE(results_ == other.database().results());
}

} // namespace
