#pragma once

#include "core/schedule.hpp"
#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The schedules of a file. Those that every program understands are in the shared table. Those with
// a zone, an end, a number of runs, a policy, or keys or headers for their jobs are in ours, which
// only skein ticks. Registering a name replaces it in both.
//
// Changes need a write transaction with a savepoint, and throw `sqlite::api_error` if a trigger
// ignores them. Times are epoch seconds.

namespace skein::sqlite::store {

enum class schedule_table {
    shared, ///< `_honker_scheduler_tasks`, which every program ticks
    own,    ///< `_skein_schedules`
};

/// A schedule, and where it is stored.
struct schedule_row {
    std::int64_t rowid = 0;
    schedule_table table = schedule_table::shared;
    core::schedule stored;

    [[nodiscard]] core::cron_grammar grammar() const noexcept
    {
        return table == schedule_table::shared ? core::cron_grammar::shared
                                               : core::cron_grammar::extended;
    }
};

struct schedule_page {
    std::vector<core::schedule> schedules;
    std::optional<std::string> next; ///< where the next page begins; `nullopt` after the last one
};

/// Adds the schedule, or changes the one of this name as `core::added_schedule` describes. Its
/// first occurrence is the first after `now`. Throws `core::invalid_argument` or
/// `core::invalid_payload`, also if the schedule has no occurrence.
void add_schedule(session& db, const core::new_schedule& definition, std::int64_t now);

/// Like `add_schedule`, but always starts over, like the format's own function: the next occurrence
/// is the first after `now`. Only the schedule's last job and its enabled state are kept.
void register_schedule(session& db, const core::new_schedule& definition, std::int64_t now);

/// Returns false if there is no such schedule, or nothing to change. `apply_change` says which
/// changes move the next occurrence. The schedule moves to the table that can hold it. Throws like
/// `add_schedule`, in this order: for what `require_change` refuses and, if the schedule exists,
/// for its expression and end.
bool update_schedule(session& db, std::string_view name, const core::schedule_change& change,
                     std::int64_t now);

/// Returns whether the schedule existed.
bool remove_schedule(session& db, std::string_view name);

/// Both return whether the schedule changed. Occurrences during a pause count as missed.
bool pause_schedule(session& db, std::string_view name);
bool resume_schedule(session& db, std::string_view name, std::int64_t now);

/// Resumes a schedule as honker does, so that it catches up on every occurrence of its pause.
bool enable_schedule(session& db, std::string_view name);

/// If another program has written the name into both tables, both find the schedule in ours.
[[nodiscard]] std::optional<core::schedule> find_schedule(session& db, std::string_view name);
[[nodiscard]] std::optional<schedule_row> find_schedule_row(session& db, std::string_view name);

/// All schedules, by name.
[[nodiscard]] std::vector<core::schedule> list_schedules(session& db);

/// At most `limit` selected schedules after `after`, by name. Also reads those that it skips. A
/// name in both tables is listed once, as in `find_schedule`.
[[nodiscard]] schedule_page list_schedules(session& db, const core::schedule_filter& filter,
                                           std::int64_t limit,
                                           std::optional<std::string_view> after);

/// The enabled schedules that are due at `time`, by name.
[[nodiscard]] std::vector<schedule_row> list_due_schedules(session& db, std::int64_t time);

} // namespace skein::sqlite::store
