#include "sqlite/store/jobs_program.hpp"

#include "sqlite/store/queue/claim.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/forecast.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/waiting_lists.hpp"
#include "sqlite/store/queue_client.hpp"
#include "sqlite/store/workflow/steps.hpp"
#include "support/write_transaction.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace skein::sqlite::store {

namespace {

std::string in_quotes(std::string_view value)
{
    return "'" + std::string(value) + "'";
}

/// The claim of a worker that knows only its own name.
std::string is_held_by(const core::job_fence& fence, std::int64_t now)
{
    return "id = " + std::to_string(fence.id) + " AND worker_id = " + in_quotes(fence.worker_id) +
           " AND state = 'processing' AND claim_expires_at >= " + std::to_string(now);
}

} // namespace

std::vector<std::string> shared_tables_program::run(std::string_view statements) const
{
    return support::in_write_transaction(file_, [&] { return file_.sql(statements); });
}

bool shared_tables_program::finds(const std::string& condition) const
{
    return !file_.sql("SELECT 1 FROM _honker_live WHERE " + condition).empty();
}

/// Checks first: compiling all the triggers takes longer than everything else here.
void shared_tables_program::dead_letter(const std::string& condition, const std::string& error,
                                        std::int64_t now) const
{
    if (finds(condition)) {
        file_.sql("INSERT INTO _honker_dead (id, queue, payload, priority, run_at, attempts,"
                  " max_attempts, last_error, created_at, died_at) SELECT id, queue, payload,"
                  " priority, run_at, attempts, max_attempts, " +
                  in_quotes(error) + ", created_at, " + std::to_string(now) +
                  " FROM _honker_live WHERE " + condition + "; DELETE FROM _honker_live WHERE " +
                  condition);
    }
}

std::int64_t shared_tables_program::enqueue(const core::new_job& job, std::int64_t now)
{
    const std::int64_t run_at = now + job.delay.value_or(0).second;
    const std::string expiry = job.expires_in ? std::to_string(now + *job.expires_in) : "NULL";
    return std::stoll(
        run("INSERT INTO _honker_live (queue, payload, state, priority, run_at, max_attempts,"
            " created_at, expires_at) VALUES (" +
            in_quotes(job.queue) + ", " + in_quotes(job.payload) + ", " +
            (run_at > now ? "'scheduled', " : "'pending', ") + std::to_string(job.priority) + ", " +
            std::to_string(run_at) + ", " + std::to_string(job.max_attempts) + ", " +
            std::to_string(now) + ", " + expiry + ") RETURNING id")
            .at(0));
}

std::int64_t shared_tables_program::sweep_expired(std::string_view queue, std::int64_t now)
{
    const std::string condition = "queue = " + in_quotes(queue) +
                                  " AND expires_at <= " + std::to_string(now) +
                                  " AND (state IN ('pending', 'scheduled') OR (state = 'processing'"
                                  " AND claim_expires_at < " +
                                  std::to_string(now) + "))";
    return support::in_write_transaction(file_, [&] {
        const std::string count =
            file_.value("SELECT count(*) FROM _honker_live WHERE " + condition);
        dead_letter(condition, "expired", now);
        return std::stoll(count);
    });
}

std::vector<core::job_fence> shared_tables_program::claim(std::string_view queue,
                                                          std::string_view worker,
                                                          std::int64_t visibility,
                                                          std::int64_t max_count, std::int64_t now)
{
    const std::string in_queue = "queue = " + in_quotes(queue) + " AND ";
    const std::string due = in_queue + "state = 'scheduled' AND run_at <= " + std::to_string(now);
    if (finds(due)) {
        run("UPDATE _honker_live SET state = 'pending' WHERE " + due);
    }
    sweep_expired(queue, now);
    const std::string lapsed =
        in_queue + "state = 'processing' AND claim_expires_at < " + std::to_string(now);
    support::in_write_transaction(file_, [&] {
        dead_letter(lapsed + " AND attempts >= max_attempts", "max attempts exceeded", now);
        return true;
    });
    const auto rows =
        run("UPDATE _honker_live SET state = 'processing', worker_id = " + in_quotes(worker) +
            ", claim_expires_at = " + std::to_string(now + visibility) +
            ", claimed_at = " + std::to_string(now) +
            ", attempts = attempts + 1 WHERE id IN (SELECT id FROM _honker_live WHERE (" +
            in_queue + "state = 'pending' AND run_at <= " + std::to_string(now) + ") OR (" +
            lapsed + ") ORDER BY priority DESC, run_at, id LIMIT " + std::to_string(max_count) +
            ") RETURNING -priority, run_at, id, attempts");
    std::vector<std::tuple<std::int64_t, std::int64_t, std::int64_t, std::int64_t>> found;
    for (const std::string& row : rows) {
        std::int64_t columns[4];
        std::size_t begin = 0;
        for (std::int64_t& column : columns) {
            column = std::stoll(row.substr(begin));
            begin = row.find('|', begin) + 1;
        }
        found.emplace_back(columns[0], columns[1], columns[2], columns[3]);
    }
    std::sort(found.begin(), found.end());
    std::vector<core::job_fence> claimed;
    for (const auto& [priority, run_at, id, attempts] : found) {
        claimed.push_back({id, std::string(worker), attempts});
    }
    return claimed;
}

