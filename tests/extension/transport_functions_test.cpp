#include "extension/contract_fixture.hpp"

namespace {

using skein::support::contract_fixture;
using skein::support::extension_connection;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class TransportFunctions : public contract_fixture {
protected:
    TransportFunctions() { call("skein_transport_bootstrap()"); }

    std::string publish(const std::string& group, const std::string& payload,
                        const std::string& options = "{}") const
    {
        return call("skein_transport_publish('" + group + "', '" + payload + "', '" + options +
                    "')");
    }

    std::string claim(int max_count = 1, const std::string& options = "{}") const
    {
        return call("skein_transport_claim('w', " + std::to_string(max_count) + ", 60, '" +
                    options + "')");
    }

    /// The payloads that a claim returns, each with its group.
    std::vector<std::string> claimed(int max_count, const std::string& options = "{}") const
    {
        return sql("SELECT value ->> 'group', value ->> 'payload' FROM json_each('" +
                   claim(max_count, options) + "')");
    }

    /// A function whose first argument is the first message's fence, and its other arguments.
    std::string finish(const std::string& name, const std::string& messages,
                       const std::string& more = "") const
    {
        return call("skein_transport_" + name + "(m ->> 'seq', m ->> 'group', m ->> 'token'" +
                    more + ") FROM (SELECT '" + messages + "' -> '$[0]' AS m)");
    }
};

TEST_F(TransportFunctions, DeliverTheMessagesOfAGroupInTheirOrder)
{
    EXPECT_EQ(publish("g", "1"), "1");
    EXPECT_EQ(publish("g", "2"), "2");
    EXPECT_EQ(publish("h", "3"), "3");
    const std::string first = claim();
    const std::string start =
        R"([{"group":"g","leased_until":1060.0,"payload":"1","seq":1,"token":"w#)";
    const std::string token = first.substr(start.size(), 32);
    EXPECT_EQ(first, start + token + "\"}]");
    EXPECT_EQ(token.find_first_not_of("0123456789abcdef"), std::string::npos);
    EXPECT_THAT(claimed(9), ElementsAre("h|3"));
    EXPECT_EQ(claim(9), "[]");
    EXPECT_EQ(finish("ack", first), "1");
    EXPECT_EQ(finish("ack", first), "0");
    EXPECT_THAT(claimed(9), ElementsAre("g|2"));
}

TEST_F(TransportFunctions, DeliverAnyTextAsItIs)
{
    const std::string payload = "'{' || char(10, 34, 92, 233, 128512) || ' no JSON'";
    call("skein_transport_publish('', " + payload + ")");
    EXPECT_EQ(value("SELECT value ->> 'payload' = " + payload +
                    " FROM json_each(skein_transport_claim('', 1, 60))"),
              "1");
    call("skein_transport_publish('a' || char(0), 'b' || char(0) || 'c')");
    EXPECT_THAT(claim(),
                AllOf(HasSubstr(R"("group":"a\u0000")"), HasSubstr(R"("payload":"b\u0000c")")));
}

TEST_F(TransportFunctions, DeliverHeaders)
{
    publish("a", "1", R"({"headers":null})");
    publish("b", "2", R"({"headers":{}})");
    EXPECT_EQ(value("SELECT count(*) FROM sqlite_schema WHERE name GLOB '*forget_message_notes'"),
              "0");
    EXPECT_EQ(publish("c", "3", R"({"headers":{"trace":"7","by":"ann"}})"), "3");
    EXPECT_THAT(
        sql("SELECT value ->> 'payload', value -> 'headers' FROM json_each('" + claim(9) + "')"),
        ElementsAre("1|NULL", "2|NULL", R"(3|{"by":"ann","trace":"7"})"));
    EXPECT_THAT(refusal_of(R"(skein_transport_publish('g', 'm', '{"headers":{"a":1}}'))"),
                HasSubstr(R"(option "headers" must be an object of texts)"));
}

TEST_F(TransportFunctions, EndLeasesThatLapse)
{
    publish("g", "m");
    const std::string first = claim();
    now_ = 1060; // a lease still holds at its very end
    EXPECT_EQ(claim(), "[]");
    now_ = 1061;
    const std::string second = claim();
    for (const char* const verb : {"ack", "nack", "extend"}) {
        EXPECT_EQ(finish(verb, first, std::string(verb) == "ack" ? "" : ", 5"), "0") << verb;
    }
    EXPECT_EQ(finish("extend", second, ", 100.5"), "1");
    EXPECT_EQ(value("SELECT lock_expiry FROM harel_transport_messages"), "1161.5");
    now_ = 1162; // nobody has taken it since
    EXPECT_EQ(finish("ack", second), "1");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "0");
}

