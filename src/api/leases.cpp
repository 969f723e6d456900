#include "api/leases.hpp"

#include "api/arguments/jobs.hpp"
#include "api/arguments/messages.hpp"
#include "backend/heartbeat.hpp"
#include "backend/local_state.hpp"
#include "backend/step_log.hpp"

#include <skein/retry.hpp>

#include <chrono>
#include <cstdint>
#include <optional>

namespace skein::api {

namespace {

/// What becomes of a job or message whose handle is dropped.
struct drop_verdict {
    std::string error = {}; ///< empty unless the drop fails the attempt
    duration delay{0};      ///< otherwise, how long the item pauses
    std::string warning = {};
};

/// Judges a handle that nobody has touched. A claim may lose a race once, and an exception drops
/// the rest of a `claim_many`. But a loop that always fails so early must not spin. Returns nothing
/// if the attempt fails.
template <class Lease>
std::optional<drop_verdict> judge_untouched(const Lease& lease, bool is_unwinding)
{
    if (lease.handout == backend::handout::none) {
        return drop_verdict();
    }
    const std::int64_t drops =
        backend::local_state::of(lease.engine()).failures.add("untouched " + lease.name());
    if (lease.handout == backend::handout::single) {
        return is_unwinding || drops > 1 ? std::nullopt : std::optional(drop_verdict());
    }
    constexpr backoff pauses{.initial = std::chrono::milliseconds{100},
                             .max = std::chrono::minutes{1}};
    constexpr std::int64_t free_drops = 10;
    if (drops <= free_drops) {
        return drop_verdict();
    }
    return drop_verdict{.delay = pauses.delay(drops - free_drops, 1),
                        .warning =
                            lease.name() + " keeps being dropped before its payload is read"};
}

/// `error` is empty unless a step knows why the work has failed.
template <class Lease>
drop_verdict judge_drop(const Lease& lease, std::string error = {})
{
    const bool is_unwinding = std::uncaught_exceptions() != 0;
    if (lease.engine().is_close_requested() || runtime::context_lifetime::is_any_ending_here()) {
        return {};
    }
    if (!lease.is_attempt_started) {
        if (std::optional<drop_verdict> verdict = judge_untouched(lease, is_unwinding)) {
            return *std::move(verdict);
        }
    }
    if (error.empty()) {
        error = is_unwinding ? "an exception has dropped it before it was settled"
                             : "it was dropped before it was settled";
    }
    return {.error = std::move(error)};
}

/// Whether the claims of loops must wait for a decision about this lease.
bool is_suspect_of_loop(const backend::job_lease& lease) noexcept
{
    return lease.handout != backend::handout::none && lease.is_crash_suspect();
}

bool is_suspect_of_loop(const backend::message_lease& /*lease*/) noexcept
{
    return false;
}

/// Returns the error with which the job's latest step has failed; empty if there is none.
std::string error_of_step(const backend::job_lease& lease)
{
    if (const backend::job_action* const ending = lease.ending()) {
        return ending->error;
    }
    return lease.steps && lease.steps->last_failure ? lease.steps->last_failure->text : "";
}

void give_back(const std::shared_ptr<backend::job_lease>& lease)
{
    namespace actions = arguments::job_actions;
    if (lease->unwritten_decision) {
        backend::job_updates updates{{lease, *lease->unwritten_decision}};
        std::make_shared<job_decision>(lease->queue, std::move(updates))->start();
        return;
    }
    const backend::job_action* const ending = lease->ending();
    const bool is_decided = ending != nullptr && ending->what != backend::job_action::kind::retry;
    const drop_verdict verdict =
        is_decided ? drop_verdict() : judge_drop(*lease, error_of_step(*lease));
    backend::job_action action = actions::release();
    if (!verdict.error.empty()) {
        const bool has_failed_for_good = lease->steps && lease->steps->last_failure;
        action = has_failed_for_good
                     ? actions::fail(verdict.error)
                     : actions::retry(backoff().delay(lease->attempt, 1), verdict.error);
    } else if (verdict.delay > duration::zero()) {
        action = actions::snooze(verdict.delay);
    }
    backend::job_updates updates{{lease, lease->allowed_action(std::move(action))}};
    std::make_shared<job_decision>(lease->queue, std::move(updates), verdict.warning)->start();
}

void give_back(const std::shared_ptr<backend::message_lease>& lease)
{
    namespace actions = arguments::message_actions;
    if (lease->unwritten_decision) {
        backend::message_updates updates{{lease, *lease->unwritten_decision}};
        std::make_shared<message_decision>(lease->transport, std::move(updates))->start();
        return;
    }
    const drop_verdict verdict = judge_drop(*lease);
    backend::message_updates updates{
        {lease, verdict.error.empty()
                    ? actions::snooze(verdict.delay)
                    : actions::nack(backoff().delay(lease->attempt, 1), verdict.error)}};
    std::make_shared<message_decision>(lease->transport, std::move(updates), verdict.warning)
        ->start();
}

template <class Lease>
void drop_lease(const std::shared_ptr<Lease>& lease) noexcept
{
    try {
        if (lease->is_unfinished() && !lease->engine().is_forked_child()) {
            lease->is_refusal_expected = true;
            give_back(lease);
        }
    } catch (...) { // NOLINT(bugprone-empty-catch): the lease lapses
    }
    lease->slot.end();
    lease->hold.release();
}

template <class Lease>
void warn_soon_of_refusal(const Lease& lease) noexcept
{
    try {
        if (auto warning = lease.warning_of_refusal(lease.engine(), lease.name())) {
            lease.engine().log_soon(log_level::warning, *std::move(warning));
        }
    } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the caller sees the refusal
    }
}

template <class Lease>
void require_held(const Lease& lease, bool is_held)
{
    if (is_held) {
        return;
    }
    warn_soon_of_refusal(lease);
    throw runtime::lost_right(lease.name() + " no longer belongs to this claim");
}

template <class Lease>
void take_over_lease(const std::shared_ptr<Lease>& lease) noexcept
{
    if (lease != nullptr && lease->handler.has_worker) {
        lease->handler.has_worker = false;
        runtime::or_terminate([&] { backend::renew_while_held(lease); });
    }
}

} // namespace

