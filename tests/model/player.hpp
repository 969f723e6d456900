#pragma once

#include "model/subject.hpp"
#include "support/run_coroutine.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace skein::model {

/// All that a step does follows from this number. Any step can follow any other, so that a run can
/// be shortened.
using step = std::uint32_t;

/// Uses an engine at random, through the public classes.
class player {
public:
    explicit player(std::unique_ptr<subject> with);

    /// Returns what it has done, and what the engine has answered.
    /// `should_wake`: an idle worker is waited for, since the model's one has got something.
    [[nodiscard]] std::string play(step next, bool should_wake = false);

    /// Whether an idle worker has got something in the last step.
    [[nodiscard]] bool has_woken() const noexcept { return has_woken_; }

private:
    void enqueue();
    void claim_jobs();
    void finish_jobs();
    void control_job();
    void pause_or_resume();
    void count();
    void publish();
    void write_as_stranger();
    void work_as_stranger();
    void claim_messages();
    void finish_messages();
    void move_clock();
    void disturb();
    void schedule();
    void idle();

    /// Claims all there is, and lets a worker wait while one of `events` happens.
    template <class From>
    void wait_during(const From& from, std::vector<std::string>& fences,
                     const std::vector<void (player::*)()>& events);

    void choose_keys(enqueue_options& options);
    void say_job(std::int64_t id);

    /// A number from 0 to `count` - 1.
    int pick(int count) { return static_cast<int>(random_() % static_cast<unsigned>(count)); }

    /// A number from `low` to `high`, which is said.
    int pick(const char* name, int low, int high);
    duration pick_seconds(const char* name, int low, int high);

    template <class Result>
    Result run(asio::awaitable<Result> work)
    {
        return support::run_coroutine(subject_->context, std::move(work));
    }

    template <class Outcomes>
    void say_outcomes(const char* verb, asio::awaitable<Outcomes> work);

    /// Takes some of the fences, and returns the handles of those that still hold.
    template <class Handle, class From>
    std::vector<Handle> attach_some(const From& from, std::vector<std::string>& fences);

    std::unique_ptr<subject> subject_;
    std::minstd_rand random_;
    std::ostringstream said_;
    int last_payload_ = 0;
    bool should_wake_ = false;
    bool has_woken_ = false;
    std::vector<std::int64_t> ids_; ///< engines may number their jobs differently
    std::vector<std::string> job_fences_;
    std::vector<std::string> message_fences_;
};

} // namespace skein::model
