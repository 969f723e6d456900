#include "sqlite/store/queue/death_notices.hpp"

#include "core/death_notice.hpp"
#include "core/json.hpp"
#include "sqlite/sql/queue/death_notices.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/schema/upgrade.hpp"

namespace skein::sqlite::store {

namespace notices_sql = sql::queue::death_notices;

std::optional<std::string> find_notice_queue(session& db, std::string_view queue)
{
    return notices_sql::find_notice_queue(db, {.queue = queue});
}

bool set_notice_queue(session& db, std::string_view queue, std::optional<std::string_view> on_death)
{
    if (on_death == find_notice_queue(db, queue)) {
        return false;
    }
    install_triggers(db, optional_triggers::death_notices);
    notices_sql::set_notice_queue(db, {.queue = queue, .on_death = on_death});
    sql::queue::settings::remove_if_plain(db, {.queue = queue});
    return true;
}

int write_dead_letters(session& db, absl::FunctionRef<int()> insert)
{
    sqlite3* const handle = db.connection().handle();
    const sqlite3_int64 earlier_changes = sqlite3_total_changes64(handle);
    const int count = insert();
    if (sqlite3_total_changes64(handle) - earlier_changes == count) {
        return count; // no trigger has written anything
    }
    for (const auto& [id, notice] : notices_sql::list_newest(db, {.count = count})) {
        const auto letter =
            core::is_json(notice) ? std::nullopt : notices_sql::find_letter(db, {.notice = notice});
        if (letter) {
            const std::string corrected =
                core::write_death_notice(letter->id, letter->queue, letter->error, letter->payload);
            notices_sql::set_payload(db, {.id = id, .payload = corrected});
        }
    }
    return count;
}

} // namespace skein::sqlite::store
