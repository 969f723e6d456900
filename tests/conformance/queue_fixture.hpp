#pragma once

#include "support/manual_fixture.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::conformance {

/// The queue "q".
class queue_fixture : public support::manual_fixture {
protected:
    using manual_fixture::manual_fixture;

    std::int64_t enqueue(std::string_view payload = "null", const enqueue_options& options = {})
    {
        return db_.run(queue_.enqueue(payload, options)).id;
    }

    /// Claims a job; there must be one.
    job claim(const claim_options& options = {})
    {
        std::optional<job> claimed = db_.run(queue_.try_claim(options));
        EXPECT_TRUE(claimed);
        return claimed ? *std::move(claimed) : job();
    }

    /// Claims and acknowledges all available jobs; returns their payloads in order.
    std::vector<std::string> serve()
    {
        std::vector<std::string> payloads;
        while (std::optional<job> next = db_.run(queue_.try_claim())) {
            payloads.emplace_back(next->payload());
            EXPECT_TRUE(db_.run(next->ack()));
        }
        return payloads;
    }

    bool is_empty() { return !db_.run(queue_.try_claim()); }

    /// Finds a job of any queue; there must be one.
    job_info info_of(std::int64_t id)
    {
        std::optional<job_info> found = db_.run(db_.database().find_job(id));
        EXPECT_TRUE(found) << "job " << id;
        return found ? *std::move(found) : job_info();
    }

    /// The name of the state, "dead: <last error>" or "gone".
    std::string state_of(std::int64_t id)
    {
        const std::optional<job_info> found = db_.run(db_.database().find_job(id));
        if (found && found->state == job_state::dead) {
            return "dead: " + found->last_error.value_or("NULL");
        }
        return found ? to_string(found->state) : "gone";
    }

    queue_counts counts() { return db_.run(queue_.counts()); }

    /// How many jobs of the queue wait or run.
    std::size_t live_jobs() { return counts().live(); }

    /// With few attempts, a test soon reaches the last one.
    skein::queue queue_ = db_.database().queue("q", {.max_attempts = 3});
};

inline std::vector<std::int64_t> ids_of(const std::vector<job_info>& jobs)
{
    std::vector<std::int64_t> ids;
    for (const job_info& listed : jobs) {
        ids.push_back(listed.id);
    }
    return ids;
}

} // namespace skein::conformance
