#include "sqlite/store/queue/waiting_lists.hpp"

#include "sqlite/sql/queue/finish.hpp"
#include "sqlite/sql/queue/held_jobs.hpp"
#include "sqlite/sql/queue/waiting_lists.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <string>

namespace skein::sqlite::store {

namespace lists_sql = sql::queue::waiting_lists;

namespace {

/// Returns how many jobs the list has released.
std::int64_t serve_list(session& db, std::string_view queue,
                        const lists_sql::find_due_list_row& list, core::exact_time now)
{
    const core::list_release release({list.spacing, list.batch, list.slack}, list.release_at,
                                     now.microseconds());
    const slice_outcome released = run_slice(db, release.jobs, [&](std::int64_t limit) {
        return lists_sql::release_jobs(db, {.queue = queue, .list = list.name, .limit = limit});
    });
    if (released.may_have_more) {
        lists_sql::set_time(db, {.queue = queue,
                                 .list = list.name,
                                 .release_at = release.next_at,
                                 .time = now.microseconds()});
    } else {
        lists_sql::remove_list(db, {.queue = queue, .list = list.name});
    }
    return released.rows;
}

} // namespace

core::list_standing standing_at_list(session& db, std::string_view queue, std::string_view list,
                                     const core::job_fence& fence)
{
    const auto row = lists_sql::find_standing(
        db, {.queue = queue, .list = list, .id = fence.id, .attempt = fence.attempts});
    return row->is_released ? core::list_standing::released
           : row->has_list  ? core::list_standing::behind
                            : core::list_standing::alone;
}

bool hold_job_in_list(session& db, const core::job_fence& fence, const core::permit_wait& wait,
                      core::exact_time now)
{
    const std::optional<std::string> queue = sql::queue::finish::find_queue(
        db, {.id = fence.id, .worker = fence.worker_id, .attempt = fence.attempts});
    if (!queue) {
        return false;
    }
    install_triggers(db, optional_triggers::holds);
    sql::queue::held_jobs::add_features(db, {.queue = *queue});
    lists_sql::open_list(db, {.queue = *queue,
                              .list = wait.list,
                              .limit_name = wait.rate.limit,
                              .spacing = wait.rate.rule.spacing,
                              .batch = wait.rate.rule.batch,
                              .slack = wait.rate.rule.slack,
                              .time = now.microseconds(),
                              .until_permit = wait.until_permit});
    lists_sql::add_job(
        db, {.queue = *queue, .list = wait.list, .id = fence.id, .time = now.microseconds()});
    put_job_on_hold(db, fence.id);
    return true;
}

void serve_waiting_lists(session& db, std::string_view queue, core::exact_time now)
{
    const page_budget budget(db.connection());
    std::int64_t rows = 0;
    while (rows < std::min<std::int64_t>(core::release_rule::max_jobs, db.limits.max_rows) &&
           !budget.is_spent()) {
        const auto list =
            lists_sql::find_due_list(db, {.queue = queue, .time = now.microseconds()});
        if (!list) {
            break;
        }
        rows += std::max<std::int64_t>(serve_list(db, queue, *list, now), 1);
    }
}

std::optional<core::exact_time> next_list_release(session& db, std::string_view queue,
                                                  core::exact_time now)
{
    const std::optional<std::int64_t> time =
        lists_sql::next_release(db, {.queue = queue, .time = now.microseconds()});
    if (!time || sql::queue::held_jobs::is_paused(db, {.queue = queue})) {
        return std::nullopt;
    }
    return core::exact_time::from_microseconds(*time);
}

std::int64_t speed_up_lists(session& db, std::string_view queue, const core::list_rate& rate,
                            std::int64_t limit, core::exact_time now)
{
    return lists_sql::speed_up(db, {.queue = queue,
                                    .limit_name = rate.limit,
                                    .spacing = rate.rule.spacing,
                                    .batch = rate.rule.batch,
                                    .slack = rate.rule.slack,
                                    .time = now.microseconds(),
                                    .limit = limit});
}

} // namespace skein::sqlite::store
