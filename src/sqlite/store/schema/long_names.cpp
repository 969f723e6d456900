#include "sqlite/store/schema/long_names.hpp"

#include "core/names.hpp"
#include "core/sha256.hpp"
#include "core/utf8.hpp"
#include "sqlite/sql/long_names.hpp"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace skein::sqlite::store {

namespace {

struct name_column {
    std::string_view table;
    std::string_view column;

    [[nodiscard]] std::string fill_in(std::string_view statement) const
    {
        return substitute(substitute(statement, "<table>", table), "<column>", column);
    }
};

/// As they were in 0.3. The names of locks and rate limits stay, since their rows lapse.
constexpr auto name_columns = std::to_array<name_column>({
    {"_honker_live", "queue"},
    {"_honker_dead", "queue"},
    {"_skein_finished_jobs", "queue"},
    {"_skein_paused_queues", "queue"},
    {"_skein_paused_jobs", "queue"},
    {"_skein_unique_jobs", "queue"},
    {"_skein_unique_jobs", "key"},
    {"_skein_earlier_unique_jobs", "queue"},
    {"_skein_earlier_unique_jobs", "key"},
    {"_skein_unique_letters", "key"},
    {"_skein_job_limits", "queue"},
    {"_skein_job_limits", "key"},
    {"_skein_limited_jobs", "queue"},
    {"_skein_limited_jobs", "key"},
    {"_skein_limited_letters", "key"},
    {"_skein_work_totals", "name"},
    {"_honker_scheduler_tasks", "name"},
    {"_honker_scheduler_tasks", "queue"},
    {"_skein_schedules", "name"},
    {"_skein_schedules", "queue"},
    {"_skein_scheduled_jobs", "name"},
    {"_skein_scheduled_jobs", "unique_key"},
    {"_skein_scheduled_jobs", "limit_key"},
    {"_honker_stream", "topic"},
    {"_honker_stream_consumers", "name"},
    {"_honker_stream_consumers", "topic"},
    {"_skein_removed_events", "name"},
    {"_honker_notifications", "channel"},
    {"_skein_removed_notifications", "name"},
});

/// Keeps 200 characters, as on PostgreSQL, or fewer if their escapes would not fit.
std::string shortened(std::string_view name)
{
    constexpr std::size_t max_characters = 200;
    const std::string ending = "...sha256:" + core::sha256(name);
    std::size_t kept = 0;
    for (std::size_t count = 0; count != max_characters && kept != name.size(); ++count) {
        const std::size_t next =
            kept + std::max<std::size_t>(core::character_length(name.substr(kept)), 1);
        if (core::counted_length(name.substr(0, next)) + ending.size() > core::max_name_bytes) {
            break;
        }
        kept = next;
    }
    return std::string(name.substr(0, kept)) + ending;
}

/// Returns an expression for any bytes. A file in UTF-16 can have only valid text.
std::string expression_for(std::string_view text, bool is_utf_8)
{
    if (is_utf_8) {
        return "CAST(x'" + absl::BytesToHexString(std::string(text)) + "' AS TEXT)";
    }
    const std::string quoted = '\'' + substitute(text, "'", "''") + '\'';
    return substitute(quoted, std::string_view("\0", 1), "' || char(0) || '");
}

std::set<std::string> find_long_names(const catalog& file)
{
    std::set<std::string> names;
    for (const name_column& place : name_columns) {
        if (!file.has(place.table)) {
            continue;
        }
        sqlite::statement query(file.source()->connection(),
                                place.fill_in(sql::long_names::select_candidates));
        for (sqlite::execution rows = query.start(); rows.step();) {
            if (core::counted_length(rows.text(0)) > core::max_name_bytes) {
                names.emplace(rows.text(0));
            }
        }
    }
    return names;
}

} // namespace

void plan_shorter_names(const catalog& file, migration_plan& plan)
{
    const std::set<std::string> names = find_long_names(file);
    if (names.empty()) {
        return;
    }
    const bool is_utf_8 = sql::long_names::is_utf_8(*file.source());
    plan.add(std::string(sql::long_names::create_list));
    for (const std::string& name : names) {
        const std::string short_name = shortened(name);
        plan.add(std::string(sql::long_names::add_to_list) + '(' + expression_for(name, is_utf_8) +
                 ", " + expression_for(short_name, is_utf_8) + ')');
        plan.warnings.push_back("the upgrade has shortened a name of " +
                                std::to_string(name.size()) + " bytes to '" + short_name + "'");
    }
    for (const name_column& place : name_columns) {
        if (file.has(place.table)) {
            plan.add(place.fill_in(sql::long_names::shorten));
        }
    }
    plan.add(std::string(sql::long_names::drop_list));
}

} // namespace skein::sqlite::store