TEST_F(TransportFunctions, GiveMessagesBack)
{
    publish("g", "m");
    EXPECT_EQ(finish("nack", claim(), ", -1"), "1");
    EXPECT_EQ(finish("nack", claim(), ", 0"), "1");
    EXPECT_EQ(finish("nack", claim(), ", 5"), "1");
    EXPECT_EQ(claim(), "[]");
    EXPECT_EQ(call("skein_transport_unpark('other')"), "0");
    EXPECT_EQ(call("skein_transport_unpark('g')"), "1");
    EXPECT_EQ(call("skein_transport_unpark('g')"), "0");
    EXPECT_EQ(finish("nack", claim(), ", 5"), "1");
    now_ = 1006;
    EXPECT_THAT(claimed(1), ElementsAre("g|m"));
}

TEST_F(TransportFunctions, AcknowledgeWhatClaimsReturn)
{
    for (const char* const group : {"a", "b", "c"}) {
        publish(group, "m");
    }
    const std::string messages = claim(3);
    EXPECT_EQ(finish("ack", messages), "1");
    EXPECT_EQ(call("skein_transport_ack_batch('" + messages + "')"), "2");
    EXPECT_EQ(call("skein_transport_ack_batch('" + messages + "')"), "0");
    EXPECT_EQ(call("skein_transport_ack_batch('[]')"), "0");
    for (const char* const fences : {"", "{}", "[1]", "[{\"seq\":1,\"group\":\"a\"}]",
                                     "[{\"seq\":\"1\",\"group\":\"a\",\"token\":\"t\"}]"}) {
        EXPECT_THAT(refusal_of("skein_transport_ack_batch('" + std::string(fences) + "')"),
                    HasSubstr("fences must be a JSON array of objects with seq, group and token"));
    }
}

TEST_F(TransportFunctions, ClaimByPriorityAndKey)
{
    publish("low", "1");
    publish("high", "2", R"({"priority":3})");
    publish("mail", "3", R"({"routing_key":"mail"})");
    publish("sms", "4", R"({"routing_key":"sms","priority":3})");
    publish("none", "5", R"({"routing_key":null})");
    EXPECT_THAT(claimed(9, R"({"routing_keys":[]})"), IsEmpty());
    EXPECT_THAT(claimed(9, R"({"routing_keys":["mail","sms"],"min_priority":1})"),
                ElementsAre("sms|4"));
    EXPECT_THAT(claimed(9, R"({"routing_keys":["mail"]})"), ElementsAre("mail|3"));
    EXPECT_THAT(claimed(9, R"({"min_priority":2})"), ElementsAre("high|2"));
    EXPECT_THAT(claimed(1, R"({"routing_keys":["x"],"or_without_key":true})"),
                ElementsAre("low|1"));
    EXPECT_THAT(claimed(9, R"({"routing_keys":null})"), ElementsAre("none|5"));
}

TEST_F(TransportFunctions, GiveGroupsFairTurns)
{
    publish("old", "1");
    publish("old", "2");
    const std::string first = claim();
    publish("first", "3");
    publish("last", "4", R"({"fair_turns":true})");
    finish("ack", first);
    EXPECT_THAT(claimed(9), ElementsAre("first|3", "old|2", "last|4"));
}

TEST_F(TransportFunctions, TellWhenToClaimNext)
{
    const auto due = [&](const std::string& options = "{}") {
        return call("skein_transport_next_due('" + options + "')");
    };
    EXPECT_EQ(due(), "NULL");
    publish("g", "m", R"({"routing_key":"a"})");
    EXPECT_EQ(due(), "1000.0");
    EXPECT_EQ(due(R"({"routing_keys":["b"]})"), "NULL");
    const std::string message = claim();
    EXPECT_EQ(due(), "1060.001");
    finish("nack", message, ", 2.5");
    EXPECT_EQ(due(), "1002.501");
    now_ = 1003;
    EXPECT_EQ(due(), "1003.0");
}

