#include "sqlite/store/transport/repair.hpp"

#include "sqlite/sql/transport/repair.hpp"

namespace skein::sqlite::store {

namespace {

namespace repair_sql = sql::transport::repair;

/// The queries that repair one table.
struct table_repair {
    decltype(repair_sql::last_message)& find_last;
    decltype(repair_sql::end_of_message_slice)& find_end;
    decltype(repair_sql::insert_orphans)& repair;
};

constexpr table_repair orphan_repair{.find_last = repair_sql::last_message,
                                     .find_end = repair_sql::end_of_message_slice,
                                     .repair = repair_sql::insert_orphans};

constexpr table_repair ghost_repair{.find_last = repair_sql::last_group,
                                    .find_end = repair_sql::end_of_group_slice,
                                    .repair = repair_sql::delete_ghosts};

/// Repairs the next `limit` rows of a table. Returns how many rows it changed.
int repair_slice(session& db, const table_repair& table, repaired_rows& rows, std::int64_t limit)
{
    if (!rows.last) {
        rows.last = table.find_last(db);
    }
    const auto end =
        rows.last ? table.find_end(db, {.after = rows.after, .last = *rows.last, .limit = limit})
                  : std::nullopt;
    rows.is_done = !end || *end == *rows.last;
    if (!end) {
        return 0;
    }
    const int repaired = table.repair(db, {.after = rows.after, .last = *end});
    rows.after = *end;
    return repaired;
}

} // namespace

repair_progress repair_next_slice(session& db, repair_progress progress, std::int64_t limit)
{
    if (!progress.messages.is_done) {
        progress.repaired.orphans += repair_slice(db, orphan_repair, progress.messages, limit);
    } else {
        progress.repaired.ghosts += repair_slice(db, ghost_repair, progress.groups, limit);
    }
    return progress;
}

repaired_groups repair_transport(session& db)
{
    repair_progress progress;
    while (!progress.is_done()) {
        progress = repair_next_slice(db, progress, std::numeric_limits<std::int64_t>::max());
    }
    return progress.repaired;
}

} // namespace skein::sqlite::store
