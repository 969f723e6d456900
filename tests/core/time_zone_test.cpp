#include "core/error.hpp"
#include "core/time_zone.hpp"
#include "support/process_zone.hpp"

#include "support/temporary_directory.hpp"

#include <absl/time/time.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::support;
using ::testing::HasSubstr;

const std::filesystem::path database = "/usr/share/zoneinfo";
constexpr std::int64_t year_2100 = 4102444800;

std::string content_of(const std::string& zone)
{
    std::ifstream file(database / zone, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::vector<std::string> all_zones()
{
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(database)) {
        const std::string name = std::filesystem::relative(entry.path(), database).string();
        const bool is_zone = entry.is_regular_file() && content_of(name).starts_with("TZif");
        if (is_zone && !name.starts_with("right/") && !name.starts_with("posix/") &&
            name != "localtime") {
            names.push_back(name);
        }
    }
    return names;
}

/// The moments from 1970 to 2100 at which the clocks of a zone change.
std::vector<std::int64_t> changes_of(const std::string& name)
{
    absl::TimeZone zone;
    EXPECT_TRUE(absl::LoadTimeZone(name, &zone)) << name;
    std::vector<std::int64_t> moments;
    absl::TimeZone::CivilTransition change;
    absl::Time last = absl::UnixEpoch();
    while (zone.NextTransition(last, &change) && last < absl::FromUnixSeconds(year_2100)) {
        last = zone.At(change.to).trans;
        moments.push_back(absl::ToUnixSeconds(last));
    }
    return moments;
}

std::int64_t offset_of_c_library(std::int64_t timestamp)
{
    const std::time_t time = timestamp;
    std::tm fields{};
    localtime_r(&time, &fields);
    return fields.tm_gmtoff;
}

TEST(TimeZone, ShowsWhatTheCLibraryShows)
{
    const std::vector<std::string> names = all_zones();
    EXPECT_GT(names.size(), 300U);
    for (const std::string& name : names) {
        const time_zone zone = find_time_zone(name);
        const process_zone same(name);
        // About a month, so that every day of the year and every hour occurs.
        for (std::int64_t timestamp = 0; timestamp < year_2100; timestamp += 29 * 86400 + 3611) {
            ASSERT_EQ(zone.offset_at(timestamp), offset_of_c_library(timestamp))
                << name << " at " << timestamp;
        }
    }
}

TEST(TimeZone, ChangesItsOffsetAtTheSameSecondAsTheCLibrary)
{
    std::size_t count = 0;
    for (const std::string& all_zone : all_zones()) {
        const time_zone zone = find_time_zone(all_zone);
        const process_zone same(all_zone);
        for (const std::int64_t change : changes_of(all_zone)) {
            for (const std::int64_t timestamp : {change - 1, change}) {
                ASSERT_EQ(zone.offset_at(timestamp), offset_of_c_library(timestamp))
                    << all_zone << " at " << timestamp;
            }
            ++count;
        }
    }
    EXPECT_GT(count, 10'000U);
}

TEST(TimeZone, NeverChangesItsClocksTwiceWithinTwoDays)
{
    for (const std::string& all_zone : all_zones()) {
        const time_zone zone = find_time_zone(all_zone);
        std::int64_t last = 0;
        for (const std::int64_t change : changes_of(all_zone)) {
            EXPECT_LT(std::abs(zone.offset_at(change)), 86400) << all_zone;
            if (zone.offset_at(change) != zone.offset_at(change - 1)) {
                EXPECT_GT(change - last, 2 * 86400) << all_zone << " at " << change;
                last = change;
            }
        }
    }
}

TEST(TimeZone, UsesItsRuleAfterTheLastStoredTransition)
{
    constexpr std::int64_t new_year = 1767225600; // of 2026
    for (const std::string name : {"Europe/Berlin", "America/New_York", "Australia/Lord_Howe",
                                   "America/Santiago", "Europe/Dublin", "America/Nuuk"}) {
        const time_zone zone = find_time_zone(name);
        const process_zone same(name);
        for (std::int64_t timestamp = new_year; timestamp < year_2100; timestamp += 5 * 1801) {
            ASSERT_EQ(zone.offset_at(timestamp), offset_of_c_library(timestamp))
                << name << " at " << timestamp;
        }
    }
}

TEST(TimeZone, HasSummerTimeInFarYears)
{
    constexpr std::int64_t january_2040 = 2209032000;
    constexpr std::int64_t january_2090 = 3786955200;
    constexpr std::int64_t half_a_year = 182 * 86400;
    const time_zone berlin = find_time_zone("Europe/Berlin");
    const time_zone lord_howe = find_time_zone("Australia/Lord_Howe");
    for (const std::int64_t january : {january_2040, january_2090}) {
        EXPECT_EQ(berlin.offset_at(january), 3600);
        EXPECT_EQ(berlin.offset_at(january + half_a_year), 7200);
        EXPECT_EQ(lord_howe.offset_at(january), 39600) << "half an hour of it, in the south";
        EXPECT_EQ(lord_howe.offset_at(january + half_a_year), 37800);
    }
}

TEST(TimeZone, UnknownZoneIsRefusedByName)
{
    for (const std::string name :
         {"Europe/Nowhere", "Europe", "../zoneinfo/UTC", "/etc/localtime", "Europe/../UTC",
          "zone.tab", "right/UTC", " UTC", "UTC\n", "Europe/Berlin/", "Europe//Berlin",
          "CET-1CEST,M3.5.0,M10.5.0/3", "localtime", "libc:UTC", "libc:localtime",
          "Fixed/UTC+01:00:00", "file:Europe/Berlin", "file:/usr/share/zoneinfo/UTC"}) {
        if (name == "right/UTC" && !std::filesystem::exists(database / name)) {
            continue;
        }
        try {
            (void)find_time_zone(name);
            ADD_FAILURE() << name << " is accepted";
        } catch (const invalid_argument& error) {
            EXPECT_THAT(error.what(), HasSubstr("no zone \"" + name + "\""));
        }
    }
    EXPECT_THROW((void)find_time_zone(std::string("UTC\0", 4)), invalid_argument);
    EXPECT_THROW((void)find_time_zone(std::string(100'000, 'a')), invalid_argument);
}

TEST(TimeZone, IsReadFromTheFolderThatTzdirNames)
{
    const skein::support::temporary_directory folder;
    std::filesystem::create_directory(folder / "Skein");
    std::filesystem::copy_file(database / "Asia/Kolkata", folder / "Skein/Here");
    std::ofstream(folder / "Skein/Half", std::ios::binary)
        << content_of("Europe/Berlin").substr(0, content_of("Europe/Berlin").size() / 2);
    std::ofstream(folder / "Skein/None") << "no zone";

    setenv("TZDIR", folder.path().c_str(), 1);
    EXPECT_EQ(find_time_zone("Skein/Here").offset_at(0), 19800);
    EXPECT_THROW((void)find_time_zone("Skein/Half"), invalid_argument);
    EXPECT_THROW((void)find_time_zone("Skein/None"), invalid_argument);
    EXPECT_THROW((void)find_time_zone("Skein"), invalid_argument);
    unsetenv("TZDIR");
}

TEST(TimeZone, DefaultsToTheZoneOfTheProcess)
{
    const process_zone zone("Asia/Kolkata");
    EXPECT_EQ(find_time_zone("").offset_at(0), 19800);
    const process_zone other("XYZ-3");
    EXPECT_EQ(find_time_zone("").offset_at(0), 10800);
}

TEST(TimeZone, ConvertsLocalTimeToInstants)
{
    const time_zone berlin = find_time_zone("Europe/Berlin");
    using enum local_time_lookup::kind;
    // 2026-03-29 02:00 to 03:00 is missing; 2026-10-25 02:00 to 03:00 occurs twice.
    constexpr std::int64_t gap = 1774749600;
    constexpr std::int64_t repeat = 1792893600;
    EXPECT_EQ(look_up_local_time(berlin, gap - 1).type, once);
    EXPECT_EQ(look_up_local_time(berlin, gap - 1).first, 1774745999);
    const local_time_lookup gone = look_up_local_time(berlin, gap + 1800);
    EXPECT_EQ(gone.type, missing);
    EXPECT_EQ(gone.first, 1774746000);
    EXPECT_EQ(gone.begin, gap);
    EXPECT_EQ(gone.end, gap + 3600);
    EXPECT_EQ(look_up_local_time(berlin, gap).type, missing);
    EXPECT_EQ(look_up_local_time(berlin, gap + 3599).type, missing);
    EXPECT_EQ(look_up_local_time(berlin, gap + 3600).first, 1774746000);
    EXPECT_EQ(look_up_local_time(berlin, repeat - 1).type, once);
    const local_time_lookup again = look_up_local_time(berlin, repeat + 1800);
    EXPECT_EQ(again.type, twice);
    EXPECT_EQ(again.first, 1792888200);
    EXPECT_EQ(again.second, 1792891800);
    EXPECT_EQ(again.begin, repeat);
    EXPECT_EQ(again.end, repeat + 3600);
    EXPECT_EQ(look_up_local_time(berlin, repeat).type, twice);
    EXPECT_EQ(look_up_local_time(berlin, repeat + 3600).type, once);
    EXPECT_EQ(look_up_local_time(berlin, repeat + 3600).first, 1792893600);
}

} // namespace
