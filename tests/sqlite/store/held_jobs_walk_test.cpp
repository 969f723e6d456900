// Random walks over jobs with keys in queues that are paused and resumed, by several programs, one
// of which knows only the shared tables. The triggers must keep the tables consistent whoever
// writes, and wherever a pause or a resumption breaks off. What each call answers is compared with
// a model in tests/model.

#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/jobs_program.hpp"
#include "support/effort.hpp"
#include "support/temporary_directory.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace {

using namespace skein::core;
using namespace skein::sqlite::store;

/// The live jobs with the state and due time that they would have if nothing held them.
constexpr const char* real_jobs_view = R"sql(
CREATE TEMP VIEW real_jobs AS
SELECT live.id, live.queue, live.priority, limited.key, slot_state IS 2 AS is_blocked,
    paused.id IS NOT NULL AS is_paused, live.id IN (SELECT job_id FROM _skein_steps) AS has_begun,
    live.state = 'scheduled' AND live.run_at = 253402300797 AS is_held,
    iif(slot_state = 2 OR turn IS NOT NULL, 'pending',
        coalesce(paused.state, live.state)) AS state,
    iif(slot_state = 2 OR turn IS NOT NULL, limited.run_at,
        coalesce(paused.run_at, live.run_at)) AS run_at,
    turn IS NOT NULL AS has_turn, coalesce(paused.run_at, live.run_at) = -62135596801 AS awaits_turn
FROM _honker_live AS live
LEFT JOIN _skein_paused_jobs AS paused ON paused.id = live.id
LEFT JOIN _skein_limited_jobs AS limited ON limited.id = live.id)sql";

/// One row for each broken invariant. Keys whose period is not over may outlive their jobs.
constexpr const char* select_violations = R"sql(
SELECT 'is held without exactly one reason: ' || id FROM real_jobs
WHERE is_held <> is_paused + is_blocked
UNION ALL SELECT 'has lost its due time: ' || id FROM (
    SELECT id, run_at FROM real_jobs UNION ALL SELECT id, run_at FROM _honker_dead)
WHERE run_at IN (253402300797, -62135596801)
UNION ALL SELECT 'has a turn that it does not await, or the reverse: ' || id FROM real_jobs
WHERE has_turn <> awaits_turn
UNION ALL SELECT 'is blocked out of turn, or not in its turn: ' || id FROM (
    SELECT id, state, is_blocked, slot_count, row_number() OVER (PARTITION BY queue, key
        ORDER BY state = 'pending', priority DESC, run_at, id) AS turn
    FROM real_jobs LEFT JOIN _skein_concurrency_keys USING (queue, key)
    WHERE key IS NOT NULL AND state <> 'scheduled')
WHERE is_blocked IS NOT (state = 'pending' AND turn > slot_count) OR slot_count IS NULL
UNION ALL SELECT 'is marked wrongly as begun or not begun: ' || id
FROM real_jobs LEFT JOIN _skein_jobs AS side USING (id)
WHERE real_jobs.has_begun <> (side.has_begun IS 1)
UNION ALL SELECT 'has begun, but has no true copy of its due time: ' || id
FROM _skein_jobs LEFT JOIN _honker_live USING (id)
WHERE wakes_at IS NOT iif(has_begun AND state = 'scheduled', run_at, NULL)
UNION ALL SELECT 'is gone, but has a side row: ' || id FROM _skein_jobs
WHERE id NOT IN (SELECT id FROM _honker_live UNION ALL SELECT id FROM _honker_dead)
UNION ALL SELECT 'is ' || what || ' in another queue: ' || id FROM (
    SELECT 'paused' AS what, id, queue FROM _skein_paused_jobs
    UNION ALL SELECT 'limited', id, queue FROM _skein_limited_jobs
    UNION ALL SELECT 'unique', id, queue FROM _skein_job_keys
    UNION ALL SELECT 'described', id, queue FROM _skein_jobs) AS side
JOIN _honker_live AS live USING (id) WHERE live.queue <> side.queue
UNION ALL SELECT 'is still a candidate: ' || id FROM _skein_limited_jobs WHERE slot_state = 3
UNION ALL SELECT 'a limit outlives its jobs: ' || key FROM _skein_concurrency_keys
WHERE (queue, key) NOT IN (SELECT queue, key FROM _skein_limited_jobs)
UNION ALL SELECT 'has ended, but is still ' || what || ': ' || id FROM (
    SELECT 'paused' AS what, id FROM _skein_paused_jobs
    UNION ALL SELECT 'limited', id FROM _skein_limited_jobs
    UNION ALL SELECT 'unique', id FROM _skein_job_keys WHERE ends_at IS NULL
    UNION ALL SELECT 'an earlier holder', id FROM _skein_jobs WHERE earlier_unique_key IS NOT NULL
    UNION ALL SELECT 'asked to stop', id FROM _skein_jobs WHERE stopping_attempt IS NOT NULL)
