#include "sqlite/store/queue/unique_keys.hpp"

#include "core/saturating.hpp"
#include "sqlite/sql/queue/unique_keys.hpp"
#include "sqlite/store/schema/upgrade.hpp"

namespace skein::sqlite::store {

namespace unique_keys_sql = sql::queue::unique_keys;

std::optional<std::int64_t> find_key_holder(session& db, std::string_view queue,
                                            std::string_view key, std::int64_t now)
{
    const std::optional<std::int64_t> latest =
        unique_keys_sql::find_holder(db, {.queue = queue, .key = key, .now = now});
    if (latest) {
        return latest;
    }
    return unique_keys_sql::find_earlier_holder(db, {.queue = queue, .key = key, .now = now});
}

void acquire_unique_key(session& db, std::string_view queue, std::int64_t id,
                        const core::unique_key& unique, std::int64_t now)
{
    install_triggers(db, optional_triggers::side_rows);
    std::optional<std::int64_t> ends_at;
    if (unique.period) {
        ends_at = core::saturating_add(now, *unique.period);
        prune_unique_keys(db, 2,
                          now); // two for each one added, so that ended periods do not pile up
    }
    const unique_keys_sql::add_parameters holder{.queue = queue,
                                                 .key = unique.key,
                                                 .id = id,
                                                 .while_running = unique.while_running,
                                                 .now = now,
                                                 .ends_at = ends_at};
    if (unique_keys_sql::add(db, holder) == 0) {
        unique_keys_sql::remember_earlier_holder(db, {.queue = queue, .key = unique.key});
        unique_keys_sql::take_over(db, holder);
    }
}

std::optional<std::int64_t> find_exclusive_holder(session& db, std::string_view queue,
                                                  std::int64_t letter, std::int64_t now)
{
    const auto key = unique_keys_sql::find_key_in_queue(db, {.id = letter, .queue = queue});
    const auto holder = key ? find_key_holder(db, queue, *key, now) : std::nullopt;
    return holder && unique_keys_sql::is_held_while_running(db, {.id = *holder}) ? holder
                                                                                 : std::nullopt;
}

void restore_unique_key(session& db, std::string_view queue, std::int64_t id, std::int64_t now)
{
    const auto dead = unique_keys_sql::find_dead_job_key(db, {.id = id});
    if (!dead) {
        return;
    }
    const std::optional<std::int64_t> holder = find_key_holder(db, queue, dead->key, now);
    if (!holder) {
        acquire_unique_key(db, queue, id, {.key = dead->key, .while_running = dead->while_running},
                           now);
    } else if (*holder != id) {
        unique_keys_sql::give_up(db, {.id = id});
    }
}

void move_unique_key(session& db, std::string_view queue, std::int64_t id,
                     const core::unique_key& unique, std::int64_t now)
{
    unique_keys_sql::remember_earlier_holder(db, {.queue = queue, .key = unique.key});
    unique_keys_sql::remove(db, {.queue = queue, .key = unique.key});
    if (unique_keys_sql::set_queue(db, {.id = id, .queue = queue}) ==
        0) { // a newer job had taken it
        acquire_unique_key(db, queue, id, unique, now);
    }
}

void record_first_request(session& db, std::int64_t holder, core::exact_time now)
{
    unique_keys_sql::set_first_request(db, {.id = holder, .requested_at = now.microseconds()});
}

std::optional<core::exact_time> first_request_of(session& db, std::int64_t holder)
{
    const std::optional<std::int64_t> time =
        unique_keys_sql::find_first_request(db, {.id = holder});
    return time.transform(core::exact_time::from_microseconds);
}

std::int64_t prune_unique_keys(session& db, std::int64_t limit, std::int64_t now)
{
    const std::int64_t removed = unique_keys_sql::delete_ended(db, {.now = now, .limit = limit});
    unique_keys_sql::clear_ended_periods(db, {.now = now, .limit = limit});
    return removed;
}

} // namespace skein::sqlite::store
