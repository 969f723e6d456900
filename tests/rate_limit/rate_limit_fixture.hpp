#pragma once

#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"
#include "support/statement_counter.hpp"
#include "support/temporary_directory.hpp"

#include <skein/error.hpp>
#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// A database that runs in calls of `settle`, with its clock at 100 s, and another program's
/// connection to the file.
class rate_limit_fixture : public ::testing::Test {
protected:
    using waits = std::vector<operation<void>>;

    explicit rate_limit_fixture(clock::wall_time start = clock::wall_time(std::chrono::seconds{
                                    100}))
        : db_(directory_ / "test.db", manual_database::quick(),
              std::make_shared<testing::manual_clock>(start))
    {
    }

    rate_limit windows(std::int64_t permits, duration per, std::string_view name = "r")
    {
        return db_.database().rate_limit(name, {.permits = permits, .per = per});
    }

    rate_limit paced(std::int64_t permits, duration per, std::int64_t burst = 1,
                     std::string_view name = "r")
    {
        return db_.database().rate_limit(
            name, {.permits = permits, .per = per, .is_paced = true, .burst = burst});
    }

    bool try_take(const rate_limit& limit) { return db_.run(limit.try_take()); }

    /// Takes all permits that are available now, at most a hundred. Returns their number.
    int take_all(const rate_limit& limit)
    {
        int count = 0;
        while (count < 100 && try_take(limit)) {
            ++count;
        }
        return count;
    }

    waits start_takes(const rate_limit& limit, int count)
    {
        waits started;
        for (int each = 0; each < count; ++each) {
            started.push_back(db_.start(limit.take()));
        }
        db_.settle();
        return started;
    }

    static std::ptrdiff_t done(const waits& started)
    {
        return std::ranges::count_if(started, [](const auto& each) { return each.is_done(); });
    }

    std::vector<std::string> window_rows()
    {
        return other_.sql("SELECT name, window_start, count FROM _honker_rate_limits"
                          " ORDER BY name, window_start");
    }

    std::vector<std::string> paced_rows()
    {
        return other_.sql("SELECT name, arrival FROM _skein_rate_limits ORDER BY name");
    }

    static clock::wall_time epoch(std::chrono::seconds seconds)
    {
        return clock::wall_time(seconds);
    }

    temporary_directory directory_;
    manual_database db_;
    plain_connection other_{db_.path()};
};

/// Tests that hold for both algorithms: a limit of one permit every ten seconds, windowed or paced.
class each_rate_limit : public rate_limit_fixture, public ::testing::WithParamInterface<bool> {
protected:
    using rate_limit_fixture::rate_limit_fixture;

    rate_limit make(std::string_view name = "r", std::int64_t permits = 1)
    {
        return db_.database().rate_limit(
            name, {.permits = permits, .per = std::chrono::seconds{10}, .is_paced = GetParam()});
    }

    /// A limit whose permit is taken; the next is available ten seconds later.
    rate_limit make_empty(std::string_view name = "r")
    {
        rate_limit limit = make(name);
        EXPECT_TRUE(try_take(limit));
        return limit;
    }

    /// The rows of the limit, which change with every permit taken: the count of a window, or how
    /// far ahead a paced limit is.
    std::vector<std::string> rows() { return GetParam() ? paced_rows() : window_rows(); }
};

inline constexpr bool both_algorithms[] = {false, true};

inline std::string algorithm_name(const ::testing::TestParamInfo<bool>& which)
{
    return which.param ? "Paced" : "FixedWindow";
}

} // namespace skein::support
