#pragma once

#include "conformance/engines.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::conformance {

template <class Engine>
class queue_suite : public engine_suite<Engine> {
protected:
    std::int64_t enqueue(std::string_view payload = "null", const enqueue_options& options = {})
    {
        return this->run(queue_.enqueue(payload, options)).id;
    }

    /// Claims a job; there must be one.
    job claim(const claim_options& options = {})
    {
        std::optional<job> claimed = this->run(queue_.try_claim(options));
        EXPECT_TRUE(claimed);
        return claimed ? *std::move(claimed) : job();
    }

    /// Claims and acknowledges all available jobs; returns their payloads in order.
    std::vector<std::string> serve()
    {
        std::vector<std::string> payloads;
        while (std::optional<job> next = this->run(queue_.try_claim())) {
            payloads.emplace_back(next->payload());
            EXPECT_TRUE(this->run(next->ack()));
        }
        return payloads;
    }

    bool is_empty() { return !this->run(queue_.try_claim()); }

    /// What there must be.
    job_info info(std::int64_t id)
    {
        std::optional<job_info> found = this->run(queue_.find(id));
        EXPECT_TRUE(found);
        return found ? *std::move(found) : job_info();
    }

    job_state state_of(std::int64_t id) { return info(id).state; }

    queue queue_ = this->engine().queue("q");
};

inline std::vector<std::int64_t> ids_of(const list_page<job_info>& page)
{
    std::vector<std::int64_t> ids;
    for (const job_info& each : page) {
        ids.push_back(each.id);
    }
    return ids;
}

} // namespace skein::conformance
