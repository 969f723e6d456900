#include "support/manual_database.hpp"
#include "support/process_zone.hpp"
#include "support/refusal.hpp"
#include "support/temporary_directory.hpp"

#include <skein/scheduler.hpp>

#include <gmock/gmock.h>

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <string>

namespace {

using namespace skein;
using namespace std::string_literals;

/// A system without a time zone database: TZDIR names an empty folder. Zones are cached, so no two
/// tests use the same one.
class WithoutZoneinfo : public ::testing::Test {
protected:
    /// The first moment of an expression after 2001-09-09 00:00 UTC, in minutes since then.
    static std::int64_t first_minute_of(const std::string& expression)
    {
        constexpr std::int64_t midnight = 999'993'600;
        const auto moments = scheduler::occurrences(expression, 1, support::at(midnight));
        return (support::second_of(moments.at(0)) - midnight) / 60;
    }

    support::temporary_directory folder_;
    support::scoped_variable zone_folder_{"TZDIR", folder_.path().string()};
};

TEST_F(WithoutZoneinfo, ANamedZoneIsRefusedWithAdvice)
{
    support::manual_database db;
    const scheduler schedules = db.database().scheduler();
    const std::string refusal = support::refusal_of(
        [&] { db.run(schedules.add("s", "q", "CRON_TZ=Europe/Berlin 0 3 * * *", "null")); });
    EXPECT_THAT(refusal, ::testing::HasSubstr("Europe/Berlin"));
    EXPECT_THAT(refusal, ::testing::HasSubstr("TZDIR"));
}

TEST_F(WithoutZoneinfo, UtcWorks)
{
    EXPECT_EQ(first_minute_of("CRON_TZ=UTC 0 12 * * *"), 12 * 60);
}

TEST_F(WithoutZoneinfo, TheZoneOfTheSystemWorks)
{
    const support::scoped_variable no_zone("TZ", std::nullopt);
    const auto moments = scheduler::occurrences("34 12 * * *", 1);
    const std::time_t second = support::second_of(moments.at(0));
    const std::tm local_time = *std::localtime(&second);
    EXPECT_EQ(local_time.tm_hour, 12);
    EXPECT_EQ(local_time.tm_min, 34);
}

TEST_F(WithoutZoneinfo, AZoneIsReadFromTheFolderThatTzdirNames)
{
    // RFC 8536: a header that counts one type of local time, and that type, an hour east of UTC.
    const std::string header = "TZif" + std::string(32, '\0') + "\0\0\0\1\0\0\0\4"s;
    const std::string local_time_type = "\0\0\x0e\x10\0\0ONE\0"s;
    std::filesystem::create_directory(folder_ / "Skein");
    std::ofstream(folder_ / "Skein/East", std::ios::binary) << header << local_time_type;
    EXPECT_EQ(first_minute_of("CRON_TZ=Skein/East 0 12 * * *"), 11 * 60);
}

} // namespace
