#include "sqlite/store/wrong_clock.hpp"

#include "core/message.hpp"
#include "core/true_time.hpp"
#include "sqlite/sql/wrong_clock.hpp"
#include "sqlite/store/slices.hpp"

namespace skein::sqlite::store {

namespace {

constexpr std::int64_t max_restarts_per_slice = 1000;

/// A lease needs no true start, because its holder renews it.
void correct_block(session& db, const sql::wrong_clock::block_row& block, double now)
{
    const auto [start, true_start] =
        block.is_parked ? core::corrected_start<double>({block.blocked_at, block.true_start}, now,
                                                        double{core::earliest_true_time})
                        : core::delay_start<double>{now, std::nullopt};
    const double end = start + block.length;
    sql::wrong_clock::restart_group_block(
        db, {.rowid = block.rowid, .start = start, .new_end = end, .true_start = true_start});
    sql::wrong_clock::restart_message_block(db, {.group_rowid = block.rowid, .new_end = end});
}

} // namespace

bool has_future_job_leases(session& db, std::string_view queue, std::int64_t now)
{
    return sql::wrong_clock::has_future_lease(db, {.queue = queue, .now = now});
}

void restart_future_job_leases(session& db, std::string_view queue, std::int64_t now)
{
    run_slice(db, max_restarts_per_slice, [&](std::int64_t limit) {
        return sql::wrong_clock::restart_future_leases(
            db, {.queue = queue, .now = now, .limit = limit});
    });
}

bool has_misdated_blocks(session& db, double now)
{
    // The caller has rounded the time down.
    const auto finds = [&](const auto& list, double time) {
        return !list(db, {.now = time, .parked = core::parked_marker, .limit = 1}).empty();
    };
    return finds(sql::wrong_clock::list_future_blocks, now + 1) ||
           finds(sql::wrong_clock::list_outdated_parks, now);
}

void correct_misdated_blocks(session& db, double now)
{
    const auto blocks = sql::wrong_clock::list_future_blocks(
        db, {.now = now, .parked = core::parked_marker, .limit = max_restarts_per_slice});
    for (const auto& block : blocks) {
        correct_block(db, block, now);
    }
    // All parks are corrected at once, because the next claim would treat the remaining ones as
    // over.
    const auto parks = sql::wrong_clock::list_outdated_parks(
        db, {.now = now, .parked = core::parked_marker, .limit = -1});
    for (const auto& park : parks) {
        if (park.is_parked && park.length > 0) {
            correct_block(db, park, now);
        } else {
            sql::wrong_clock::forget_true_start(db, {.rowid = park.rowid});
        }
    }
}

} // namespace skein::sqlite::store
