#pragma once

#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace skein::conformance {

/// Jobs that are named after their concurrency key and their number in it: a1, a2, b1.
class tenant_fixture : public queue_fixture {
protected:
    /// Enqueues jobs with a key. `limit`: the one that the producer gives.
    void add(const std::string& key, int count, std::int64_t limit = 1,
             enqueue_options options = {})
    {
        options.concurrency.key = key;
        options.concurrency.limit = limit;
        add_named(key, count, options);
    }

    /// Enqueues jobs without a key, which are named p1, p2.
    void add_plain(int count, const enqueue_options& options = {})
    {
        add_named("p", count, options);
    }

    /// Claims up to that many jobs for 30 s, keeps them, and returns their names.
    std::string take(std::size_t max_count = 1000)
    {
        using namespace std::chrono_literals;
        std::string names;
        for (job& claimed : db_.run(queue_.claim_many_within(0s, max_count, {.visibility = 30s}))) {
            const std::string name = name_in(claimed.payload());
            names += (names.empty() ? "" : " ") + name;
            if (const auto earlier = taken_.find(name); earlier != taken_.end()) {
                static_cast<void>(earlier->second.detach());
            }
            taken_.insert_or_assign(name, std::move(claimed));
        }
        return names;
    }

    /// Acknowledges a job that `take` has claimed.
    void finish(const std::string& name) { EXPECT_TRUE(db_.run(taken_.at(name).ack())) << name; }

    /// Claims and acknowledges all available jobs one by one, and returns their names.
    std::string served()
    {
        std::string names;
        for (const std::string& payload : serve()) {
            names += (names.empty() ? "" : " ") + name_in(payload);
        }
        return names;
    }

    static std::string name_in(std::string_view payload)
    {
        return std::string(payload.substr(1, payload.size() - 2));
    }

    std::map<std::string, std::int64_t> ids_; ///< by name
    std::map<std::string, job> taken_;        ///< by name

private:
    void add_named(const std::string& prefix, int count, const enqueue_options& options)
    {
        std::vector<new_job> jobs;
        for (int index = 0; index != count; ++index) {
            const std::string payload = '"' + prefix + std::to_string(++numbers_[prefix]) + '"';
            jobs.emplace_back(payload, options);
        }
        const std::vector<enqueued_job> added = db_.run(queue_.enqueue_many(jobs));
        for (std::size_t index = 0; index != jobs.size(); ++index) {
            ids_[name_in(jobs[index].payload())] = added[index].id;
        }
    }

    std::map<std::string, int> numbers_;
};

} // namespace skein::conformance
