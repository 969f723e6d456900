#include "sqlite/engine/lease_renewer.hpp"

#include "core/message.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/sql/lapsed_leases.hpp"

#include <cmath>
#include <cstdint>

namespace skein::sqlite::engine {

namespace {

/// In epoch seconds.
struct renewal_times {
    double since = 0;
    double now = 0;
    double new_end = 0;
};

std::int64_t rounded_up(double time) noexcept
{
    return runtime::whole_seconds(duration(time));
}

void renew_job_leases(session& db, const renewal_times& times)
{
    sql::lapsed_leases::renew_jobs(db, {.first_end = rounded_up(std::floor(times.since)),
                                        .now = rounded_up(std::floor(times.now)),
                                        .new_end = rounded_up(times.new_end)});
}

void renew_named_locks(session& db, const renewal_times& times)
{
    sql::lapsed_leases::renew_locks(
        db, {.since = rounded_up(std::floor(times.since)), .new_end = rounded_up(times.new_end)});
    sql::lapsed_leases::date_renewed_locks(
        db, {.now = rounded_up(std::floor(times.now)), .new_end = rounded_up(times.new_end)});
}

void renew_message_leases(session& db, const renewal_times& times)
{
    sql::lapsed_leases::renew_messages(
        db, {.first_end = times.since, .new_end = times.new_end, .parked = core::parked_marker});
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
                              .new_end = now + duration(runtime::lease_grace::length).count()};
    if (&target == &store::main_schema()) {
        renew_job_leases(file.to_write(target), times);
        if (renewal.follows_step) {
            renew_named_locks(file.to_write(target), times);
        }
    } else {
        renew_message_leases(file.to_write(target), times);
    }
    batch.after_commit(
        [&target, &grace, renewal] { grace.note_renewed(target.record.name, renewal); });
}

} // namespace skein::sqlite::engine
