#pragma once

#include "conformance/worker/worker_fixture.hpp"

#include <skein/json.hpp>
#include <skein/testing/drain.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace skein::conformance {

/// Runs one workflow for the jobs of the queue "q". The test itself ends the jobs of "others".
class workflow_fixture : public worker_fixture {
protected:
    using worker_fixture::worker_fixture;
    using job_ids = std::vector<std::int64_t>;
    using handler_type = std::function<asio::awaitable<void>(job&)>;

    /// Calls `workflow_` for the jobs that are due, and counts the calls.
    testing::drain_report work()
    {
        const handler_type counted = [this](job& held) {
            ++entries_;
            return workflow_(held);
        };
        return db_.run(testing::drain(queue_, counted, {.backoff = short_pauses}));
    }

    testing::drain_report work_after(duration time)
    {
        db_.advance(time);
        return work();
    }

    std::int64_t enqueue_other(const enqueue_options& options = {})
    {
        return db_.run(others_.enqueue("null", options)).id;
    }

    /// Claims a job of "others"; there must be one.
    job claim_other() { return db_.run(others_.try_claim()).value(); }
    void finish_other()
    {
        job other = claim_other();
        EXPECT_TRUE(db_.run(other.ack()));
    }
    void fail_other(std::string_view error = "broken")
    {
        job other = claim_other();
        EXPECT_TRUE(db_.run(other.fail(error)));
    }

    /// Makes a suspended job due although its wait is not over, as another payload does.
    void wake_early(std::int64_t id)
    {
        const std::string payload = db_.run(queue_.find(id)).value().payload + ' ';
        EXPECT_TRUE(db_.run(queue_.change(id, {.payload = payload})));
    }

    /// Makes a dead letter of a job that sleeps or waits for a signal.
    void kill_suspended(std::int64_t id)
    {
        wake_early(id);
        job held = claim();
        EXPECT_TRUE(db_.run(held.fail("broken")));
    }

    bool signal(std::string_view name, std::string_view value = "null", time_to_live ttl = {})
    {
        return db_.run(db_.database().signal(name, value, ttl));
    }

    workflow_info workflow_of(std::int64_t id) { return db_.run(db_.database().find_workflow(id)); }

    /// Returns "<kind> <name>" for each step.
    std::vector<std::string> steps_of(std::int64_t id)
    {
        std::vector<std::string> steps;
        for (const step_info& step : workflow_of(id).steps) {
            steps.push_back(to_string(step.kind) + ' ' + step.name);
        }
        return steps;
    }

    /// Returns the words of `explain_job` for one kind of reason, or nothing.
    std::string reason_of(std::int64_t id, reason_kind kind)
    {
        for (const job_reason& reason : db_.run(db_.database().explain_job(id)).reasons) {
            if (reason.kind == kind) {
                return reason.what;
            }
        }
        return {};
    }

    /// Returns the texts of all findings of `check`, one in each line.
    std::string findings()
    {
        std::string lines;
        for (const finding& found : diagnose(db_.run(db_.database().inspect()))) {
            lines += found.what + '\n';
        }
        return lines;
    }

    static constexpr testing::drain_counts nothing{};
    static constexpr testing::drain_counts one_suspended{.suspended = 1};
    static constexpr testing::drain_counts one_finished{.finished = 1};

    skein::queue others_ = db_.database().queue("others");
    handler_type workflow_;
    int entries_ = 0;
};

} // namespace skein::conformance