bool shared_tables_program::ack(const core::job_fence& fence, std::int64_t now)
{
    return !run("DELETE FROM _honker_live WHERE " + is_held_by(fence, now) + " RETURNING 1")
                .empty();
}

retry_outcome shared_tables_program::retry(const core::job_fence& fence, std::int64_t delay,
                                           std::int64_t now)
{
    return support::in_write_transaction(file_, [&] {
        const std::string is_ours = is_held_by(fence, now);
        if (!finds(is_ours)) {
            return retry_outcome::stale;
        }
        if (finds(is_ours + " AND attempts >= max_attempts")) {
            dead_letter(is_ours, "late", now);
            return retry_outcome::dead;
        }
        file_.sql("UPDATE _honker_live SET worker_id = NULL, claim_expires_at = NULL,"
                  " claimed_at = NULL, run_at = " +
                  std::to_string(now + delay) +
                  ", state = " + (delay > 0 ? "'scheduled'" : "'pending'") + " WHERE " + is_ours);
        return retry_outcome::waiting;
    });
}

bool shared_tables_program::fail(const core::job_fence& fence, std::int64_t now)
{
    return support::in_write_transaction(file_, [&] {
        const std::string is_ours = is_held_by(fence, now);
        const bool holds = finds(is_ours);
        dead_letter(is_ours, "bad", now);
        return holds;
    });
}

bool shared_tables_program::extend(const core::job_fence& fence, std::int64_t seconds,
                                   std::int64_t now)
{
    return !run("UPDATE _honker_live SET claim_expires_at = " + std::to_string(now + seconds) +
                " WHERE " + is_held_by(fence, now) + " RETURNING 1")
                .empty();
}

bool shared_tables_program::cancel(std::string_view queue, std::int64_t id)
{
    return !run("DELETE FROM _honker_live WHERE id = " + std::to_string(id) +
                " AND queue = " + in_quotes(queue) + " RETURNING 1")
                .empty();
}

void shared_tables_program::change_all_that_wait(std::string_view queue,
                                                 std::int64_t priority) const
{
    run("UPDATE _honker_live SET priority = " + std::to_string(priority) +
        " WHERE queue = " + in_quotes(queue) + " AND state <> 'processing'");
}

void shared_tables_program::cancel_all(std::string_view queue, std::int64_t priority) const
{
    run("DELETE FROM _honker_live WHERE queue = " + in_quotes(queue) +
        " AND priority = " + std::to_string(priority));
}

template <class Function>
auto keyed_jobs_program::write(Function&& function)
{
    return support::in_write_transaction(file_, std::forward<Function>(function));
}

keyed_jobs_program::keyed_jobs_program(const std::filesystem::path& path)
    : jobs_program(path), db_(sqlite::connection(file_.handle()))
{
    create_queue_tables(file_);
}

std::int64_t keyed_jobs_program::enqueue(const core::new_job& job, std::int64_t now)
{
    return write([&] { return enqueue_job(db_, job, now); });
}

enqueued_job keyed_jobs_program::enqueue(const core::new_job& job, const core::job_keys& keys,
                                         std::int64_t now)
{
    core::require_keys(keys);
    return write([&] { return enqueue_job(db_, job, keys, now); });
}

bool keyed_jobs_program::begin(const core::job_fence& fence, std::int64_t now)
{
    return write([&] {
        return save_step(db_, fence, {.key = {.number = 1, .name = "first"}, .value = ""}, now);
    });
}

