#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue_client.hpp"
#include "support/common_values.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;
using namespace skein::store_values;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class DeadLetters : public ::testing::Test {
protected:
    /// A job that fails at `died_at`. Returns its id.
    std::int64_t die(std::int64_t died_at, std::string_view error = "e",
                     std::string_view queue = "q")
    {
        const std::int64_t id = client_.enqueue(
            {.queue = queue, .payload = "[1]", .priority = 2, .max_attempts = 5}, 900);
        client_.file().sql("UPDATE _honker_live SET state = 'processing', worker_id = 'w',"
                           " attempts = 1 WHERE id = " +
                           std::to_string(id));
        EXPECT_TRUE(client_.fail({id, "w", 1}, error, died_at));
        return id;
    }

    [[nodiscard]] std::vector<std::string> left() const
    {
        return client_.file().sql("SELECT id FROM _honker_dead ORDER BY id");
    }

    /// The ids in each part of a walk that reads this many letters at a time.
    std::vector<std::vector<std::int64_t>> slices(dead_letter_walk walk, std::int64_t max_count)
    {
        std::vector<std::vector<std::int64_t>> parts;
        for (bool goes_on = true; goes_on && parts.size() < 100;) {
            dead_letter_slice slice = next_dead_job_slice(client_.db(), walk, max_count);
            parts.push_back(std::move(slice.ids));
            walk.after = slice.end;
            goes_on = !slice.is_last;
        }
        return parts;
    }

    /// The ids of all letters that a filter selects, read in pages of this size.
    std::vector<std::int64_t> listed(const dead_letter_filter& filter, std::int64_t page_size = 2,
                                     time_direction direction = time_direction::ascending)
    {
        std::vector<std::int64_t> seen;
        std::optional<time_cursor> next;
        do {
            const dead_letter_page page =
                list_dead_jobs(client_.db(), filter, direction, next, page_size);
            EXPECT_LE(page.jobs.size(), static_cast<std::size_t>(page_size));
            for (const dead_job& letter : page.jobs) {
                seen.push_back(letter.id);
            }
            next = page.next;
        } while (next);
        return seen;
    }

    bool redrive(std::string_view queue, std::int64_t id)
    {
        return client_.write(
            [&] { return redrive_letter(client_.db(), {}, queue, id, now).has_value(); });
    }

    skein::support::temporary_directory directory_;
    queue_client client_{directory_ / "test.db"};
};

TEST_F(DeadLetters, ForeignRowMayHaveNoError)
{
    client_.file().sql("INSERT INTO _honker_dead (id, queue, payload) VALUES (7, 'q', '1')");
    EXPECT_EQ(find_dead_job(client_.db(), 7).value().last_error, std::nullopt);
}

TEST_F(DeadLetters, RowsWithIrregularTimesAreListedOnceEach)
{
    client_.file().sql("INSERT INTO _honker_dead (id, queue, payload, died_at) VALUES"
                       " (90, 'q', '1', 'just now'), (91, 'q', '1', 7.5), (92, 'q', '1', 7.25),"
                       " (93, 'q', '1', 7.25), (94, 'q', '1', 7), (95, 'q', '1', -0.5),"
                       " (96, 'q', '1', -9e999), (97, 'q', '1', 9223372036854775807),"
                       " (98, 'q', '1', x'01'), (99, 'q', '1', 8)");
    const std::vector<std::int64_t> all{96, 95, 94, 92, 93, 91, 99, 90, 97, 98};
    const std::vector<std::int64_t> reversed(all.rbegin(), all.rend());
    for (const std::int64_t page_size : {1, 2, 3, 100}) {
        EXPECT_EQ(listed({.queue = "q"}, page_size), all);
        EXPECT_EQ(listed({.queue = "q"}, page_size, time_direction::descending), reversed);
    }
    for (const auto direction : {time_direction::ascending, time_direction::descending}) {
        EXPECT_EQ(listed({.queue = "q", .died_before = 8}, 1, direction).size(), 6U);
        EXPECT_EQ(listed({.queue = "q", .died_since = 8}, 1, direction).size(), 4U);
        EXPECT_EQ(listed({.queue = "q", .died_before = 8, .died_since = 7}, 1, direction).size(),
                  4U);
    }
    for (std::int64_t kept = 0; kept != 10; ++kept) {
        EXPECT_EQ(newest_dead_job_but(client_.db(), "q", kept)->id,
                  reversed[static_cast<std::size_t>(kept)]);
    }
    EXPECT_FALSE(newest_dead_job_but(client_.db(), "q", 10));
    EXPECT_EQ(slices({{"q"}, {}, time_cursor::end()}, 3).size(), 4U);
}

