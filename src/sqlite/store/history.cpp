#include "sqlite/store/history.hpp"

#include "core/saturating.hpp"
#include "core/true_time.hpp"
#include "sqlite/sql/history.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

namespace skein::sqlite::store {

namespace {

constexpr std::int64_t minute_width = core::history_tiers.front().width;

core::history_row to_history_row(sql::history::stored_row row)
{
    return {
        row.starts_at,
        {{std::move(row.scope), std::move(row.name)}, std::move(row.kind), std::move(row.counters)},
        row.backlog,
        row.is_capped};
}

void merge_into_tier(session& db, std::int64_t width, const core::history_row& row)
{
    sql::history::merge(db, {.width = width,
                             .starts_at = core::interval_start(row.starts_at, width),
                             .scope = row.entry.source.scope,
                             .name = row.entry.source.name,
                             .kind = row.entry.kind,
                             .counters = row.entry.counters,
                             .backlog = row.backlog,
                             .is_capped = row.is_capped,
                             .max_kinds = std::int64_t{core::max_history_kinds}});
}

std::optional<std::int64_t> backlog_in_minute(session& db, const core::history_row& row)
{
    return sql::history::find_backlog(db, {.width = minute_width,
                                           .starts_at = row.starts_at,
                                           .scope = row.entry.source.scope,
                                           .name = row.entry.source.name});
}

void record_history_entry(session& db, const core::history_entry& entry, std::int64_t backlog_limit,
                          std::int64_t now)
{
    core::history_row row{core::interval_start(now, minute_width), entry};
    const bool is_queue_total =
        entry.source.scope == core::history_scope::queue && entry.kind.empty();
    if (is_queue_total && !backlog_in_minute(db, row)) {
        row.backlog = sql::history::count_backlog(
            db, {.queue = entry.source.name, .now = now, .limit = backlog_limit});
        row.is_capped = row.backlog == backlog_limit;
    }
    merge_into_tier(db, minute_width, row);
    if (is_queue_total) {
        row.entry.source = {core::history_scope::all_queues, ""};
        if (row.backlog) {
            row.backlog =
                core::saturating_add(*row.backlog, backlog_in_minute(db, row).value_or(0));
        }
        merge_into_tier(db, minute_width, row);
    }
}

/// Removes rows, and returns them.
std::vector<core::history_row> take_history(session& db,
                                            const sql::history::list_between_parameters& range)
{
    std::vector<core::history_row> rows;
    for (auto& row : sql::history::list_between(db, range)) {
        sql::history::remove_row(db, {.width = range.width,
                                      .starts_at = row.starts_at,
                                      .scope = row.scope,
                                      .name = row.name,
                                      .kind = row.kind});
        rows.push_back(to_history_row(std::move(row)));
    }
    return rows;
}

/// Moves up to `limit` old rows of each tier to the next one, or removes them from the last.
void roll_up_history(session& db, std::int64_t limit, std::int64_t now)
{
    using times = std::numeric_limits<std::int64_t>;
    const auto& tiers = core::history_tiers;
    for (std::size_t index = 0; index != tiers.size(); ++index) {
        const auto [width, span] = tiers.at(index);
        const std::int64_t next_width = tiers.at(std::min(index + 1, tiers.size() - 1)).width;
        // Rows leave for a whole interval of the next tier at a time, which writes fewer pages.
        const std::int64_t before =
            core::interval_start(core::saturating_subtract(now, span), next_width);
        for (const core::history_row& row : take_history(
                 db, {.width = width, .after = times::min(), .before = before, .limit = limit})) {
            if (next_width != width) {
                merge_into_tier(db, next_width, row);
            }
        }
        // Rows from a clock that was far ahead would never expire. To a clock that has not been
        // set, all rows look like that.
        if (now >= core::earliest_true_time) {
            take_history(db, {.width = width,
                              .after = core::saturating_add(now, tiers.back().span),
                              .before = times::max(),
                              .limit = limit});
        }
    }
}

void read_history_tier(session& db, const core::history_request& request, std::int64_t width,
                       core::history_rows& found)
{
    const auto& read =
        request.includes_kinds ? sql::history::read_with_kinds : sql::history::read_total;
    std::int64_t start = core::saturating_subtract(found.now, request.tier.span);
    while (const auto next = sql::history::next_interval(
               db, {.width = width, .after = start, .now = found.now})) {
        start = *next;
        for (const auto& [scope, name] : request.sources) {
            for (auto& row :
                 read(db, {.width = width, .starts_at = start, .scope = scope, .name = name})) {
                found.rows.push_back(to_history_row(std::move(row)));
            }
        }
    }
}

} // namespace

void record_history(session& db, const core::worker_report& report, std::int64_t now)
{
    if (report.history.empty()) {
        return;
    }
    for (const core::history_entry& entry : report.history) {
        record_history_entry(db, entry, report.backlog_limit, now);
    }
    // The limit keeps a report short. It is more than the report has added.
    roll_up_history(db, 200 + std::ssize(report.history), now);
}

core::history_rows read_history(session& db, const core::history_request& request, std::int64_t now)
{
    core::history_rows found{.now = now};
    for (const core::history_tier& tier : core::history_tiers) {
        if (tier.width <= request.tier.width) {
            read_history_tier(db, request, tier.width, found);
        }
    }
    return found;
}

} // namespace skein::sqlite::store
