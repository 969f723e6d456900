#include "core/cron_expression.hpp"
#include "core/cron_occurrence.hpp"
#include "support/paths.hpp"
#include "support/process_zone.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::support;

nlohmann::json cases_of(const std::string& name)
{
    std::ifstream file(std::filesystem::path(skein::support::paths::cron_cases) / name);
    return nlohmann::json::parse(file);
}

std::vector<std::int64_t> moments(const cron_expression& expression, std::int64_t from,
                                  std::size_t count)
{
    const time_zone zone = find_time_zone(expression.zone);
    std::vector<std::int64_t> all;
    while (all.size() < count) {
        from = next_occurrence(expression, zone, from).value();
        all.push_back(from);
    }
    return all;
}

void expect_moments(const nlohmann::json& value, const std::string& text, cron_grammar grammar)
{
    const auto expected = value.at("next").get<std::vector<std::int64_t>>();
    const auto from = value.at("from").get<std::int64_t>();
    const cron_expression expression = parse_cron(text, grammar);
    EXPECT_EQ(moments(expression, from, expected.size()), expected) << value.dump();
    const cron_expression stored = parse_cron(expression.text, cron_grammar::extended);
    EXPECT_EQ(moments(stored, from, expected.size()), expected) << expression.text;
}

TEST(CronCases, PlainExpressionsGiveTheExpectedTimes)
{
    const process_zone zone("UTC");
    const nlohmann::json cases = cases_of("plain.json");
    EXPECT_EQ(cases.size(), 400U);
    for (const nlohmann::json& value : cases) {
        expect_moments(value, value.at("expr"), cron_grammar::shared);
    }
}

TEST(CronCases, ExpressionsWithAZoneGiveTheExpectedTimes)
{
    const nlohmann::json cases = cases_of("zoned.json");
    EXPECT_EQ(cases.size(), 400U);
    for (const nlohmann::json& value : cases) {
        expect_moments(value,
                       "CRON_TZ=" + value.at("zone").get<std::string>() + " " +
                           value.at("expr").get<std::string>(),
                       cron_grammar::extended);
    }
}

TEST(CronCases, ClockChangesGiveTheExpectedTimesInANamedZone)
{
    const nlohmann::json cases = cases_of("zoned-dst.json");
    EXPECT_EQ(cases.size(), 18U);
    for (const nlohmann::json& value : cases) {
        expect_moments(value,
                       "CRON_TZ=" + value.at("zone").get<std::string>() + " " +
                           value.at("expr").get<std::string>(),
                       cron_grammar::registered);
    }
}

TEST(CronCases, ClockChangesGiveTheExpectedTimesInTheLocalZone)
{
    for (const nlohmann::json& value : cases_of("zoned-dst.json")) {
        const process_zone zone(value.at("zone"));
        expect_moments(value, value.at("expr"), cron_grammar::registered);
    }
}

} // namespace
