#include "sqlite/store/queue_client.hpp"

#include "sqlite/store/schema/file_tables.hpp"

namespace skein::sqlite::store {

void create_queue_tables(const support::plain_connection& file)
{
    file.sql("PRAGMA journal_mode = wal");
    support::in_write_transaction(file, [&] {
        file_tables(sqlite::connection(file.handle())).upgrade(main_schema(), 0);
        return true;
    });
}

queue_client::queue_client(const std::filesystem::path& path)
    : file_(path), db_(sqlite::connection(file_.handle()))
{
    create_queue_tables(file_);
}

std::int64_t queue_client::enqueue(const core::new_job& job, std::int64_t now)
{
    core::require_job(job);
    return write([&] { return enqueue_job(db_, job, now); });
}

std::int64_t queue_client::enqueue(std::string_view payload, std::int64_t now)
{
    return enqueue({.queue = "q", .payload = payload}, now);
}

std::optional<core::claimed_job> queue_client::claim(std::int64_t now, std::int64_t visibility,
                                                     std::string_view worker)
{
    std::vector<core::claimed_job> claimed = claim_many(1, now, visibility, worker);
    return claimed.empty() ? std::nullopt : std::optional(std::move(claimed.front()));
}

std::vector<core::claimed_job> queue_client::claim_many(std::int64_t max_count, std::int64_t now,
                                                        std::int64_t visibility,
                                                        std::string_view worker)
{
    return write([&] { return claim_jobs(db_, {"q", worker, visibility}, max_count, now); });
}

job_claim_result queue_client::claim_some(std::int64_t max_count, std::int64_t now)
{
    return write([&] { return claim_some_jobs(db_, {"q", "w", 30}, max_count, now); });
}

std::string queue_client::claim_payload(std::int64_t now, std::int64_t visibility)
{
    const std::optional<core::claimed_job> claimed = claim(now, visibility);
    return claimed ? claimed->payload : "none";
}

std::int64_t queue_client::sweep_expired(std::int64_t now)
{
    return write([&] { return std::ssize(sweep_expired_jobs(db_, "q", now)); });
}

bool queue_client::ack(const core::job_fence& fence, std::int64_t now)
{
    return write([&] { return ack_job(db_, fence, now); });
}

retry_outcome queue_client::retry(const core::job_fence& fence, std::int64_t delay,
                                  std::string_view error, std::int64_t now)
{
    return write([&] { return retry_job(db_, fence, delay, error, now); });
}

bool queue_client::fail(const core::job_fence& fence, std::string_view error, std::int64_t now)
{
    return write([&] { return fail_job(db_, fence, error, now); });
}

bool queue_client::extend(const core::job_fence& fence, std::int64_t seconds, std::int64_t now)
{
    return write([&] { return extend_job(db_, fence, seconds, now); });
}

bool queue_client::release(const core::job_fence& fence, std::int64_t now)
{
    return write([&] { return release_job(db_, fence, now); });
}

bool queue_client::snooze(const core::job_fence& fence, std::int64_t delay, std::int64_t now)
{
    return write([&] { return snooze_job(db_, fence, delay, now); });
}

bool queue_client::cancel(std::int64_t id)
{
    return write([&] { return cancel_job(db_, id); });
}

bool queue_client::cancel(std::string_view queue, std::int64_t id)
{
    return write([&] { return cancel_job(db_, queue, id); });
}

std::string queue_client::live(std::int64_t id, const std::string& columns) const
{
    const auto rows =
        file_.sql("SELECT " + columns + " FROM _honker_live WHERE id = " + std::to_string(id));
    return rows.empty() ? "" : rows.front();
}

std::string queue_client::dead(std::int64_t id, const std::string& columns) const
{
    const auto rows =
        file_.sql("SELECT " + columns + " FROM _honker_dead WHERE id = " + std::to_string(id));
    return rows.empty() ? "" : rows.front();
}

core::job_fence unfenced(const core::job_fence& fence)
{
    return {fence.id, fence.worker_id};
}

} // namespace skein::sqlite::store
