// Random walks beside workers that only wait: whatever happens to the jobs, none may stay that time
// alone has ended. Workers that claim never answer, unless the walk finishes their jobs. Nobody
// else writes the file, and time stands still between the steps. To run more steps:
//
//     SKEIN_IDLE_WORKER_STEPS=100000 SKEIN_IDLE_WORKER_SEED=1000 queue_liveness_tests

#include "store/keyed_jobs_model.hpp"
#include "support/fence_text.hpp"
#include "support/manual_database.hpp"
#include "support/plain_connection.hpp"

#include <skein/skein.hpp>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <random>
#include <string>
#include <vector>

namespace {

using namespace skein;
using std::chrono::seconds;
using store::keyed_jobs_model;
using fences = std::vector<rules::job_fence>;

int from_environment(const char* name, int otherwise)
{
    const char* const given = std::getenv(name);
    return given == nullptr ? otherwise : std::stoi(given);
}

constexpr seconds visibility{4};

/// A queue with at most one worker, which takes whatever comes and never answers.
class lost_worker {
public:
    lost_worker(support::manual_database& db, const std::string& name)
        : db_(db), queue_(db.database().queue(name, {.visibility = visibility}))
    {
    }

    [[nodiscard]] const skein::queue& queue() const noexcept { return queue_; }
    [[nodiscard]] bool is_there() const noexcept { return running_.has_value(); }

    void come_or_go()
    {
        if (running_) {
            running_->cancel();
            running_.reset();
        } else {
            running_.emplace(db_.start(claim_all(queue_, claimed_)));
        }
        db_.settle();
    }

    /// The jobs claimed since the last call.
    fences claimed() { return std::exchange(*claimed_, {}); }

private:
    static asio::awaitable<void> claim_all(skein::queue from, std::shared_ptr<fences> claimed)
    {
        while (true) {
            job taken = co_await from.claim("w");
            const support::fence_parts fence(taken.detach());
            claimed->push_back({fence.id(), fence.worker(), fence.attempt()});
        }
    }

    support::manual_database& db_;
    skein::queue queue_;
    std::shared_ptr<fences> claimed_ = std::make_shared<fences>();
    std::optional<support::operation<void>> running_;
};

class idle_walk {
public:
    explicit idle_walk(unsigned seed) : chance_(seed)
    {
        // Creates all tables that the comparison reads.
        const skein::queue& queue = workers_[0].queue();
        db_.run(queue.enqueue("0", {.unique = {.key = "u"}, .concurrency_key = "k"}));
        const std::int64_t id = model_.enqueue({.queue = "a", .payload = "0"}, {}, now()).id;
        EXPECT_EQ(db_.run(queue.cancel(id)), model_.cancel("a", id));
    }

    void step()
    {
        const int what = pick(20);
        lost_worker& worker = workers_[static_cast<std::size_t>(pick(2))];
        if (what < 6 && model_.size() < 25) {
            enqueue(worker.queue());
        } else if (what < 10) {
            finish();
        } else if (what == 10) {
            interfere(worker.queue());
        } else if (what == 11) {
            pause_or_resume(worker.queue());
        } else if (what == 12) {
            worker.come_or_go();
        } else {
            db_.advance(seconds{1 + pick(4)});
        }
        for (lost_worker& each : workers_) {
            expect_claims(each);
        }
        ASSERT_EQ(file_.sql(keyed_jobs_model::live_query), model_.live()) << "at " << now();
    }

private:
    int pick(int count) { return static_cast<int>(chance_() % static_cast<unsigned>(count)); }
    bool chance(int one_in) { return pick(one_in) == 0; }

    [[nodiscard]] std::int64_t now()
    {
        return std::chrono::floor<seconds>(db_.clock().wall_now()).time_since_epoch().count();
    }

    void enqueue(const skein::queue& queue)
    {
        const std::string payload = std::to_string(model_.last_id());
        enqueue_options options{.priority = pick(3), .max_attempts = 1 + pick(2)};
        rules::new_job job{.queue = queue.name(),
                           .payload = payload,
                           .priority = options.priority,
                           .max_attempts = *options.max_attempts};
        rules::job_keys keys;
        if (chance(3)) {
            job.delay = pick(12);
            options.delay = seconds{*job.delay};
        }
        if (chance(3)) {
            job.expires_in = 1 + pick(15);
            options.expires_in = seconds{*job.expires_in};
        }
        if (chance(2)) {
            const bool while_running = chance(2);
            const int how = pick(4);
            options.unique = {.key = chance(2) ? "u" : "v",
                              .holds_while_running = while_running,
                              .replaces_payload = how % 2 == 1,
                              .moves_due_time = how >= 2};
            keys.unique = {*options.unique.key, while_running};
            keys.on_conflict = static_cast<rules::on_conflict>(how);
        }
        if (chance(2)) {
            options.concurrency_key = "k";
            options.concurrency_limit = 1 + pick(2);
            keys.limit = {"k", options.concurrency_limit};
        }
        const enqueued_job ours = db_.run(queue.enqueue(payload, options));
        const store::enqueued_job expected = model_.enqueue(job, keys, now());
        EXPECT_EQ(ours.id, expected.id);
        EXPECT_EQ(ours.is_created, expected.outcome == store::enqueue_outcome::created);
        EXPECT_EQ(ours.is_changed, expected.outcome == store::enqueue_outcome::changed);
    }