bool keyed_jobs_program::change(std::string_view queue, std::int64_t id,
                                const core::job_change& requested, std::int64_t now)
{
    return write([&] { return change_job(db_, queue, id, requested, now); });
}

std::vector<core::job_fence> keyed_jobs_program::claim(std::string_view queue,
                                                       std::string_view worker,
                                                       std::int64_t visibility,
                                                       std::int64_t max_count, std::int64_t now)
{
    const job_claim_result claim =
        write([&] { return claim_some_jobs(db_, {queue, worker, visibility}, max_count, now); });
    std::vector<core::job_fence> claimed;
    for (const core::claimed_job& job : claim.jobs) {
        claimed.push_back(job.fence);
    }
    return claimed;
}

std::int64_t keyed_jobs_program::sweep_expired(std::string_view queue, std::int64_t now)
{
    return write([&] { return std::ssize(sweep_expired_jobs(db_, queue, now)); });
}

bool keyed_jobs_program::ack(const core::job_fence& fence, std::int64_t now)
{
    return write([&] { return ack_job(db_, fence, now); });
}

retry_outcome keyed_jobs_program::retry(const core::job_fence& fence, std::int64_t delay,
                                        std::int64_t now)
{
    return write([&] { return retry_job(db_, fence, delay, "late", now); });
}

bool keyed_jobs_program::fail(const core::job_fence& fence, std::int64_t now)
{
    return write([&] { return fail_job(db_, fence, "bad", now); });
}

bool keyed_jobs_program::extend(const core::job_fence& fence, std::int64_t seconds,
                                std::int64_t now)
{
    return write([&] { return extend_job(db_, fence, seconds, now); });
}

bool keyed_jobs_program::release(const core::job_fence& fence, std::int64_t now)
{
    return write([&] { return release_job(db_, fence, now); });
}

bool keyed_jobs_program::snooze(const core::job_fence& fence, std::int64_t delay, std::int64_t now)
{
    return write([&] { return snooze_job(db_, fence, delay, now); });
}

bool keyed_jobs_program::cancel(std::string_view queue, std::int64_t id)
{
    return write([&] { return cancel_job(db_, queue, id); });
}

bool keyed_jobs_program::replace_settings(std::string_view queue, const stored_settings& settings,
                                          std::int64_t now)
{
    return write([&] { return set_queue_settings(db_, queue, settings, now); });
}

bool keyed_jobs_program::set_key_limit(std::string_view queue, std::string_view key,
                                       std::int64_t limit)
{
    return write([&] { return sqlite::store::set_key_limit(db_, queue, key, limit); });
}

bool keyed_jobs_program::hold(const core::job_fence& fence, const core::permit_wait& wait,
                              std::int64_t now)
{
    return write([&] { return hold_job_in_list(db_, fence, wait, now); });
}

bool keyed_jobs_program::pause(std::string_view queue)
{
    return write([&] { return set_queue_paused(db_, queue, true); });
}

bool keyed_jobs_program::resume(std::string_view queue)
{
    return write([&] { return set_queue_paused(db_, queue, false); });
}

std::int64_t keyed_jobs_program::move_slice(std::string_view queue, std::int64_t max_count)
{
    return write([&] { return move_paused_jobs(db_, queue, max_count); }).rows;
}

bool keyed_jobs_program::request_stop(std::string_view queue, std::int64_t id, std::int64_t now)
{
    return write([&] { return request_job_stop(db_, queue, id, now); });
}

bool keyed_jobs_program::is_stop_requested(std::int64_t id, std::int64_t attempt)
{
    return is_job_stop_requested(db_, {id, "", attempt});
}

bool keyed_jobs_program::has_work(std::string_view queue, std::int64_t now)
{
    return has_claim_work(db_, queue, now);
}

std::optional<std::int64_t> keyed_jobs_program::next_claim_at(std::string_view queue,
                                                              std::int64_t now)
{
    const auto next = next_job_claim_at(db_, queue, now);
    return next ? std::optional(next->rounded_up()) : std::nullopt;
}

std::optional<std::int64_t> keyed_jobs_program::next_change_at(std::string_view queue,
                                                               std::int64_t now)
{
    const auto next = forecast_queue(db_, queue, now).next_change;
    return next ? std::optional(next->rounded_up()) : std::nullopt;
}

} // namespace skein::sqlite::store