WHERE id NOT IN (SELECT id FROM _honker_live))sql";

class held_jobs_walk {
public:
    held_jobs_walk(const std::filesystem::path& path, unsigned seed)
        : first_(path), second_(path), plain_(path), observer_(path), random_(seed)
    {
        observer_.sql(real_jobs_view);
        violations_.emplace(skein::sqlite::connection(observer_.handle()), select_violations);
    }

    void step()
    {
        queue_ = queue_names.at(static_cast<std::size_t>(pick(2)));
        const int action = pick(20);
        if (action < 6 && count("_honker_live") < 25) {
            enqueue();
        } else if (action < 10) {
            claim();
        } else if (action < 14) {
            finish();
        } else if (action < 16) {
            change();
        } else if (action == 16) {
            interfere();
        } else if (action == 17) {
            pause_or_resume();
        } else {
            pass_time();
        }
        expect_consistency();
    }

    /// Serves the remaining jobs: none may be stuck.
    void drain()
    {
        now_ += 1000;
        for (const std::string_view queue : queue_names) {
            first_.resume(queue);
            while (first_.move_slice(queue, 3) == 3) {
            }
            std::vector<job_fence> claimed;
            do {
                claimed = first_.claim(queue, "w", 100, 3, now_);
                for (const job_fence& fence : claimed) {
                    ASSERT_TRUE(first_.ack(fence, now_));
                }
            } while (!claimed.empty());
        }
        EXPECT_EQ(count("_honker_live"), 0);
        expect_consistency();
        EXPECT_EQ(observer_.value("PRAGMA integrity_check"), "ok");
    }

private:
    static constexpr std::array<std::string_view, 2> queue_names{"a", "b"};

    int pick(int count) { return static_cast<int>(random_() % static_cast<unsigned>(count)); }

    keyed_jobs_program& any_of_ours() { return pick(2) == 0 ? first_ : second_; }

    jobs_program& any_program()
    {
        return pick(3) == 0 ? plain_ : static_cast<jobs_program&>(any_of_ours());
    }

    std::int64_t any_id() { return std::max<std::int64_t>(1, last_id_ - pick(40)); }

    [[nodiscard]] int count(const std::string& rows) const
    {
        return std::stoi(observer_.value("SELECT count(*) FROM " + rows));
    }

    void enqueue()
    {
        new_job job{.queue = queue_, .payload = "1"};
        job.priority = pick(3);
        job.max_attempts = 1 + pick(3);
        if (pick(3) == 0) {
            job.delay = pick(12) - 2;
        }
        if (pick(6) == 0) {
            job.expires_in = pick(20);
        }
        if (pick(4) == 0) {
            last_id_ = any_program().enqueue(job, now_);
            return;
        }
        job_keys keys;
        if (pick(2) == 0) {
            keys.unique = {pick(2) == 0 ? "u" : "", pick(2) == 0};
            if (pick(3) == 0) {
                keys.unique->period = 1 + pick(20);
            }
            keys.on_conflict = static_cast<on_conflict>(pick(4));
        }
        if (pick(4) != 0) {
            const int usual_limit = 1 + pick(2);
            keys.limit = {usual_limit == 1 ? "k" : "l", pick(4) == 0 ? 1 + pick(3) : usual_limit};
        }
        last_id_ = std::max(last_id_, any_of_ours().enqueue(job, keys, now_).id);
    }

    /// Returns whether it got a job.
    bool claim()
    {
        const bool has_work = first_.has_work(queue_, now_);
        const std::int64_t max_count = pick(3) == 0 ? 1 + pick(5) : 1;
        const std::int64_t visibility = pick(10) - 1;
        const std::vector<job_fence> claimed =
            any_program().claim(queue_, "w", visibility, max_count, now_);
        fences_.insert(fences_.end(), claimed.begin(), claimed.end());
        if (!claimed.empty()) {
            EXPECT_TRUE(has_work);
            EXPECT_FALSE(is_paused_[queue_]);
        }
        return !claimed.empty();
    }