    std::optional<job> attach(const rules::job_fence& known)
    {
        const std::string fence =
            support::fence_of_job(known.id, known.worker_id, known.attempts.value());
        std::optional<job> held = db_.run(workers_[0].queue().attach(fence));
        return held ? std::move(held) : db_.run(workers_[1].queue().attach(fence));
    }

    void finish()
    {
        if (fences_.empty()) {
            return;
        }
        const auto back = static_cast<std::size_t>(pick(8)) % fences_.size();
        const rules::job_fence& known = fences_[fences_.size() - 1 - back];
        const std::int64_t delay = pick(6);
        std::optional<job> held = attach(known);
        if (!held) {
            EXPECT_FALSE(model_.extend(known, delay, now()));
            return;
        }
        switch (pick(4)) {
        case 0:
            EXPECT_EQ(db_.run(held->ack()), model_.ack(known, now()));
            break;
        case 1:
            EXPECT_EQ(static_cast<int>(db_.run(held->retry(seconds{delay}))),
                      static_cast<int>(model_.retry(known, delay, now())));
            break;
        case 2:
            EXPECT_EQ(db_.run(held->snooze(seconds{delay})), model_.snooze(known, delay, now()));
            break;
        default:
            EXPECT_EQ(db_.run(held->extend(seconds{delay})), model_.extend(known, delay, now()));
            static_cast<void>(held->detach());
        }
    }

    void interfere(const skein::queue& queue)
    {
        const std::int64_t id = std::max<std::int64_t>(1, model_.last_id() - pick(20));
        if (chance(2)) {
            EXPECT_EQ(db_.run(queue.cancel(id)), model_.cancel(queue.name(), id));
        } else {
            EXPECT_EQ(db_.run(queue.change(id, {.priority = 1, .delay = seconds{2}})),
                      model_.change(queue.name(), id, {.priority = 1, .delay = 2}, now()));
        }
    }

    void pause_or_resume(const skein::queue& queue)
    {
        const std::string name(queue.name());
        if (chance(2)) {
            EXPECT_EQ(db_.run(queue.pause()), model_.pause(name));
        } else {
            EXPECT_EQ(db_.run(queue.resume()), model_.resume(name));
        }
    }

    /// By now a waiting worker has claimed every job that is ready, and buried every dead one.
    void expect_claims(lost_worker& worker)
    {
        fences expected;
        if (worker.is_there()) {
            const std::string queue(worker.queue().name());
            const std::size_t most = model_.is_paused(queue) ? 100 : 1;
            fences next;
            do {
                next = model_.claim(queue, "w", visibility.count(), most, aside(queue), now());
                expected.insert(expected.end(), next.begin(), next.end());
            } while (!next.empty());
        }
        const fences claimed = worker.claimed();
        ASSERT_EQ(claimed.size(), expected.size()) << "at " << now();
        for (std::size_t each = 0; each != claimed.size(); ++each) {
            EXPECT_EQ(claimed[each].id, expected[each].id) << "at " << now();
            EXPECT_EQ(claimed[each].attempts, expected[each].attempts);
        }
        fences_.insert(fences_.end(), claimed.begin(), claimed.end());
    }

    [[nodiscard]] keyed_jobs_model::ids aside(const std::string& queue) const
    {
        keyed_jobs_model::ids those;
        for (const std::string& each :
             file_.sql("SELECT id FROM _skein_paused_jobs WHERE queue = '" + queue + "'")) {
            those.insert(std::stoll(each));
        }
        return those;
    }

    support::manual_database db_;
    std::array<lost_worker, 2> workers_{lost_worker(db_, "a"), lost_worker(db_, "b")};
    support::plain_connection file_{db_.path()};
    keyed_jobs_model model_;
    std::mt19937 chance_;
    fences fences_;
};

class IdleWorker : public ::testing::TestWithParam<int> {};

TEST_P(IdleWorker, LeavesNothingThatTimeHasEnded)
{
    const int seed = from_environment("SKEIN_IDLE_WORKER_SEED", 0) + GetParam();
    idle_walk walk(static_cast<unsigned>(seed));
    const int steps = from_environment("SKEIN_IDLE_WORKER_STEPS", 1'000);
    for (int step = 0; step < steps; ++step) {
        walk.step();
        ASSERT_FALSE(HasFailure()) << "in step " << step << " of seed " << seed;
    }
}

INSTANTIATE_TEST_SUITE_P(FromManySeeds, IdleWorker, ::testing::Range(1, 9));

} // namespace
