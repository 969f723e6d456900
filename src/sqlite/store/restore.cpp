#include "sqlite/store/restore.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/restore.hpp"
#include "sqlite/sql/sequence.hpp"

#include <cstdint>
#include <string>

namespace skein::sqlite::store {

namespace {

/// How far a sequence moves if the clock is behind it, as one that was never set may be.
constexpr std::int64_t jump_without_clock = 1'000'000'000'000;

void skip_numbers(session& db, const std::string& table, std::int64_t now)
{
    const std::int64_t issued = sql::sequence::last_number(db, {.table = table}).value_or(0);
    const std::int64_t last = now > issued ? now : core::saturating_add(issued, jump_without_clock);
    if (table == "_honker_live" && last > issued &&
        db.connection().has_table("_skein_skipped_ids")) {
        sql::restore::record_skipped_ids(db, {.first = issued + 1, .last = last});
    }
    if (sql::restore::move_sequence(db, {.table = table, .last = last}) == 0) {
        sql::restore::add_sequence(db, {.table = table, .last = last});
    }
}

} // namespace

void mark_as_backup(sqlite::connection copy)
{
    if (copy.has_table("_skein_meta")) {
        copy.execute(sql::restore::mark_as_backup);
    }
}

bool skip_numbers_of_original(session& db)
{
    const sqlite::connection file = db.connection();
    if (!file.has_table("_skein_meta") || !file.has_table("sqlite_sequence") ||
        !sql::restore::is_marked(db)) {
        return false;
    }
    const std::int64_t now = sql::restore::microseconds_now(db).value_or(0);
    for (const std::string& table : sql::restore::list_numbered_tables(db)) {
        skip_numbers(db, table, now);
    }
    sql::restore::remove_mark(db);
    return true;
}

} // namespace skein::sqlite::store