void require_lease(const backend::job_lease& lease, bool is_held)
{
    require_held(lease, is_held);
}

void require_lease(const backend::message_lease& lease, bool is_held)
{
    require_held(lease, is_held);
}

void take_over(const std::shared_ptr<backend::job_lease>& lease) noexcept
{
    take_over_lease(lease);
}

void take_over(const std::shared_ptr<backend::message_lease>& lease) noexcept
{
    take_over_lease(lease);
}

void drop(const std::shared_ptr<backend::job_lease>& lease) noexcept
{
    drop_lease(lease);
}

void drop(const std::shared_ptr<backend::message_lease>& lease) noexcept
{
    drop_lease(lease);
}

template <class Source, class Update, auto if_stale>
lease_decision<Source, Update, if_stale>::lease_decision(std::shared_ptr<const Source> source,
                                                         runtime::small_vector<Update>&& updates,
                                                         std::string warning)
    : decision(*source->engine()), result(updates.size(), if_stale), source_(std::move(source)),
      updates_(std::move(updates)), warning_(std::move(warning))
{
    for (Update& update : updates_) {
        has_worker_ = has_worker_ || update.lease->handler.has_worker;
        has_suspect_ = has_suspect_ || is_suspect_of_loop(*update.lease);
        update.action.is_holders_decision = true;
        update.lease->slot.end();
        if (!update.lease->begin_decision(update.action.final_stage())) {
            update.lease.reset();
        }
    }
    if (has_suspect_) {
        backend::local_state::of(*source_->engine()).decided_suspects.begin();
    }
}

template <class Source, class Update, auto if_stale>
std::shared_ptr<runtime::operation> lease_decision<Source, Update, if_stale>::make_attempt()
{
    runtime::small_vector<Update> copies;
    for (const Update& update : updates_) {
        if (update.lease) {
            copies.push_back(update);
        }
    }
    auto attempt = source_->finish(std::move(copies));
    attempt_result_ = attempt.result;
    return std::move(attempt.op);
}

template <class Source, class Update, auto if_stale>
std::shared_ptr<runtime::operation> lease_decision<Source, Update, if_stale>::make_prerequisite()
{
    for (const Update& update : updates_) {
        if (update.lease && update.lease->is_writing_step()) {
            return backend::lease::wait_while(update.lease, &backend::lease::is_writing_step);
        }
    }
    return nullptr;
}

/// A worker has its own rules for an outcome that the database refuses. Once it has given up, the
/// lease must lapse, instead of ending later as that of a dropped handle.
template <class Source, class Update, auto if_stale>
bool lease_decision<Source, Update, if_stale>::outlasts(const std::exception_ptr& failure) const
{
    return has_worker_ ? runtime::is_obstacle(failure) : runtime::is_transient(failure);
}

template <class Source, class Update, auto if_stale>
void lease_decision<Source, Update, if_stale>::on_end(bool is_committed) noexcept
{
    std::size_t next_result = 0;
    for (std::size_t index = 0; is_committed && index != updates_.size(); ++index) {
        if (updates_[index].lease) {
            result[index] = (*attempt_result_)[next_result++];
        }
    }
    if (!warning_.empty() && result.front() != if_stale) { // only after a commit, on the strand
        source_->engine()->log(log_level::warning, runtime::in_one_line(std::move(warning_)));
    }
    if (is_committed) {
        warn_of_late_decisions();
    }
    for (Update& update : updates_) {
        if (update.lease && !is_committed) {
            update.lease->unwritten_decision = std::move(update.action);
        }
    }
    forget_leases();
}

template <class Source, class Update, auto if_stale>
void lease_decision<Source, Update, if_stale>::warn_of_late_decisions() const noexcept
try {
    const runtime::engine& database = *source_->engine();
    for (std::size_t index = 0; index != updates_.size(); ++index) {
        const auto& lease = updates_[index].lease;
        if (result[index] != if_stale || !lease) {
            continue;
        }
        if (const auto warning = lease->warning_of_refusal(database, lease->name())) {
            database.log(log_level::warning, *warning);
        }
    }
} catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the caller sees the refusal
}

template <class Source, class Update, auto if_stale>
std::string lease_decision<Source, Update, if_stale>::subject() const
{
    const bool is_single = updates_.size() == 1 && updates_.front().lease;
    return "the outcome of " + (is_single ? updates_.front().lease->name()
                                          : std::to_string(updates_.size()) + " claims");
}

template <class Source, class Update, auto if_stale>
void lease_decision<Source, Update, if_stale>::forget_leases() noexcept
{
    for (Update& update : updates_) {
        if (const auto lease = std::move(update.lease)) {
            lease->end_decision(*source_->engine());
        }
    }
    if (std::exchange(has_suspect_, false)) {
        backend::local_state::of(*source_->engine()).decided_suspects.end(*source_->engine());
    }
}

template class lease_decision<backend::queue, backend::job_update, retry_outcome::stale>;
template class lease_decision<backend::transport, backend::message_update, false>;

} // namespace skein::api