TEST_F(DeadLetters, PageEndsAfterAThousandSkippedRows)
{
    client_.file().sql("WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 2500)"
                       " INSERT INTO _honker_dead (queue, payload, last_error, died_at)"
                       " SELECT 'q', '1', iif(i = 2200, 'rare', 'often'), 900 FROM n");
    const dead_letter_filter rare{.queue = "q", .error_part = "ra"};
    const dead_letter_page first =
        list_dead_jobs(client_.db(), rare, time_direction::ascending, {}, 10);
    EXPECT_THAT(first.jobs, IsEmpty());
    EXPECT_EQ(first.next, (time_cursor{900, 0, 1000}));
    EXPECT_THAT(listed(rare), ElementsAre(2200));
}

TEST_F(DeadLetters, RedriveWritesEveryColumnOfTheJob)
{
    const std::int64_t id = die(950);
    EXPECT_TRUE(redrive("q", id));
    EXPECT_EQ(client_.live(id, "queue, payload, state, priority, run_at, worker_id,"
                               " claim_expires_at, attempts, max_attempts, created_at,"
                               " expires_at, claimed_at"),
              "q|[1]|pending|2|1000|NULL|NULL|1|6|900|NULL|NULL");
    EXPECT_THAT(left(), IsEmpty());
    EXPECT_FALSE(redrive("q", id));
    EXPECT_EQ(client_.claim(now).value().fence.id, id);
    EXPECT_FALSE(client_.ack({id, "w", 1}, now));
}

TEST_F(DeadLetters, RedriveGivesAForeignRowAtLeastOneAttempt)
{
    client_.file().sql("INSERT INTO _honker_dead (id, queue, payload) VALUES (7, 'q', '1')");
    EXPECT_TRUE(redrive("q", 7));
    EXPECT_EQ(client_.live(7, "max_attempts"), "1");
}

TEST_F(DeadLetters, WalkReturnsSlicesOfTheRequestedSize)
{
    std::vector<std::int64_t> all;
    for (int index = 0; index < 7; ++index) {
        all.push_back(die(now + index / 3));
    }
    die(now, "e", "another");
    const dead_letter_walk walk{{"q"}, {}, newest_dead_job_but(client_.db(), "q", 0).value()};
    EXPECT_THAT(slices(walk, 3),
                ElementsAre(ElementsAre(all[0], all[1], all[2]),
                            ElementsAre(all[3], all[4], all[5]), ElementsAre(all[6])));
    EXPECT_THAT(slices(walk, 7), ElementsAre(all)) << "no empty part at the end";
    EXPECT_THAT(slices(walk, 100), ElementsAre(all));
    EXPECT_EQ(slices(walk, 1).size(), 7U);
    EXPECT_THAT(slices({{"none"}, {}, walk.last}, 3), ElementsAre(IsEmpty()));
}

TEST_F(DeadLetters, WalkStopsAtItsLastPosition)
{
    const auto first = die(now);
    const auto second = die(now);
    die(now);
    die(now + 1);
    EXPECT_THAT(slices({{"q"}, {}, {now, 0, second}}, 10), ElementsAre(ElementsAre(first, second)));
    EXPECT_THAT(slices({{"q"}, {}, {now, 0, second}}, 1),
                ElementsAre(ElementsAre(first), ElementsAre(second)));
    EXPECT_THAT(slices({{"q"}, {}, {now - 1, 0, second}}, 10), ElementsAre(IsEmpty()));
    EXPECT_THAT(slices({{"q"}, {}, {}}, 10), ElementsAre(IsEmpty()));
    EXPECT_THAT(slices({{"q"}, {now, 0, first}, {now, 0, second}}, 10),
                ElementsAre(ElementsAre(second)));
}

TEST_F(DeadLetters, WalkCountsSkippedRowsTowardsASlice)
{
    std::vector<std::int64_t> timeouts;
    for (int iteration = 0; iteration < 4; ++iteration) {
        timeouts.push_back(die(now, "timeout"));
        die(now, "rejected");
    }
    client_.file().sql("INSERT INTO _honker_dead (id, queue, payload, died_at)"
                       " VALUES (70, 'q', '1', 1000)");
    const time_cursor last{now, 0, 100};
    const dead_letter_filter timeout{.queue = "q", .last_error = "timeout"};
    EXPECT_THAT(slices({timeout, {}, last}, 100), ElementsAre(timeouts));
    EXPECT_THAT(
        slices({timeout, {}, last}, 5),
        ElementsAre(ElementsAre(timeouts[0], timeouts[1], timeouts[2]), ElementsAre(timeouts[3])));
    EXPECT_THAT(slices({{.queue = "q", .last_error = ""}, {}, last}, 100), ElementsAre(IsEmpty()));
    EXPECT_EQ(slices({{"q"}, {}, last}, 100).front().size(), 9U);
}

} // namespace
