// A row of your own that learns of its job's death, even if no handler saw that death.

#include <skein/skein.hpp>
#include <skein/testing/drain.hpp>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <string>

asio::awaitable<void> order_export(skein::database db)
{
    co_await db.transaction([&](skein::transaction& tx) {
        const std::int64_t id = db.queue("exports").enqueue(tx, "{}", {.max_attempts = 1}).id;
        tx.execute("INSERT INTO exports (job_id, status) VALUES ($1, 'queued')", id);
    });
}

asio::awaitable<void> write_export(std::string /*order*/)
{
    throw std::runtime_error("the customer no longer exists");
    co_return;
}

// The worker keeps each job until its handler has ended.
// NOLINTBEGIN(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> run_export(skein::database db, skein::job& job)
{
    co_await db.transaction([&](skein::transaction& tx) {
        job.extend(tx, std::chrono::seconds{30}); // throws if the job has died meanwhile
        tx.execute("UPDATE exports SET status = 'running' WHERE job_id = $1", job.id());
    });
    co_await write_export(std::string(job.payload()));
    co_await db.transaction([&](skein::transaction& tx) {
        job.ack(tx);
        tx.execute("UPDATE exports SET status = 'done' WHERE job_id = $1", job.id());
    });
}

asio::awaitable<void> record_death(skein::database db, skein::job& job)
{
    const auto death = job.payload<skein::death_notice>();
    const std::optional<skein::job_info> found = co_await db.find_job(death.id);
    if (found && found->state != skein::job_state::dead) {
        co_return; // it was redriven, and gets another notice if it dies again
    }
    co_await db.transaction([&](skein::transaction& tx) {
        job.ack(tx);
        tx.execute("UPDATE exports SET status = 'failed' "
                   "WHERE job_id = $1 AND status IN ('queued', 'running')",
                   death.id);
    });
}
// NOLINTEND(cppcoreguidelines-avoid-reference-coroutine-parameters)

asio::awaitable<void> show(skein::database db)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS exports (job_id INTEGER PRIMARY KEY, status TEXT)");
    });
    co_await db.queue("exports").replace_settings({.on_death = "export-deaths"});
    co_await order_export(db);

    const auto on_export = [db](skein::job& job) { return run_export(db, job); };
    co_await skein::testing::drain(db.queue("exports"), on_export);
    const auto on_death = [db](skein::job& job) { return record_death(db, job); };
    co_await skein::testing::drain(db.queue("export-deaths"), on_death); // a service calls run

    const std::string status = co_await db.read([](skein::read_transaction& tx) {
        const auto rows = tx.execute("SELECT status FROM exports ORDER BY job_id DESC LIMIT 1");
        return rows.one().get<std::string>("status");
    });
    std::cout << "the export has " << status << '\n';
}

int main()
{
    const skein::database db("job_status.db");
    skein::sync_wait(show(db));
}
