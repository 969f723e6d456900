#pragma once

#include "model/subject.hpp"
#include "support/run_coroutine.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::model {

/// All that a step does follows from this number. Any step can follow any other, so that a run can
/// be shortened.
using step = std::uint32_t;

/// What a run uses. A run that keeps to one feature reaches its rare states sooner.
enum class features { jobs, messages, both };

/// Names for groups and keys.
inline constexpr std::array<std::string_view, 6> short_names{"0", "1", "2", "3", "4", "5"};

/// The claims that a player has made, many of them stale by now. Only a handle can try to finish a
/// stale claim, and only a fence outlives its database.
template <class Handle>
struct claims {
    claims() = default;
    claims(const claims&) = delete;
    claims& operator=(const claims&) = delete;
    ~claims() { detach_all(); }

    void detach_all()
    {
        for (Handle& handle : handles) {
            fences.push_back(handle.detach());
        }
        handles.clear();
    }

    std::vector<Handle> handles;
    std::vector<decltype(Handle().detach())> fences;
};

/// Uses an engine at random, through the public classes. The steps for jobs are in job_steps.cpp,
/// those for messages in message_steps.cpp.
class player {
public:
    /// `compared`: the engine on trial, also for the player of the model. Both leave out what that
    /// engine is free to do at another time.
    /// `patience`: how long to wait for an idle worker of a server.
    player(std::unique_ptr<subject> played, features used, engine_kind compared,
           std::chrono::milliseconds patience = {});

    /// Returns the transcript of the step: what it has done, what the engine has answered, and what
    /// the engine holds afterwards.
    /// `expected`: the model's transcript, which says what an idle worker is waited for to do.
    [[nodiscard]] std::string play(step next, std::string_view expected = {});

private:
    using verb = void (player::*)();

    void move_clock();
    void restart();

    void enqueue();
    void claim_jobs();
    void finish_jobs();
    void control_job();
    void control_many_jobs();
    void move_jobs();
    void pause_or_resume();
    void configure_keys();
    void sweep_and_count();
    void schedule();
    void roll_back_jobs();
    void use_jobs_as_stranger();
    void wait_for_jobs();
    void move_clock_beside_worker();

    void publish();
    void claim_messages();
    void finish_messages();
    void work_on_batch();
    void skip();
    void unpark();
    void purge();
    void count_messages();
    void roll_back_messages();
    void use_messages_as_stranger();
    void wait_for_messages();

    [[nodiscard]] queue jobs() const { return subject_->jobs(queue_names.at(queue_)); }
    /// The model does not say in which order keys take their turns, which the conformance tests
    /// check. So only the first queue has concurrency keys, and only the second shows an order.
    [[nodiscard]] bool has_concurrency_keys() const { return queue_ == 0; }
    void choose_keys(enqueue_options& options);
    [[nodiscard]] job_change choose_change();
    [[nodiscard]] message_claim_options choose_message_claim();
    void sweep_for_server();
    [[nodiscard]] std::string job_name(std::int64_t id);
    [[nodiscard]] std::string describe(const job_info& info);
    [[nodiscard]] std::string describe_jobs();
    [[nodiscard]] std::string describe_groups();
    /// In seconds from now.
    [[nodiscard]] std::string describe(std::optional<clock::wall_time> time) const;

    /// Lets a worker claim all that comes, while some of `events` happen.
    template <class Handle, class Source, class Options>
    void wait_during(const Source& source, const Options& options, claims<Handle>& open_claims,
                     std::span<const verb> events, const std::function<std::string()>& state);

    /// Says what `observe` returns once an idle worker has done its work.
    void say_once_settled(const std::function<std::string()>& observe);

    /// A number from 0 to `count` - 1.
    int pick(int count) { return static_cast<int>(random_() % static_cast<unsigned>(count)); }

    /// A number from `low` to `high`, which is said.
    int pick(const char* label, int low, int high);
    duration pick_seconds(const char* label, int low, int high);
    /// One of the first `count` short names, which is said.
    std::string_view pick_name(const char* label, int count);

    /// Removes one of the last entries. The claims that stay behind are of workers that have died.
    template <class Entry>
    Entry take_recent(std::vector<Entry>& entries)
    {
        const auto place = entries.end() - 1 - pick(std::min(4, static_cast<int>(entries.size())));
        Entry entry = std::move(*place);
        entries.erase(place);
        return entry;
    }