TEST_F(TransportFunctions, TellWhatThereIs)
{
    EXPECT_EQ(call("skein_transport_groups()"), "[]");
    publish("a", "1", R"({"priority":2,"routing_key":"k"})");
    publish("a", "2");
    publish("b", "3");
    publish("c", "4");
    claim();
    finish("nack", claim(), ", 9");
    EXPECT_EQ(call("skein_transport_counts()"),
              R"({"ghosts":0,"groups":3,"in_flight":1,"messages":4,"oldest_waiting":)"
              R"({"group":"a","seq":2},"orphans":0,"parked":1,"waiting":2})");
    EXPECT_EQ(call("skein_transport_groups('{\"limit\":1}')"),
              R"([{"group":"a","last_claimed_at":1000.0,"messages":2,"priority":2,)"
              R"("routing_key":"k","state":"in_flight","until":1060.0,"worker":"w"}])");
    EXPECT_THAT(sql("SELECT value ->> 'group', value ->> 'state', value ->> 'until',"
                    " value ->> 'worker' FROM json_each(skein_transport_groups("
                    "'{\"after\":\"a\"}'))"),
                ElementsAre("b|parked|1009.0|NULL", "c|free|NULL|NULL"));
    EXPECT_THAT(refusal_of("skein_transport_groups('{\"limit\":0}')"),
                HasSubstr("option \"limit\" must be at least 1"));
}

TEST_F(TransportFunctions, PutRightWhatAnotherProgramHasLeft)
{
    sql("INSERT INTO harel_transport_messages (group_id, event) VALUES ('orphan', 'm');"
        "INSERT INTO harel_transport_groups (group_id) VALUES ('ghost')");
    EXPECT_EQ(call("skein_transport_repair()"), R"({"ghosts_removed":1,"orphans_healed":1})");
    EXPECT_THAT(claimed(9), ElementsAre("orphan|m"));
}

/// The store stops after some hundred groups, to let others write.
TEST_F(TransportFunctions, ClaimBehindManyGroupsThatMustBePutRight)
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
    const std::string message = claim(9, R"({"prefix":"orders"})");
    EXPECT_THAT(each(message, "payload"), ElementsAre("orders"));
    EXPECT_EQ(finish("ack", message), "0");
    EXPECT_EQ(finish("ack", message, ", '{\"prefix\":\"orders\"}'"), "1");
    EXPECT_THAT(refusal_of("skein_transport_counts('{\"prefix\":\"none\"}')"),
                AllOf(HasSubstr("no tables of \"none\""), HasSubstr("skein_transport_bootstrap")));
    EXPECT_THAT(refusal_of("skein_transport_bootstrap('no prefix')"),
                HasSubstr("\"no prefix\" is not accepted; a letter or underscore"));
}

TEST_F(TransportFunctions, SayWhatTheyAccept)
{
    const auto refused = [&](const std::string& expression, const std::string& why) {
        EXPECT_THAT(refusal_of("skein_transport_" + expression), HasSubstr(why)) << expression;
    };
    refused("publish('g', 'm', '{\"priority\":5}')", "priority: 5 is not accepted; 0 to 4 is");
    refused("publish('g', 'm', '{\"priority\":-4294967296}')", "0 to 4 is");
    refused("publish('g', 'm', '{\"fair_turns\":1}')", "must be true or false");
    refused("publish('g', 'm', '{\"key\":1}')",
            "option \"key\" is not known; priority, routing_key, fair_turns, headers, prefix are");
    refused("claim('w', 0, 60)", "n: 0 is not accepted; 1 to 1000 is");
    refused("claim('w', 1001, 60)", "1 to 1000 is");
    refused("claim('w', 1, -0.5)", "0 and more is");
    refused("claim('w', 1, 60, '{\"routing_keys\":\"a\"}')", "must be an array of texts");
    refused("claim('w', 1, 60, '{\"routing_keys\":[1]}')", "must be an array of texts");
    refused("extend(1, 'g', 't', -1)", "0 and more is");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_messages"), "0");
}

TEST_F(TransportFunctions, LeaseNothingThatIsTooLongToReturn)
{
    publish("a", std::string(600, 'a'));
    publish("b", std::string(600, 'b'));
    sqlite3_limit(connection_.handle(), SQLITE_LIMIT_LENGTH, 1000);
    EXPECT_THAT(refusal_of("skein_transport_claim('w', 2, 60)"), HasSubstr("fewer may fit"));
    EXPECT_EQ(each(claim(), "group"), std::vector<std::string>{"a"});
}

TEST_F(TransportFunctions, BelongToTheTransactionOfTheCaller)
{
    publish("g", "m");
    sql("CREATE TABLE mine (v); BEGIN; INSERT INTO mine VALUES (1)");
    publish("h", "n");
    finish("ack", claim());
    sql("ROLLBACK");
    EXPECT_THAT(claimed(9), ElementsAre("g|m"));
}

