#pragma once

#include "conformance/worker/worker_fixture.hpp"

#include <skein/batch.hpp>
#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace skein::conformance {

/// Jobs whose payloads are their ids, and a handler that records its batches.
class batch_fixture : public worker_fixture {
protected:
    /// One type for all handlers, so that the templates are compiled once.
    using batch_handler = std::function<asio::awaitable<void>(batch<int>&)>;

    void add_jobs(int count, const enqueue_options& options = {})
    {
        for (int added = 0; added != count; ++added) {
            enqueue(std::to_string(++last_number_), options);
        }
    }

    void record(const batch<int>& jobs)
    {
        std::string& line = batches_.emplace_back();
        for (const batch_item<int>& item : jobs) {
            line += (line.empty() ? "" : " ") + std::to_string(item.payload());
        }
    }

    [[nodiscard]] support::operation<void>
    start_batches(const batch_options& limits, const worker_options& options = {.concurrency = 1})
    {
        return start_retrying(batched(handler_, limits), options);
    }

    /// Failed jobs are due again at once.
    testing::drain_report drain_batches(const batch_options& limits = {})
    {
        const worker_options options{.backoff = {duration::zero(), duration::zero()}};
        return db_.run(testing::drain(queue_, batched(handler_, limits), options));
    }

    void expect_given_back(std::int64_t id)
    {
        EXPECT_EQ(state_of(id), "pending") << "job " << id;
        EXPECT_EQ(info_of(id).attempts, 0) << "job " << id;
    }

    std::vector<std::string> batches_; ///< such as "1 2 3"
    std::function<void(batch<int>&)> action_ = [](batch<int>&) {};
    bool waits_at_gate_ = false;
    batch_handler handler_ = [this](batch<int>& jobs) { return record_and_act(&jobs); };

private:
    asio::awaitable<void> record_and_act(batch<int>* jobs)
    {
        record(*jobs);
        action_(*jobs);
        if (waits_at_gate_) {
            co_await gate_.pass();
        }
    }

    int last_number_ = 0;
};

} // namespace skein::conformance
