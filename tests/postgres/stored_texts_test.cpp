// How names and bytes that are not UTF-8 are stored. That they work is tested in
// `conformance`.

#include "postgres/postgres_fixture.hpp"
#include "support/odd_names.hpp"

#include <skein/postgres/outbox.hpp>

#include <array>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::incompressible_text;

class PostgresTexts : public support::postgres_fixture {
protected:
    PostgresTexts() { other_.sql("SET search_path TO \"" + schema_ + '"'); }

    /// Publishes as a program that knows only the format. `group` is an expression.
    void publish_plainly(const std::string& group, const std::string& payload) const
    {
        other_.sql("INSERT INTO harel_transport_messages (group_id, event) VALUES (" + group +
                   ", '" + payload + "'); INSERT INTO harel_transport_groups (group_id) VALUES (" +
                   group + ") ON CONFLICT DO NOTHING");
    }

    const transport messages_ = db_.transport();
};

TEST_F(PostgresTexts, IndexableStringsAreStoredAsOtherProgramsStoreThem)
{
    const std::string group = incompressible_text(2684);
    const std::string payload = "\\x00 \xC3\xA9 \xF4\x8F\xBF\xBF";
    sync_wait(messages_.publish(group, payload));
    EXPECT_EQ(other_.sql("SELECT group_id FROM harel_transport_groups"), group);
    EXPECT_EQ(other_.sql("SELECT event FROM harel_transport_messages"), payload);
}

TEST_F(PostgresTexts, GroupNamesOfOtherProgramsMayContainAnything)
{
    sync_wait(messages_.try_claim()); // makes the tables
    for (const std::string name :
         {R"(repeat('g', 9000))", R"(U&'\+10FEFF')", R"(U&'\+10FE41')", R"(U&'\+10FEC3\+10FEA9')",
          R"(U&'\+10FEFF\+10FE41')", R"(repeat('g', 200) || '...sha256:' || repeat('0', 64))"}) {
        SCOPED_TRACE(name);
        publish_plainly(name, "1");
        message first = sync_wait(messages_.claim());
        if (first.group().size() <= 2684) {
            sync_wait(messages_.publish(first.group(), "2"));
        } else {
            publish_plainly(name, "2");
        }
        EXPECT_EQ(other_.sql("SELECT count(*) FROM harel_transport_groups"), "1");
        EXPECT_TRUE(sync_wait(first.ack()));
        message second = sync_wait(messages_.claim());
        EXPECT_TRUE(sync_wait(second.nack(1h)));
        EXPECT_TRUE(sync_wait(messages_.unpark(second.group())));
        const message_fence fence = sync_wait(messages_.claim()).detach();
        EXPECT_TRUE(sync_wait(sync_wait(messages_.attach(fence)).value().ack()));
    }
}

TEST_F(PostgresTexts, OutboxStoresStringsLikeADatabase)
{
    const std::string name = incompressible_text(340) + support::all_bytes();
    sync_wait(db_.queue("q").try_claim()); // these make the tables
    sync_wait(messages_.try_claim());
    listener news = sync_wait(db_.channel(name + "c").listen());
    const postgres::outbox outbox(other_.handle(), {.schema = schema_});
    outbox.enqueue(name + "q", "1", {.unique = {.key = name}});
    outbox.publish(name + "g", support::all_bytes());
    outbox.publish_event(name + "t", "2");
    outbox.notify(name + "c", "3");

    EXPECT_TRUE(sync_wait(db_.queues()).contains(name + "q"));
    EXPECT_FALSE(
        sync_wait(db_.queue(name + "q").enqueue("1", {.unique = {.key = name}})).is_created());
    const message claimed = sync_wait(messages_.claim());
    EXPECT_EQ(claimed.group(), name + "g");
    EXPECT_EQ(claimed.payload(), support::all_bytes());
    EXPECT_TRUE(sync_wait(db_.inspect()).streams.contains(name + "t"));
    EXPECT_EQ(sync_wait(news.next()).payload, "3");
}

/// The character that stands for a byte.
std::string escape_character_of(unsigned byte)
{
    return {'\xF4', '\x8F', static_cast<char>(0xB8U | (byte >> 6U)),
            static_cast<char>(0x80U | (byte & 0x3FU))};
}

