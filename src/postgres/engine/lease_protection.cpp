#include "postgres/engine/lease_protection.hpp"

#include "postgres/engine/engine.hpp"
#include "runtime/errors.hpp"

#include <algorithm>
#include <chrono>

namespace skein::postgres {

namespace {

// A call that is answered within this real time does not count as an outage, however far a test has
// moved its clock.
constexpr std::chrono::milliseconds min_real_silence{50};

} // namespace

bool lease_protection::is_due()
{
    return engine_.has_overdue_leases() || !due_renewals().empty();
}

void lease_protection::put_first(batch& groups)
{
    put_heartbeats_first(groups);
    put_renewals_first(groups);
}

/// Heartbeats extend the leases that this process holds.
void lease_protection::put_heartbeats_first(batch& groups)
{
    const std::vector<std::shared_ptr<runtime::operation>> heartbeats =
        engine_.overdue_heartbeats();
    if (heartbeats.empty()) {
        return;
    }
    command_queue pending;
    for (const std::shared_ptr<runtime::operation>& heartbeat : heartbeats) {
        const auto extension = std::static_pointer_cast<command>(heartbeat);
        extension->gives_up_at = engine_.connections().new_deadline();
        pending.add(extension);
    }
    engine_.outcomes().drop_cancelled(groups); // such as the heartbeats that these replace
    while (!pending.is_empty()) {
        const batch first = pending.take_batch(1);
        groups.insert(groups.begin(), first.begin(), first.end());
    }
}

/// Renewals concern only the modules that are in use, and so create no tables.
std::vector<std::shared_ptr<renewal_command>> lease_protection::due_renewals()
{
    std::vector<std::shared_ptr<renewal_command>> due;
    if (!engine_.grace().look() || engine_.is_read_only() || engine_.has_finished()) {
        return due;
    }
    for (const shared_module& used : engine_.schema().current_modules()) {
        if (used->encode_renewal == nullptr) {
            continue;
        }
        if (const std::optional<runtime::lease_renewal> renewal =
                engine_.grace().renewal_for(used->name)) {
            due.push_back(std::make_shared<renewal_command>(used, engine_.grace(), *renewal,
                                                            engine_.clock_argument()));
        }
    }
    return due;
}

/// Renewals extend the lapsed leases of all processes. A batch that only reads needs none.
void lease_protection::put_renewals_first(batch& groups)
{
    const std::vector<std::shared_ptr<renewal_command>> due = due_renewals();
    if (std::ranges::all_of(groups, &call_group::only_reads)) {
        return;
    }
    for (const std::shared_ptr<renewal_command>& next : due) {
        engine_.when_done(
            *next, [this, renewal = next->renewal()](const std::exception_ptr& failure) {
                if (failure && !engine_.is_closing() && engine_.grace().note_failure(renewal)) {
                    engine_.log(log_level::info,
                                "lapsed leases were not renewed: " + runtime::text_of(failure));
                }
            });
        groups.insert(groups.begin(), call_group{{next}, {}});
    }
}

/// Polls skip locked rows, as heartbeats do, so a blocked poll shows that a whole table is locked.
void lease_protection::note_answers(const batch& groups, const call_plan& plan,
                                    const std::vector<outcome>& outcomes,
                                    runtime::steady_time started_at,
                                    real_time really_started_at) noexcept
{
    bool has_polled = false;
    for (std::size_t index = 0; index != groups.size(); ++index) {
        const std::exception_ptr& failure = plan.outcome_of(index, outcomes).failure;
        const bool is_poll = !groups[index].waiters.empty();
        if (failure && is_poll && is_lock_timeout(failure)) {
            engine_.grace().note_obstacle(started_at);
            return;
        }
        has_polled = has_polled || is_poll;
    }
    if (has_polled || engine_.retries().count_blocked() == 0) {
        const runtime::steady_time now = engine_.steady_now();
        const bool was_silent =
            std::chrono::steady_clock::now() - really_started_at >= min_real_silence;
        engine_.grace().note_access(was_silent ? started_at : now, now);
    }
}

} // namespace skein::postgres
