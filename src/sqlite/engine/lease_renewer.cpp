#include "sqlite/engine/lease_renewer.hpp"

#include "core/message.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/sql/lapsed_leases.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string_view>

namespace skein::sqlite::engine {

namespace {

namespace grace_sql = sql::lapsed_leases;

/// In epoch seconds.
struct renewal_times {
    double since = 0;
    double now = 0;
    double new_end = 0;
    double step = 0;
};

/// The leases of jobs and locks end at whole seconds.
renewal_times in_whole_seconds(const renewal_times& times) noexcept
{
    return {std::floor(times.since), std::floor(times.now), std::ceil(times.new_end),
            std::round(times.step)};
}

std::int64_t second_of(double time) noexcept
{
    return runtime::whole_seconds(duration(time));
}

/// Records a grace period and returns its end, unless the lease has had one; see
/// `runtime::lease_renewal`.
std::optional<double> grant_grace(session& db, std::string_view kind,
                                  const grace_sql::lease_row& row, const renewal_times& times)
{
    const bool has_lapsed = row.ends_at < times.now;
    const std::optional<bool> had_lapsed =
        grace_sql::find_grace(db, {.kind = kind, .lease = row.lease});
    double end = times.new_end;
    if (had_lapsed.has_value() && !has_lapsed) {
        return std::nullopt;
    }
    if (had_lapsed.value_or(false)) {
        // A later end means that the grace period began after the clock jumped. One second is added
        // to allow for rounding.
        const double moved_end = row.ends_at + times.step;
        if (moved_end < times.now || moved_end > times.new_end + 1) {
            return std::nullopt;
        }
        end = std::min(end, moved_end);
    }
    grace_sql::record_grace(
        db, {.kind = kind, .lease = row.lease, .ends_at = end, .had_lapsed = has_lapsed});
    return end;
}

void renew_job_leases(session& db, const renewal_times& times)
{
    grace_sql::prune_job_graces(db);
    const auto jobs =
        grace_sql::list_jobs(db, {.first_end = times.since, .new_end = times.new_end});
    for (const auto& job : jobs) {
        if (const auto end = grant_grace(db, "job", job, times)) {
            grace_sql::renew_job(db, {.id = job.lease, .new_end = second_of(*end)});
        }
    }
}

void renew_named_locks(session& db, const renewal_times& times)
{
    grace_sql::prune_lock_graces(db);
    const auto locks = grace_sql::list_locks(db, {.since = times.since, .new_end = times.new_end});
    for (const auto& lock : locks) {
        if (const auto end = grant_grace(db, "lock", lock, times)) {
            grace_sql::renew_lock(db, {.rowid = lock.lease, .new_end = second_of(*end)});
        }
    }
}

void renew_message_leases(session& db, std::string_view prefix, const renewal_times& times)
{
    grace_sql::prune_message_graces(db);
    const auto messages = grace_sql::list_messages(
        db, {.first_end = times.since, .new_end = times.new_end, .parked = core::parked_marker});
    for (const auto& message : messages) {
        if (const auto end = grant_grace(db, prefix, message, times)) {
            grace_sql::renew_message(db, {.seq = message.lease, .new_end = *end});
        }
    }
}

} // namespace

void lease_renewer::add_transport(const store::schema& transport)
{
    const std::lock_guard lock(mutex_);
    transports_.try_emplace(transport.record.name, transport);
}

std::vector<const store::schema*> lease_renewer::schemas() const
{
    std::vector<const store::schema*> all{&store::main_schema()};
    const std::lock_guard lock(mutex_);
    for (const auto& [name, transport] : transports_) {
        all.push_back(&transport);
    }
    return all;
}

void lease_renewer::renew(const store::schema& target, const runtime::lease_renewal& renewal,
                          runtime::lease_grace& grace, batch& batch)
{
    store::file_tables& file = batch.engine().tables();
    if (!file.is_current(target)) {
        return;
    }
    const double now = runtime::to_epoch(batch.now());
    const renewal_times times{.since = now - renewal.look_back.count(),
                              .now = now,
                              .new_end = now + duration(runtime::lease_grace::length).count(),
                              .step = renewal.step.count()};
    if (&target == &store::main_schema()) {
        renew_job_leases(file.to_write(target), in_whole_seconds(times));
        if (renewal.includes_locks) {
            renew_named_locks(file.to_write(target), in_whole_seconds(times));
        }
    } else {
        renew_message_leases(file.to_write(target), target.table_prefix, times);
    }
    batch.after_commit(
        [&target, &grace, renewal] { grace.note_renewed(target.record.name, renewal); });
}

} // namespace skein::sqlite::engine