    /// With the fence of a recent claim, which may be stale by now.
    void finish()
    {
        if (fences_.empty()) {
            return;
        }
        const job_fence fence = fences_.rbegin()[pick(10) % std::ssize(fences_)];
        const std::int64_t delay = pick(3) == 0 ? pick(8) : 0;
        if (pick(3) == 0) {
            any_of_ours().begin(fence, now_);
        }
        switch (pick(7)) {
        case 0:
            any_of_ours().release(fence, now_);
            break;
        case 1:
            any_of_ours().snooze(fence, delay, now_);
            break;
        case 2:
            any_program().retry(fence, delay, now_);
            break;
        case 3:
            any_program().fail(fence, now_);
            break;
        case 4:
            any_program().extend(fence, delay - 1, now_);
            break;
        default:
            any_program().ack(fence, now_);
        }
    }

    void change()
    {
        job_change changes{.starts_over = pick(4) == 0};
        if (pick(2) == 0) {
            changes.payload = "2";
        }
        if (pick(2) == 0) {
            changes.priority = pick(3);
        }
        if (pick(2) == 0) {
            changes.delay = pick(6);
        }
        if (pick(2) == 0) {
            changes.queue = queue_ == queue_names[0] ? queue_names[1] : queue_names[0];
        }
        any_of_ours().change(queue_, any_id(), changes, now_);
    }

    void interfere()
    {
        const int action = pick(12);
        if (action == 0) {
            plain_.change_all_that_wait(queue_, pick(3));
        } else if (action == 1) {
            plain_.cancel_all(queue_, pick(3));
        } else if (action < 6) {
            any_program().cancel(queue_, any_id());
        } else if (action < 9) {
            any_program().sweep_expired(queue_, now_);
        } else {
            any_of_ours().request_stop(queue_, any_id(), now_);
        }
    }

    /// May stop after some slices, as if killed. No job gains or loses anything by it.
    void pause_or_resume()
    {
        constexpr const char* select_jobs =
            "SELECT id, state, run_at, priority, is_blocked FROM real_jobs ORDER BY id";
        const std::vector<std::string> before = observer_.sql(select_jobs);
        keyed_jobs_program& program = any_of_ours();
        const bool pauses = pick(2) == 0;
        EXPECT_EQ(pauses ? program.pause(queue_) : program.resume(queue_),
                  std::exchange(is_paused_[queue_], pauses) != pauses);
        const std::int64_t max_count = 1 + pick(4);
        for (int left = pick(5); left != 0 && program.move_slice(queue_, max_count) == max_count;
             --left) {
        }
        EXPECT_EQ(observer_.sql(select_jobs), before);
    }

    /// A waiter never wakes too late.
    void pass_time()
    {
        if (pick(20) == 0) {
            any_program().let_triggers_recurse(pick(2) == 0);
        }
        const std::array forecasts{first_.next_claim_at(queue_, now_),
                                   first_.next_change_at(queue_, now_)};
        now_ += pick(4);
        if (pick(2) == 0 && claim()) {
            EXPECT_THAT(forecasts, ::testing::Each(::testing::Optional(::testing::Le(now_))));
        }
    }

    void expect_consistency()
    {
        skein::sqlite::execution found = violations_->start();
        while (found.step()) {
            ADD_FAILURE() << found.text(0);
        }
    }

    keyed_jobs_program first_;
    keyed_jobs_program second_;
    shared_tables_program plain_;
    skein::support::plain_connection observer_;
    std::optional<skein::sqlite::statement> violations_;
    std::mt19937 random_;
    std::string_view queue_; ///< of the current step
    std::map<std::string_view, bool> is_paused_;
    std::vector<job_fence> fences_;
    std::int64_t last_id_ = 0;
    std::int64_t now_ = 1000;
};

class HeldJobsWalk : public ::testing::TestWithParam<unsigned> {};

TEST_P(HeldJobsWalk, KeepsTheTablesConsistentAndLeavesNoJobStuck)
{
    const skein::support::temporary_directory directory;
    held_jobs_walk walk(directory / "test.db", GetParam());
    for (unsigned step = 0; step != skein::support::effort(750); ++step) {
        walk.step();
        ASSERT_FALSE(HasFailure()) << "in step " << step;
    }
    walk.drain();
}

INSTANTIATE_TEST_SUITE_P(FromManySeeds, HeldJobsWalk, ::testing::Range(1U, 9U));

} // namespace
