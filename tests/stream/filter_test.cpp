#include "stream/stream_fixture.hpp"
#include "support/refusal.hpp"

#include <chrono>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::code_of;
using support::numbers;
using support::offsets_of;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class StreamFilter : public support::stream_fixture {
protected:
    std::int64_t publish_about(std::optional<std::string_view> key)
    {
        return db_.run(stream_.publish("null", {.key = key}));
    }

    list_page<stream_event, std::int64_t> read(const event_filter& filter, std::int64_t offset = 0,
                                               std::size_t most = 100)
    {
        return db_.run(stream_.read_since(offset, most, filter));
    }
};

TEST_F(StreamFilter, ReadsInATransactionWhatThatHasPublished)
{
    const std::int64_t before = publish_about("ann");
    std::int64_t own = 0;
    const auto look = [&](transaction& tx) {
        own = stream_.publish(tx, "null", {.key = "ann"});
        return offsets_of(stream_.read_since(tx, 0, 100, {.key = "ann"}));
    };
    const numbers found = db_.run(db_.database().transaction(look));
    EXPECT_THAT(found, ElementsAre(before, own));
}

TEST_F(StreamFilter, OfAnEmptyFileSelectsNothing)
{
    EXPECT_THAT(read({.key = "ann"}), IsEmpty());
    const auto look = [&](transaction& tx) {
        return stream_.read_since(tx, 0, 100, {.key = "ann"});
    };
    EXPECT_THAT(db_.run(db_.database().transaction(look)), IsEmpty());
}

TEST_F(StreamFilter, RefusesWhatTheOtherReadsRefuse)
{
    for (const std::size_t most : {0U, 1001U}) {
        EXPECT_EQ(code_of([&] { static_cast<void>(stream_.read_since(0, most, {.key = "ann"})); }),
                  errc::invalid_argument);
    }
    support::manual_database other;
    const auto look = [&](transaction& tx) {
        EXPECT_EQ(
            code_of([&] { static_cast<void>(stream_.read_since(tx, 0, 100, {.key = "ann"})); }),
            errc::invalid_argument);
    };
    other.run(other.database().transaction(look));
}

} // namespace