    /// Keeps a claim as a handle or as a fence.
    template <class Handle>
    void keep(Handle handle, claims<Handle>& open_claims)
    {
        if (pick(2) == 0) {
            open_claims.handles.push_back(std::move(handle));
        } else {
            open_claims.fences.push_back(handle.detach());
        }
    }

    /// Takes up to three claims to finish them.
    template <class Handle, class Source>
    std::vector<Handle> take_some(const Source& source, claims<Handle>& open_claims);

    template <class Result>
    Result run(asio::awaitable<Result> work)
    {
        return support::run_coroutine(subject_->context, std::move(work));
    }

    template <class Outcomes>
    void say_outcomes(const char* label, asio::awaitable<Outcomes> work)
    {
        said_ << ' ' << label << ':';
        for (const auto outcome : run(std::move(work))) {
            said_ << ' ' << static_cast<int>(outcome);
        }
    }

    /// Awaits `call(handle)` for one handle after the other, so that all engines see one order.
    template <class Handle, class Call>
    void say_each_outcome(const char* label, std::vector<Handle>& handles, Call call)
    {
        said_ << ' ' << label << ':';
        for (Handle& handle : handles) {
            const auto outcome = run(call(handle));
            said_ << ' ' << static_cast<int>(outcome);
        }
    }

    std::unique_ptr<subject> subject_;
    const features features_;
    const engine_kind compared_;
    const std::chrono::milliseconds patience_;

    // Of the current step.
    std::minstd_rand random_;
    std::ostringstream said_;
    std::string_view expected_;
    std::size_t queue_ = 0;
    bool has_claimed_jobs_ = false;

    int last_payload_ = 0;
    std::vector<std::int64_t> ids_; ///< engines may number their jobs differently
    std::array<std::size_t, queue_names.size()> live_jobs_{};
    std::array<claims<job>, queue_names.size()> job_claims_;
    std::array<bool, queue_names.size()> keeps_finished_{};
    claims<message> message_claims_;
};

template <class Handle, class Source>
std::vector<Handle> player::take_some(const Source& source, claims<Handle>& open_claims)
{
    std::vector<Handle> taken;
    for (int left = 1 + pick(3); left != 0; --left) {
        if (pick(2) == 0 && !open_claims.handles.empty()) {
            taken.push_back(take_recent(open_claims.handles));
            said_ << ' ' << taken.back().payload();
        } else if (!open_claims.fences.empty()) {
            const auto fence = take_recent(open_claims.fences);
            std::optional<Handle> attached = run(source.attach(fence));
            said_ << " attached " << (attached ? attached->payload() : "nothing");
            if (attached) {
                taken.push_back(std::move(*attached));
            }
            if (attached && pick(3) == 0) { // a second handle, which is about to become stale
                keep(run(source.attach(fence)).value(), open_claims);
            }
        }
    }
    return taken;
}

template <class Handle, class Source, class Options>
asio::awaitable<void> claim_forever(Source source, Options options,
                                    std::shared_ptr<std::vector<Handle>> claimed)
{
    while (true) {
        Handle handle = co_await source.claim(options);
        claimed->push_back(std::move(handle));
    }
}

template <class Handle, class Source, class Options>
void player::wait_during(const Source& source, const Options& options, claims<Handle>& open_claims,
                         std::span<const verb> events, const std::function<std::string()>& state)
{
    const auto claimed = std::make_shared<std::vector<Handle>>();
    support::operation worker(subject_->context, claim_forever<Handle>(source, options, claimed));
    for (int left = 1 + pick(6);; --left) {
        say_once_settled([&] {
            if constexpr (std::same_as<Handle, job>) {
                std::ranges::sort(*claimed, {}, &job::id); // it races with `sweep_for_server`
            }
            std::string text = "\n  it gets";
            for (const Handle& handle : *claimed) {
                text.append(" ").append(handle.payload());
            }
            return text + state();
        });
        for (Handle& handle : std::exchange(*claimed, {})) {
            keep(std::move(handle), open_claims);
        }
        if (left == 0) {
            break;
        }
        said_ << "\n  then ";
        (this->*events[random_() % events.size()])();
    }
    worker.cancel();
    support::run_until(subject_->context, [&] { return worker.is_done(); });
    said_ << "\n  it ends: " << worker.error().message() << ", with " << claimed->size() << " more";
}

} // namespace skein::model
