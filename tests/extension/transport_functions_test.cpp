#include "extension/contract_fixture.hpp"

namespace {

using skein::support::contract_fixture;
using skein::support::extension_connection;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class TransportFunctions : public contract_fixture {
protected:
    TransportFunctions() { call("skein_transport_bootstrap()"); }

    std::string publish(const std::string& group, const std::string& payload,
                        const std::string& options = "{}") const
    {
        return call("skein_publish_message('" + group + "', '" + payload + "', '" + options + "')");
    }

    /// Claims one message, and returns its token.
    std::string claim(const std::string& options = R"({"visibility_s":60})") const
    {
        return call("(SELECT token FROM skein_claim_messages('w', 1, '" + options + "'))");
    }

    /// The payloads that a claim returns, each with its group.
    std::vector<std::string> claimed(int max_count) const
    {
        return sql("SELECT group_id, payload FROM skein_claim_messages('w', " +
                   std::to_string(max_count) + ")");
    }

    std::string ack(const std::string& token) const
    {
        return call("skein_ack_message('" + token + "')");
    }

    std::string nack(const std::string& token, const std::string& delay) const
    {
        return call("skein_nack_message('" + token + "', json_object('delay_s', " + delay + "))");
    }
};

TEST_F(TransportFunctions, DeliverAnyTextAsItIs)
{
    call("skein_publish_message('a' || char(0), char(10, 0, 233))");
    EXPECT_EQ(value("SELECT hex(group_id), hex(payload) FROM skein_claim_messages('')"),
              "6100|0A00C3A9");
}

TEST_F(TransportFunctions, DeliverHeaders)
{
    publish("a", "1", R"({"headers":null})");
    publish("b", "2", R"({"headers":{}})");
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name GLOB '*forget_message_notes'"),
              "0");
    publish("c", "3", R"({"headers":{"trace":"7","by":"ann"}})");
    EXPECT_THAT(sql("SELECT payload, headers FROM skein_claim_messages('w', 9)"),
                ElementsAre("1|NULL", "2|NULL", R"(3|{"by":"ann","trace":"7"})"));
}

TEST_F(TransportFunctions, EndLeasesThatLapse)
{
    publish("g", "m");
    const std::string first = claim();
    now_ = 1060; // a lease still holds at its very end
    EXPECT_EQ(claim(), "NULL");
    now_ = 1061;
    const std::string second = claim();
    EXPECT_EQ(nack(first, "5"), "0");
    EXPECT_EQ(call("skein_extend_message('" + second + "', json_object('visibility_s', 100.5))"),
              "1");
    EXPECT_EQ(value("SELECT lock_expiry FROM harel_transport_messages"), "1161.5");
    now_ = 1162; // nobody has taken it since
    EXPECT_EQ(ack(second), "1");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "0");
}

TEST_F(TransportFunctions, GiveMessagesBack)
{
    publish("g", "m");
    EXPECT_EQ(nack(claim(), "-1"), "1");
    EXPECT_EQ(nack(claim(), "0"), "1");
    EXPECT_EQ(nack(claim(), "5"), "1");
    EXPECT_EQ(claim(), "NULL");
    now_ = 1006;
    EXPECT_THAT(claimed(1), ElementsAre("g|m"));
}

TEST_F(TransportFunctions, GiveGroupsFairTurns)
{
    publish("old", "1");
    publish("old", "2");
    const std::string first = claim();
    publish("first", "3");
    publish("last", "4", R"({"fair_turns":true})");
    ack(first);
    EXPECT_THAT(claimed(9), ElementsAre("first|3", "old|2", "last|4"));
}

TEST_F(TransportFunctions, ReportWhenToClaimNext)
{
    EXPECT_EQ(claim(), "NULL");
    EXPECT_EQ(call("skein_next_claim_in()"), "5.0");
    publish("g", "m");
    nack(claim(), "2.5");
    EXPECT_EQ(call("skein_next_claim_in()"), "0.0");
    EXPECT_EQ(claim(), "NULL");
    now_ = 1001;
    EXPECT_EQ(call("round(skein_next_claim_in(), 3)"), "1.501");
}

/// The store stops after some hundred groups, to let others write.
TEST_F(TransportFunctions, ClaimBehindManyGroupsThatNeedRepair)
{
    sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 1000)"
        " INSERT INTO harel_transport_groups (group_id) SELECT i FROM n");
    publish("g", "m");
    EXPECT_THAT(claimed(1), ElementsAre("g|m"));
}

TEST_F(TransportFunctions, KeepTransportsApart)
{
    EXPECT_EQ(call("skein_transport_bootstrap('orders')"), "1");
    publish("g", "harel");
    publish("g", "orders", R"({"prefix":"orders"})");
    EXPECT_EQ(ack(claim(R"({"prefix":"orders"})")), "1");
    EXPECT_THAT(claimed(9), ElementsAre("g|harel"));
    EXPECT_THAT(refusal_of("skein_publish_message('g', 'm', '{\"prefix\":\"none\"}')"),
                AllOf(HasSubstr("no tables of \"none\""), HasSubstr("skein_transport_bootstrap")));
    EXPECT_THAT(refusal_of("skein_transport_bootstrap('no prefix')"),
                HasSubstr("\"no prefix\" is not accepted; expected a letter or underscore"));
}

