#include "conformance/worker/worker_fixture.hpp"
#include "support/refusal.hpp"
#include "support/typed_payloads.hpp"

#include <SQLiteCpp/Database.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein;
using support::raw_bytes;
using support::scanned_page;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

/// Payloads of a binary format.
class Bytes : public conformance::worker_fixture {
protected:
    const raw_bytes bytes_ = support::every_byte();
    const scanned_page page_{bytes_};
};

TEST_F(Bytes, AreAJsonStringInBase64)
{
    const raw_bytes odd{std::string("\0\xff\xfe\xfb", 4)};
    const scanned_page page{odd};
    const raw_bytes none;
    db_.run(queue_.enqueue(odd));
    db_.run(queue_.enqueue(none));
    db_.run(queue_.enqueue(page));
    db_.run(queue_.enqueue(of_kind("late", odd)));
    EXPECT_THAT(serve(),
                ElementsAre(R"("AP/++w==")", R"("")", R"({"kind":"page","payload":"AP/++w=="})",
                            R"({"kind":"late","payload":"AP/++w=="})"));
    EXPECT_EQ(decode_payload<raw_bytes>(R"("")"), none);
}

TEST_F(Bytes, TravelInJobsCheckpointsAndResults)
{
    const std::int64_t id = db_.run(queue_.enqueue(page_)).id;
    EXPECT_EQ(decode_payload<scanned_page>(info_of(id).payload), page_);
    job first = claim();
    EXPECT_EQ(first.payload<scanned_page>(), page_);
    EXPECT_TRUE(db_.run(first.save_checkpoint(bytes_)));
    EXPECT_TRUE(db_.run(first.release()));

    const auto twice = [](job& held, scanned_page page) -> asio::awaitable<raw_bytes> {
        page.content += held.checkpoint<raw_bytes>().value().content;
        co_return page;
    };
    auto run = start(handlers(twice));
    stop(run);
    const results ends = db_.database().results();
    EXPECT_EQ(db_.run(ends.wait(id)).value<raw_bytes>().content, bytes_.content + bytes_.content);
    db_.run(ends.save(id, page_));
    EXPECT_EQ(db_.run(ends.wait(id)).value<scanned_page>(), page_);
}

TEST_F(Bytes, TravelInMessagesEventsAndNotifications)
{
    const transport messages = db_.database().transport();
    db_.run(messages.publish("g", bytes_));
    EXPECT_EQ(db_.run(messages.claim()).payload<raw_bytes>(), bytes_);

    const stream events = db_.database().stream("t");
    db_.run(events.publish(page_));
    EXPECT_EQ(db_.run(events.read_since(0)).at(0).value<scanned_page>(), page_);

    const channel notes = db_.database().channel("c");
    listener inbox = db_.run(notes.listen());
    db_.run(notes.notify(bytes_));
    EXPECT_EQ(db_.run(inbox.try_next()).value().value<raw_bytes>(), bytes_);
}

TEST_F(Bytes, AreReadHoweverAnotherProgramEscapesThem)
{
    for (const std::string_view text :
         {R"( "AP/++w==" )", R"("AP\/++w==")", R"("AP/\u002B\u002Bw==")", R"("AP/+\n+w==\n")"}) {
        EXPECT_EQ(decode_payload<raw_bytes>(text).content, std::string("\0\xff\xfe\xfb", 4))
            << text;
    }
}

TEST_F(Bytes, InvalidBase64IsRefused)
{
    for (const std::string_view text :
         {"", "\"", "7", "AAAA", R"("A")", R"("A*AA")", "[\"AAAA\"]"}) {
        support::expect_refused(errc::invalid_payload, "base64",
                                [&] { return decode_payload<raw_bytes>(text); });
    }
    const std::int64_t id = enqueue("{}");
    const auto handler = [](raw_bytes /*payload*/) -> asio::awaitable<void> { co_return; };
    auto run = start(handler);
    stop(run);
    EXPECT_THAT(state_of(id), HasSubstr("dead: the payload cannot be decoded"));
}

TEST_F(Bytes, CanBeTakenFromTheRowInSql)
{
    const scanned_page page{{std::string("\0\xff\xfe\xfb", 4)}};
    db_.run(queue_.enqueue(page));
    const auto read = [&](transaction& tx) {
        if (db_.database().engine() == engine_kind::postgres) {
            const sql_result rows =
                tx.execute("SELECT 1 FROM skein_jobs"
                           " WHERE decode(payload::json ->> 'payload', 'base64') = '\\x00fffefb'");
            return rows.size() == 1;
        }
        // SQLite has no function for base64.
        return tx.sqlite()
                   .execAndGet("SELECT payload ->> 'payload' FROM _honker_live")
                   .getString() == "AP/++w==";
    };
    EXPECT_TRUE(db_.run(db_.database().transaction(read)));
}

/// `std::string` is the stored text, wherever it is taken or returned.
class RawText : public conformance::worker_fixture {
protected:
    const std::string text_ = R"( "a\nb" )";
};

TEST_F(RawText, IsTheSameInJobsCheckpointsAndResults)
{
    const std::int64_t id = db_.run(queue_.enqueue(text_)).id;
    job first = claim();
    EXPECT_EQ(first.payload<std::string>(), text_);
    EXPECT_TRUE(db_.run(first.save_checkpoint(text_)));
    EXPECT_TRUE(db_.run(first.release()));
    const auto echo = [this](job& held, std::string payload) -> asio::awaitable<std::string> {
        EXPECT_EQ(held.checkpoint<std::string>(), text_);
        co_return payload;
    };
    auto run = start(echo);
    stop(run);
    const job_end end = db_.run(db_.database().results().wait(id));
    EXPECT_EQ(end.value<std::string>(), text_);
    EXPECT_EQ(end.value<nlohmann::json>(), "a\nb");
}

TEST_F(RawText, IsTheSameInMessagesEventsAndNotifications)
{
    const transport messages = db_.database().transport();
    db_.run(messages.publish("g", text_));
    EXPECT_EQ(db_.run(messages.claim()).payload<std::string>(), text_);

    const stream events = db_.database().stream("t");
    db_.run(events.publish(text_));
    EXPECT_EQ(db_.run(events.read_since(0)).at(0).value<std::string>(), text_);

    const channel notes = db_.database().channel("c");
    listener inbox = db_.run(notes.listen());
    db_.run(notes.notify(text_));
    EXPECT_EQ(db_.run(inbox.try_next()).value().value<std::string>(), text_);
}

} // namespace
