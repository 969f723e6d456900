#pragma once

#include "conformance/upgrade/stored_database.hpp"
#include "support/manual_database.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace skein::conformance {

/// The parameter is the release.
class StoredDatabase : public ::testing::TestWithParam<const char*> {
protected:
    static constexpr clock::wall_time stored_at{std::chrono::seconds{1'800'000'000}};

    static support::manual_database open(const stored_database& stored)
    {
        return support::manual_database(stored.storage(), support::manual_database::quick(),
                                        std::make_shared<testing::manual_clock>(stored_at));
    }

    static bool is_since(std::string_view first)
    {
        return std::ranges::count(releases_since(first), std::string_view(GetParam())) != 0;
    }

    /// Whether a key of the queue "configured" had a rate, so that the upgrade pauses that queue.
    static bool had_key_rate() { return is_since("0.4.0") && !is_since("1.0.0-rc.2"); }

    static std::unique_ptr<stored_database> restored()
    {
        std::unique_ptr<stored_database> stored = make_empty_database();
        stored->restore(GetParam());
        if (support::tested_engine() == engine_kind::postgres || !is_since("1.0.0-rc.2")) {
            // These can be read only after their upgrade.
            support::manual_database first = open(*stored);
            first.run(first.database().queue("").resume());
        }
        return stored;
    }

    /// Claims and acknowledges all jobs that are due; returns their payloads in order.
    std::vector<std::string> serve(std::string_view queue)
    {
        std::vector<std::string> payloads;
        while (std::optional<job> next = db_.run(database_.queue(queue).try_claim())) {
            payloads.emplace_back(next->payload());
            EXPECT_TRUE(db_.run(next->ack()));
        }
        return payloads;
    }

    /// Claims and acknowledges all available messages, and returns their payloads.
    std::vector<std::string> deliver(const transport& messages,
                                     const message_claim_options& options = {})
    {
        std::vector<std::string> payloads;
        while (std::optional<message> next = db_.run(messages.try_claim(options))) {
            payloads.emplace_back(next->payload());
            EXPECT_TRUE(db_.run(next->ack()));
        }
        return payloads;
    }

    job claim(std::string_view queue)
    {
        return db_.run(database_.queue(queue).try_claim()).value();
    }

    /// Takes over the job that the worker "old" holds.
    job attach(std::string_view name)
    {
        const queue jobs = database_.queue(name);
        const std::int64_t id = db_.run(jobs.list({.state = live_state::processing})).at(0).id;
        return db_.run(jobs.attach(job_fence(id, "old", 1))).value();
    }

    /// The id of a job that has ended.
    std::int64_t id_of(std::string_view name)
    {
        const auto events =
            db_.run(database_.stream("ids").read_since(0, 1, {.key = std::string(name)}));
        return std::stoll(events.at(0).payload);
    }

    const skein::headers tenant_{{"tenant", "7"}};
    const std::unique_ptr<stored_database> stored_ = restored();
    support::manual_database db_ = open(*stored_);
    const database database_ = db_.database();
};

/// Repeats the steps of `begin_order` in fill_main.cpp. Returns the charge.
inline asio::awaitable<int> continue_stored_order(job& held, queue parts)
{
    const auto charge_again = [] { return -1; };
    const int charged = co_await held.step("charge", charge_again);
    if (held.payload() == R"("sleep")") {
        co_await held.sleep("cool off", std::chrono::hours{1});
    } else if (held.payload() == R"("signal")") {
        co_await held.wait_for<int>("approval", std::chrono::hours{24});
    } else {
        const std::vector<new_job> children(2, new_job("1"));
        const auto ids = co_await held.enqueue_children("pack", parts, children);
        co_await held.wait_all(ids);
    }
    co_return charged;
}

/// Returns how many jobs have finished.
inline std::size_t drain_stored_orders(support::manual_database& db, std::string_view name)
{
    const queue parts = db.database().queue("parts");
    const auto handler = [parts](job& held) { return continue_stored_order(held, parts); };
    return db.run(testing::drain(db.database().queue(name), handler)).finished;
}

} // namespace skein::conformance
