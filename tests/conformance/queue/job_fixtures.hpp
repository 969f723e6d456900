#pragma once

#include "conformance/queue_fixture.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::conformance {

inline std::string text_of(const job_end& end)
{
    if (end.result) {
        return *end.result;
    }
    switch (end.outcome) {
    case job_outcome::finished:
        return "done";
    case job_outcome::dead:
        EXPECT_TRUE(end.died_at);
        return "dead: " + end.last_error.value_or("NULL");
    case job_outcome::cancelled:
        return "cancelled";
    case job_outcome::dropped:
        return "dropped";
    case job_outcome::gone:
        return "gone";
    default:
        return "unknown";
    }
}

/// The outcome of a wait: a result, "done", "dead: <why>", "gone", "unknown", "none" at its limit,
/// or "waits".
template <class Result>
std::string outcome(support::operation<Result>& wait)
{
    if (!wait.is_done()) {
        return "waits";
    }
    const auto end = wait.result();
    if constexpr (std::is_same_v<Result, job_end>) {
        return text_of(end);
    } else {
        return end ? text_of(*end) : "none";
    }
}

class result_waiting_fixture : public queue_fixture {
protected:
    /// Starts a wait for a job, and lets it read the file.
    support::operation<job_end> start_wait(std::int64_t id)
    {
        auto wait = db_.launch(results_.wait(id));
        return wait;
    }

    std::string wait_within(duration limit, std::int64_t id)
    {
        auto wait = db_.launch(results_.wait_within(limit, id));
        return outcome(wait);
    }

    void save(std::int64_t id, std::string_view text) { db_.run(results_.save(id, text)); }

    /// Enqueues this many jobs. Returns their ids.
    std::vector<std::int64_t> enqueue_many(std::size_t count)
    {
        const std::vector<new_job> jobs(count, new_job{"null"});
        std::vector<std::int64_t> ids;
        for (const enqueued_job& enqueued : db_.run(queue_.enqueue_many(jobs))) {
            ids.push_back(enqueued.id);
        }
        return ids;
    }

    skein::results results_ = db_.database().results();
};

class results_fixture : public queue_fixture {
protected:
    template <class... Ttl>
    void save(std::int64_t id, std::string_view text, Ttl... ttl)
    {
        db_.run(results_.save(id, text, ttl...));
    }

    std::string get(std::int64_t id) { return db_.run(results_.get(id)).value_or("none"); }

    skein::results results_ = db_.database().results();
};

inline asio::awaitable<std::vector<std::int64_t>> read_pages(skein::queue queue, job_filter filter,
                                                             std::size_t page_size)
{
    std::vector<std::int64_t> all;
    std::optional<std::string> next;
    do {
        const auto page = co_await queue.list(filter, {.limit = page_size, .after = next});
        EXPECT_LE(page.size(), page_size);
        for (const job_info& info : page) {
            all.push_back(info.id);
        }
        if (!page.empty() && page.size() == page_size) {
            EXPECT_EQ(page.next, page.back().cursor);
        }
        next = page.next;
    } while (next && all.size() < 1000);
    co_return all;
}

class list_fixture : public queue_fixture {
protected:
    std::vector<job_info> list(live_state state, const list_options& options = {})
    {
        return db_.run(queue_.list({.state = state}, options));
    }

    std::vector<std::int64_t> pages(live_state state, std::size_t page_size)
    {
        return db_.run(read_pages(queue_, {.state = state}, page_size));
    }

    /// Claims a job and keeps it.
    std::int64_t lease(std::chrono::seconds visibility)
    {
        const std::int64_t id = enqueue("null", {.priority = 100});
        EXPECT_EQ(claim({.visibility = visibility}).detach().id(), id);
        return id;
    }
};

/// Calls that share a batch, which does their work by few statements.
class together_fixture : public queue_fixture, public ::testing::WithParamInterface<int> {
protected:
    /// Enqueues the numbers from 1, each by a call of its own.
    std::vector<support::operation<enqueued_job>> enqueue_at_once(int count,
                                                                  const skein::queue& last)
    {
        std::vector<support::operation<enqueued_job>> started;
        for (int index = 1; index <= count; ++index) {
            const std::string payload = std::to_string(index);
            started.push_back(db_.start((index == count ? last : queue_).enqueue(payload)));
        }
        db_.settle();
        return started;
    }

    /// Acknowledges each of these jobs by a call of its own. Returns the answers, `x` for an error.
    std::string ack_at_once(std::vector<job>& jobs)
    {
        std::vector<support::operation<bool>> started;
        started.reserve(jobs.size());
        for (job& job : jobs) {
            started.push_back(db_.start(job.ack()));
        }
        db_.settle();
        std::string answers;
        for (auto& call : started) {
            answers += call.has_failed() ? 'x' : call.result() ? '1' : '0';
        }
        return answers;
    }

    std::vector<job> claim_all()
    {
        enqueue_at_once(GetParam(), queue_);
        return db_.run(queue_.claim_many(1000));
    }

    std::string all(char answer) const
    {
        return std::string(static_cast<std::size_t>(GetParam()), answer);
    }
};

class progress_fixture : public queue_fixture {
protected:
    using progress = std::optional<job_progress>;

    progress found(std::int64_t id = 1) { return db_.run(queue_.find(id))->progress; }

    auto wait(const progress& last = {}, std::int64_t id = 1)
    {
        auto started = db_.launch(results_.next_progress(id, last));
        return started;
    }

    void write(job& held, double fraction, std::string_view text = {})
    {
        held.set_progress(fraction, text);
        EXPECT_TRUE(db_.run(held.extend(std::chrono::seconds{30})));
    }

    const results results_ = db_.database().results();
};

/// A queue that keeps acknowledged jobs for a minute.
class finished_jobs_fixture : public queue_fixture {
protected:
    finished_jobs_fixture()
    {
        db_.run(queue_.replace_settings({.keep_finished = std::chrono::seconds{60}}));
    }

    /// Enqueues a job and acknowledges it.
    std::int64_t finish(std::string_view payload = "null")
    {
        const std::int64_t id = enqueue(payload);
        EXPECT_TRUE(db_.run(claim().ack()));
        return id;
    }

    std::size_t count() { return db_.run(queue_.counts()).finished; }
};

class cancel_fixture : public queue_fixture {
protected:
    bool cancel(std::int64_t id) { return db_.run(queue_.cancel(id)); }

    job claim_new()
    {
        enqueue();
        return claim();
    }

    skein::queue another_ = db_.database().queue("another");
};

} // namespace skein::conformance