TEST_F(TransportFunctions, PublishFromTriggers)
{
    sql("CREATE TABLE orders (customer, v); CREATE TRIGGER t AFTER INSERT ON orders BEGIN"
        " SELECT skein_transport_publish(NEW.customer, NEW.v); END;"
        "INSERT INTO orders VALUES ('ann', '1'), ('bob', '2')");
    EXPECT_NE(refusal("INSERT INTO orders VALUES ('eve', '3'), ('eve', 4)"), "");
    EXPECT_THAT(claimed(9), ElementsAre("ann|1", "bob|2"));
}

TEST_F(TransportFunctions, AreWholeOrNothing)
{
    publish("g", "m");
    const std::string message = claim();
    sql("CREATE TRIGGER no BEFORE DELETE ON harel_transport_messages BEGIN"
        " SELECT raise(ABORT, 'not this'); END");
    EXPECT_THAT(refusal_of("skein_transport_ack_batch('" + message + "')"), HasSubstr("not this"));
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "1");
    sql("CREATE TRIGGER never BEFORE INSERT ON harel_transport_messages BEGIN"
        " SELECT raise(ABORT, 'nor that'); END; BEGIN");
    EXPECT_THAT(refusal_of("skein_transport_publish('h', 'n')"), HasSubstr("nor that"));
    sql("COMMIT");
    EXPECT_EQ(value("SELECT count(*) FROM harel_transport_groups"), "1");
}

TEST_F(TransportFunctions, SeeWhatOthersMakeOfTheTables)
{
    sql("BEGIN");
    call("skein_transport_bootstrap('late')");
    publish("g", "m", R"({"prefix":"late"})");
    sql("ROLLBACK");
    EXPECT_THAT(refusal_of("skein_transport_publish('g', 'm', '{\"prefix\":\"late\"}')"),
                HasSubstr("no tables of \"late\""));
    // As a program that knows only the format does.
    const skein::support::plain_connection other(path_);
    other.sql("CREATE TABLE late_transport_messages (seq INTEGER PRIMARY KEY AUTOINCREMENT,"
              " group_id TEXT NOT NULL, event TEXT NOT NULL, locked_by TEXT, lock_expiry REAL);"
              "CREATE TABLE late_transport_groups (group_id TEXT PRIMARY KEY, last_claimed_at REAL"
              " NOT NULL DEFAULT 0.0, priority INT NOT NULL DEFAULT 0, routing_key TEXT)");
    for (int i = 0; i < 2; ++i) {
        publish("g", "m", R"({"prefix":"late"})");
        const std::string message = claim(1, R"({"prefix":"late"})");
        EXPECT_EQ(finish("ack", message, ", '{\"prefix\":\"late\"}'"), "1");
        extension_connection(path_).sql("SELECT skein_transport_bootstrap('late')");
    }
}

TEST_F(TransportFunctions, LeaveUpgradesThatDropAnIndexToTheBootstrap)
{
    publish("g", "m");
    sql("DROP INDEX _skein_harel_free_groups;"
        "CREATE INDEX _skein_harel_free_groups ON harel_transport_groups (priority)");
    const extension_connection later(path_);
    EXPECT_EQ(later.value("SELECT skein_transport_next_due() IS NOT NULL"), "1");
    EXPECT_THAT([&] { later.sql("SELECT skein_transport_publish('g', 'n')"); },
                ::testing::ThrowsMessage<std::exception>(HasSubstr("skein_transport_bootstrap")));
    later.sql("SELECT skein_transport_bootstrap()");
    EXPECT_EQ(later.value("SELECT skein_transport_publish('g', 'n')"), "2");
}

TEST(TransportFunctionsClock, TellsFractionsOfASecond)
{
    const skein::support::temporary_directory directory;
    const extension_connection program(directory / "test.db");
    program.sql("SELECT skein_transport_bootstrap()");
    bool has_fraction = false;
    for (int i = 0; i < 20 && !has_fraction; ++i) {
        // A lease holds at its very end: the group before may still be held.
        program.sql("SELECT skein_transport_publish('g" + std::to_string(i) + "', 'm')");
        has_fraction = program.value("SELECT value ->> 'leased_until' <> round(value ->>"
                                     " 'leased_until') FROM json_each(skein_transport_claim('w',"
                                     " 1, 0))") == "1";
    }
    EXPECT_TRUE(has_fraction);
    EXPECT_EQ(program.value("SELECT max(lock_expiry) BETWEEN unixepoch() - 60 AND unixepoch() + 1"
                            " FROM harel_transport_messages"),
              "1");
}

} // namespace