TEST_F(TransportFunctions, RefuseInvalidOptionsAndNameTheValidValues)
{
    const auto refused = [&](const std::string& expression, const std::string& why) {
        EXPECT_THAT(refusal_of("skein_" + expression), HasSubstr(why)) << expression;
    };
    refused("publish_message('g', 'm', '{\"priority\":5}')",
            "priority: 5 is not accepted; expected 0 to 4");
    refused("publish_message('g', 'm', '{\"priority\":-4294967296}')", "expected 0 to 4");
    refused("publish_message('g', 'm', '{\"fair_turns\":1}')", "must be true or false");
    refused("publish_message('g', 'm', '{\"key\":1}')",
            "option \"key\" is not known (the options are priority, routing_key, fair_turns, "
            "headers, unique_key, unique_period_s, prefix)");
    refused("extend_message('harel/1/t', '{\"visibility_s\":-1}')", "must be zero or more");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_messages"), "0");
}

TEST_F(TransportFunctions, BelongToTheTransactionOfTheCaller)
{
    publish("g", "m");
    sql("CREATE TABLE mine (v); BEGIN; INSERT INTO mine VALUES (1)");
    publish("h", "n");
    ack(claim());
    sql("ROLLBACK");
    EXPECT_THAT(claimed(9), ElementsAre("g|m"));
}

TEST_F(TransportFunctions, PublishFromTriggers)
{
    sql("CREATE TABLE orders (customer, v); CREATE TRIGGER t AFTER INSERT ON orders BEGIN"
        " SELECT skein_publish_message(NEW.customer, NEW.v); END;"
        "INSERT INTO orders VALUES ('ann', '1'), ('bob', '2')");
    EXPECT_NE(refusal("INSERT INTO orders VALUES ('eve', '3'), ('eve', 4)"), "");
    EXPECT_THAT(claimed(9), ElementsAre("ann|1", "bob|2"));
}

TEST_F(TransportFunctions, AreAtomic)
{
    publish("g", "m");
    const std::string message = claim();
    sql("CREATE TRIGGER no BEFORE DELETE ON harel_transport_messages BEGIN"
        " SELECT raise(ABORT, 'not this'); END");
    EXPECT_THAT(refusal_of("skein_ack_message('" + message + "')"), HasSubstr("not this"));
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "1");
    sql("CREATE TRIGGER never BEFORE INSERT ON harel_transport_messages BEGIN"
        " SELECT raise(ABORT, 'nor that'); END; BEGIN");
    EXPECT_THAT(refusal_of("skein_publish_message('h', 'n')"), HasSubstr("nor that"));
    sql("COMMIT");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "1");
}

TEST_F(TransportFunctions, NoticeTablesThatAreRolledBackCreatedOrUpgraded)
{
    sql("BEGIN");
    call("skein_transport_bootstrap('late')");
    publish("g", "m", R"({"prefix":"late"})");
    sql("ROLLBACK");
    EXPECT_THAT(refusal_of("skein_publish_message('g', 'm', '{\"prefix\":\"late\"}')"),
                HasSubstr("no tables of \"late\""));
    // As a program that knows only the format does.
    const skein::support::plain_connection other(path_);
    other.sql("CREATE TABLE late_transport_messages (seq INTEGER PRIMARY KEY AUTOINCREMENT,"
              " group_id TEXT NOT NULL, event TEXT NOT NULL, locked_by TEXT, lock_expiry REAL);"
              "CREATE TABLE late_transport_groups (group_id TEXT PRIMARY KEY, last_claimed_at REAL"
              " NOT NULL DEFAULT 0.0, priority INT NOT NULL DEFAULT 0, routing_key TEXT)");
    for (int i = 0; i < 2; ++i) {
        publish("g", "m", R"({"prefix":"late"})");
        const std::string message = claim(R"({"prefix":"late"})");
        EXPECT_EQ(ack(message), "1");
        extension_connection(path_).sql("SELECT skein_transport_bootstrap('late')");
    }
}

TEST_F(TransportFunctions, RecordWhenAMessageWasPublished)
{
    publish("g", "m");
    EXPECT_EQ(call("(SELECT published_at > 0 FROM harel_transport_messages)"), "1");
}

TEST_F(TransportFunctions, LeaveUpgradesThatDropAnIndexToTheBootstrap)
{
    publish("g", "m");
    sql("DROP INDEX _skein_harel_free_groups;"
        "CREATE INDEX _skein_harel_free_groups ON harel_transport_groups (priority)");
    const extension_connection later(path_);
    EXPECT_THAT([&] { later.sql("SELECT skein_publish_message('g', 'n')"); },
                ::testing::ThrowsMessage<std::exception>(HasSubstr("skein_transport_bootstrap")));
    later.sql("SELECT skein_transport_bootstrap()");
    EXPECT_EQ(later.value("SELECT skein_publish_message('g', 'n')"), "1");
}

TEST(TransportFunctionsClock, ReportsFractionsOfASecond)
{
    const skein::support::temporary_directory directory;
    const extension_connection program(directory / "test.db");
    program.sql("SELECT skein_transport_bootstrap()");
    bool has_fraction = false;
    for (int i = 0; i < 20 && !has_fraction; ++i) {
        // A lease holds at its very end: the group before may still be held.
        program.sql("SELECT skein_publish_message('g" + std::to_string(i) + "', 'm')");
        program.sql("SELECT * FROM skein_claim_messages('w', 1, json_object('visibility_s', 0))");
        has_fraction =
            program.value(
                "SELECT max(lock_expiry <> round(lock_expiry)) FROM harel_transport_messages") ==
            "1";
    }
    EXPECT_TRUE(has_fraction);
    EXPECT_EQ(program.value("SELECT max(lock_expiry) BETWEEN unixepoch() - 60 AND unixepoch() + 1"
                            " FROM harel_transport_messages"),
              "1");
}

} // namespace
