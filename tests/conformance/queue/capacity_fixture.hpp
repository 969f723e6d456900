#pragma once

#include "conformance/queue/job_fixtures.hpp"
#include "support/refusal.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skein::conformance {

class capacity_fixture : public result_waiting_fixture {
protected:
    using enum overflow_policy;

    bool replace_settings(const queue_settings& settings)
    {
        return db_.run(queue_.replace_settings(settings));
    }
    queue_usage usage() { return db_.run(queue_.usage()); }
    std::string end_of(std::int64_t id) { return wait_within({}, id); }

    /// Returns JSON text of this length.
    static std::string of_size(std::size_t bytes) { return std::string(bytes, '7'); }

    void expect_no_room(std::string_view payload = "null", const enqueue_options& options = {})
    {
        support::expect_refused(errc::queue_full, "the queue 'q'",
                                [&] { enqueue(payload, options); });
    }

    void finish_one()
    {
        job first = claim();
        EXPECT_TRUE(db_.run(first.ack()));
    }

    std::int64_t make_dead_letter()
    {
        enqueue("0", {.priority = 9});
        job doomed = claim();
        EXPECT_TRUE(db_.run(doomed.fail("broken")));
        return doomed.id();
    }
};

} // namespace skein::conformance
