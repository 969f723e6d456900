#include "sqlite/store/wrong_clock.hpp"

#include "sqlite/sql/wrong_clock.hpp"
#include "sqlite/store/slices.hpp"

namespace skein::sqlite::store {

namespace {

constexpr std::int64_t max_restarts_per_slice = 1000;

} // namespace

bool has_future_job_leases(session& db, std::string_view queue, std::int64_t now)
{
    return sql::wrong_clock::has_future_lease(db, {.queue = queue, .now = now});
}

void restart_future_job_leases(session& db, std::string_view queue, std::int64_t now)
{
    run_slice(db.connection(), max_restarts_per_slice, [&](std::int64_t limit) {
        return sql::wrong_clock::restart_future_leases(
            db, {.queue = queue, .now = now, .limit = limit});
    });
}

bool has_future_blocks(session& db, double now)
{
    return !sql::wrong_clock::list_future_blocks(db, {.now = now, .limit = 1}).empty();
}

void restart_future_blocks(session& db, double now)
{
    const auto blocks =
        sql::wrong_clock::list_future_blocks(db, {.now = now, .limit = max_restarts_per_slice});
    for (const auto& block : blocks) {
        const double end = now + block.length;
        sql::wrong_clock::restart_group_block(db,
                                              {.rowid = block.rowid, .now = now, .new_end = end});
        sql::wrong_clock::restart_message_block(db, {.group_rowid = block.rowid, .new_end = end});
    }
}

} // namespace skein::sqlite::store
