#include "schedule/schedule_fixture.hpp"

#include <limits>

namespace {

using namespace std::chrono_literals;
using namespace skein;
using support::at;

class Changing : public support::schedule_fixture {
protected:
    bool update(std::string_view name, const schedule_change& change)
    {
        return db_.run(scheduler_.update(name, change));
    }

    int row_changes() { return std::stoi(value("SELECT count(*) FROM _honker_scheduler_tasks")); }
};

TEST_F(Changing, GivesAndTakesWhatOnlySkeinUnderstands)
{
    add("s", "@every 1m");
    EXPECT_TRUE(update("s", {.ends_at = at(1000),
                             .runs = 4,
                             .missed = missed_moments::skip,
                             .grace = 5s,
                             .skips_overlap = true}));
    EXPECT_EQ(row_changes(), 0);
    schedule found = find("s");
    EXPECT_EQ(found.ends_at, at(1000));
    EXPECT_EQ(found.runs_left, 4);
    EXPECT_EQ(found.missed, missed_moments::skip);
    EXPECT_EQ(found.grace, 5s);
    EXPECT_TRUE(found.skips_overlap);
    EXPECT_EQ(found.next_at, at(160));

    EXPECT_TRUE(update("s", {.expires_in = std::chrono::seconds::max(),
                             .ends_at = clock::wall_time::max(),
                             .runs = std::numeric_limits<std::int64_t>::max(),
                             .missed = missed_moments::all,
                             .skips_overlap = false}));
    EXPECT_EQ(row_changes(), 1);
    found = find("s");
    EXPECT_EQ(found.expires_in, std::nullopt);
    EXPECT_EQ(found.ends_at, std::nullopt);
    EXPECT_EQ(found.runs_left, std::nullopt);
    EXPECT_EQ(found.next_at, at(160));
}

TEST_F(Changing, RemovesFromEitherTable)
{
    add("shared", "@every 1m");
    add("own", "CRON_TZ=UTC * * * * *");
    EXPECT_TRUE(db_.run(scheduler_.remove("shared")));
    EXPECT_TRUE(db_.run(scheduler_.remove("own")));
    EXPECT_FALSE(db_.run(scheduler_.remove("own")));
    EXPECT_TRUE(db_.run(scheduler_.list()).empty());
}

} // namespace
