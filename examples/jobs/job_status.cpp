// A row of your own that learns how its job has ended, even if no handler saw that end.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

asio::awaitable<void> order_export(skein::database db)
{
    co_await db.transaction([&](skein::transaction& tx) {
        const std::vector<std::int64_t> ids{db.queue("exports").enqueue(tx, "{}").id};
        tx.execute("INSERT INTO exports (job_id, status) VALUES ($1, 'running')", ids[0]);
        db.queue("export-ends").enqueue(tx, ids, {.after = ids, .even_if_failed = true});
    });
}

asio::awaitable<void> record_end(skein::database db, skein::job job)
{
    const auto ids = job.payload<std::vector<std::int64_t>>();
    const std::vector<skein::job_end> ends = co_await job.wait_all(ids); // it has ended already
    const bool is_done = ends[0].outcome == skein::job_outcome::finished;
    co_await db.transaction([&](skein::transaction& tx) {
        job.ack(tx);
        tx.execute("UPDATE exports SET status = $1 WHERE job_id = $2", is_done ? "done" : "failed",
                   ids[0]);
    });
}

asio::awaitable<void> show(skein::database db)
{
    co_await db.transaction([](skein::transaction& tx) {
        tx.execute("CREATE TABLE IF NOT EXISTS exports (job_id INTEGER PRIMARY KEY, status TEXT)");
    });
    co_await order_export(db);

    skein::job failing = co_await db.queue("exports").claim();
    co_await failing.fail("the customer no longer exists");
    co_await record_end(db, co_await db.queue("export-ends").claim());

    const std::string status = co_await db.read([&](skein::read_transaction& tx) {
        const auto rows = tx.execute("SELECT status FROM exports WHERE job_id = $1", failing.id());
        return rows.one().get<std::string>("status");
    });
    std::cout << "the export has " << status << '\n';
}

int main()
{
    const skein::database db("job_status.db");
    skein::sync_wait(show(db));
}