TEST_F(PostgresTexts, AreEscapedAlikeBySqlAndByTheLibrary)
{
    // The bounds of UTF-8's ranges.
    constexpr std::array bytes{0x00U, 0x01U, 0x7FU, 0x80U, 0x8FU, 0x90U, 0x9FU, 0xA0U, 0xB8U, 0xBFU,
                               0xC1U, 0xC2U, 0xDFU, 0xE0U, 0xEDU, 0xEFU, 0xF0U, 0xF4U, 0xF5U};
    std::minstd_rand random;
    std::vector<new_message> batch;
    std::vector<std::string> texts(3000);
    for (std::string& text : texts) {
        for (auto length = 1 + random() % 4; length != 0; --length) {
            text += random() % 8 == 0 ? "a" : escape_character_of(bytes[random() % bytes.size()]);
        }
        if (random() % 4 == 0) {
            for (const char byte : std::exchange(text, {})) {
                text += byte == 'a' ? "a" : escape_character_of(static_cast<unsigned char>(byte));
            }
        }
        batch.emplace_back("g", text);
    }
    sync_wait(messages_.publish_many(batch));
    std::string values;
    for (const std::string& text : texts) {
        values += (values.empty() ? "'" : ", '") + text + "'";
    }
    EXPECT_EQ(other_.sql("SELECT count(*) FROM harel_transport_messages JOIN unnest(ARRAY[" +
                         values +
                         "]) WITH ORDINALITY AS given (text, seq) USING (seq)"
                         " WHERE event = _skein_escaped(text) AND _skein_unescaped(event) = text"),
              std::to_string(texts.size()));
}

TEST_F(PostgresTexts, KeepTheirEscapeCharactersInEverySqlFunction)
{
    const std::string name = escape_character_of(0);
    const std::string json = '"' + name + '"';
    const auto call = [&](const std::string& query) {
        return other_.sql("SELECT " + query + " FROM (VALUES ('" + name + "', '" + json +
                          "'::json)) AS given (name, value)");
    };
    const queue jobs = db_.queue(name);
    const std::int64_t first = sync_wait(jobs.enqueue(json)).id;
    call("skein_enqueue(name, value, headers => json_build_object('h', name))");
    EXPECT_EQ(call("(SELECT payload FROM skein_claim(name, name))"), json);
    EXPECT_EQ(call("skein_ack(1, name, 1, result => value)"), "t");
    EXPECT_EQ(sync_wait(db_.results().get(first)), json);
    EXPECT_EQ(call("(skein_result(1)).result"), json);
    const job second = sync_wait(jobs.try_claim()).value();
    EXPECT_EQ(second.payload(), json);
    EXPECT_EQ(second.headers().at("h"), name);

    sync_wait(messages_.publish(name, name));
    call("skein_publish_message(name, name)");
    EXPECT_EQ(call("(SELECT group_id || payload || skein_ack_message(token)"
                   " FROM skein_claim_messages(name))"),
              name + name + "true");
    EXPECT_EQ(sync_wait(messages_.try_claim()).value().payload(), name);

    listener news = sync_wait(db_.channel(name).listen());
    call("skein_notify(name, value), skein_publish_event(name, value, key => name)");
    EXPECT_EQ(sync_wait(news.next()).payload, json);
    EXPECT_EQ(call("(SELECT payload FROM skein_read_notifications(name, 0))"), json);
    EXPECT_EQ(call("(SELECT key || payload FROM skein_read_events(name))"), name + json);
}

TEST_F(PostgresTexts, LongGroupsOfOtherProgramsAreListedOnceEach)
{
    sync_wait(messages_.try_claim()); // makes the tables
    publish_plainly("repeat('g', 3000) || 'a'", "2");
    publish_plainly("repeat('g', 3000) || 'b'", "3");
    std::string endings;
    std::optional<std::string> next;
    for (int page = 0; page != 3; ++page) {
        const auto groups = sync_wait(messages_.groups({}, {.limit = 1, .after = next}));
        endings += groups.empty() ? "." : groups.front().name.substr(3000);
        next = groups.next;
    }
    EXPECT_EQ(endings, "ab.");
}

} // namespace
