// `database::inspect`, `check` and `workers`: the facts that are put together above the engines.

#include "api/bulk.hpp"
#include "api/inspection/diagnosis.hpp"
#include "api/inspection/future_times.hpp"
#include "api/inspection/listing.hpp"
#include "backend/driver.hpp"
#include "backend/worker_registry.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "text/inventories.hpp"

#include <skein/database.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace skein::api {

namespace {

using shared_driver = std::shared_ptr<const backend::driver>;

void add_workers(inventory& contents, const core::registry_rows& rows)
{
    contents.workers = backend::decode_workers(rows);
    for (const worker_info& worker : contents.workers) {
        for (const std::string& name : worker.queues) {
            contents.queues.try_emplace(name);
        }
    }
    for (const core::stored_totals& row : rows.totals) {
        auto& totals = row.is_transport ? contents.transport_totals : contents.queue_totals;
        totals[row.name] = backend::decode_totals(row.counters);
        if (!row.is_transport) {
            contents.queues.try_emplace(row.name);
        }
    }
}

asio::awaitable<std::map<std::string, stream_backlog>>
read_backlogs(std::shared_ptr<const backend::topic> topic)
{
    const auto offsets_request = topic->consumers();
    const auto offsets = co_await runtime::await_request(topic->engine(), offsets_request);
    std::map<std::string, stream_backlog> backlogs;
    for (const auto& consumer : offsets) {
        const auto request = topic->backlog(consumer.first);
        const stream_backlog backlog = co_await runtime::await_request(topic->engine(), request);
        backlogs.emplace(consumer.first, backlog);
    }
    co_return backlogs;
}

asio::awaitable<std::map<std::string, clock::wall_time>>
read_overdue_schedules(shared_driver driver, clock::wall_time now)
{
    constexpr std::int64_t page_size = 500;
    const auto scheduler = driver->make_scheduler();
    std::map<std::string, clock::wall_time> overdue;
    std::optional<std::string> after;
    do {
        const auto request = scheduler->list({}, page_size, after);
        const auto page = co_await runtime::await_request(driver->engine(), request);
        for (const schedule& entry : page) {
            if (!entry.is_paused && entry.next_at && *entry.next_at < now) {
                overdue.emplace(entry.name, *entry.next_at);
            }
        }
        after = page.next;
    } while (after);
    co_return overdue;
}

/// Detects a deadlock by following a chain of waits without a time limit. It follows only one
/// awaited job per wait, so it can miss a cycle.
asio::awaitable<bool> leads_to_cycle(shared_driver driver, std::int64_t id)
{
    constexpr std::size_t max_chain_length = 20;
    std::set<std::int64_t> chain;
    while (chain.insert(id).second) {
        const auto find = driver->find_job(id);
        const std::optional<job_info> link =
            co_await runtime::await_request(driver->engine(), find);
        if (!link || !link->wait || link->wait->deadline || !link->wait->awaited_job ||
            chain.size() > max_chain_length) {
            co_return false;
        }
        id = *link->wait->awaited_job;
    }
    co_return true;
}

/// Adds what an engine leaves out. `contents` must outlive the coroutine.
asio::awaitable<void> complete(shared_driver driver, inventory* contents)
{
    const auto registry = driver->make_registry();
    const core::registry_rows rows = co_await registry->read();
    add_workers(*contents, rows);
    if (const auto workflows = driver->make_workflows()) {
        const auto count_waits = workflows->waits();
        contents->waits = co_await runtime::await_request(driver->engine(), count_waits);
        const auto count_out_of_order = workflows->out_of_order();
        contents->out_of_order =
            co_await runtime::await_request(driver->engine(), count_out_of_order);
    }
    for (queue_waits& waits : contents->waits) {
        if (waits.kind == step_kind::jobs && age_in(*contents, waits.since) > max_unattended_time) {
            waits.is_deadlocked = co_await leads_to_cycle(driver, waits.oldest_job);
        }
    }
    for (auto& stream : contents->streams) {
        if (stream.second.consumers != 0) {
            const auto topic = driver->make_topic(stream.first);
            stream.second.backlogs = co_await read_backlogs(topic);
        }
    }
    if (contents->next_schedule_at.value_or(contents->at) < contents->at) {
        contents->overdue_schedules = co_await read_overdue_schedules(driver, contents->at);
    }
}

asio::awaitable<inventory> take_inventory(shared_driver driver)
{
    inventory contents = co_await driver->inspect();
    co_await complete(driver, &contents);
    co_return contents;
}

/// Whether a queue is only full because it still counts deleted jobs. The usual advice, more
/// workers or more room, would not help then.
bool is_due_to_missing_jobs(const finding& problem, const std::vector<finding>& causes)
{
    return problem.kind == finding_kind::queue_full &&
           std::ranges::any_of(causes, [&](const finding& cause) {
               return cause.kind == finding_kind::missing_jobs && cause.name == problem.name;
           });
}

/// Returns whether one transaction keeps all other writers out for seconds. It waits in real time,
/// since that is how long writers wait.
asio::awaitable<bool> stays_locked(shared_driver driver)
{
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{3};
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const std::optional<std::uint32_t> first = co_await driver->find_open_write();
    for (std::optional<std::uint32_t> latest = first; latest && latest == first;) {
        if (std::chrono::steady_clock::now() >= end) {
            co_return true;
        }
        asio::steady_timer pause(executor, std::chrono::milliseconds{20});
        co_await pause.async_wait(asio::use_awaitable);
        latest = co_await driver->find_open_write();
    }
    co_return false;
}

asio::awaitable<std::vector<finding>> run_checks(shared_driver driver, check_options options)
{
    backend::storage_check check = co_await driver->check();
    if (check.contents) {
        try {
            co_await complete(driver, &*check.contents);
            const auto future_times = co_await find_future_times(driver, &*check.contents);
            check.findings.insert(check.findings.end(), future_times.begin(), future_times.end());
        } catch (const error& failure) {
            const bool is_explained =
                (failure.code() == errc::storage_failure || failure.code() == errc::damaged) &&
                std::ranges::count(check.findings, log_level::error, &finding::level) != 0;
            if (!is_explained) {
                throw;
            }
        }
        if (!co_await driver->has_any_tables()) {
            check.findings.push_back({finding_kind::no_tables, log_level::error,
                                      "the database has none of skein's tables",
                                      "correct the name of the database or of its schema; if it is "
                                      "new, run `skein init`"});
        }
        const bool is_locked = co_await stays_locked(driver);
        if (is_locked) {
            check.findings.push_back(
                {finding_kind::locked, log_level::warning,
                 "the file is locked: a transaction has kept all other writers out for 3 s or more",
                 "find the program with the open transaction, such as a `sqlite3` shell, with "
                 "`fuser -v FILE`, and end it"});
        }
        diagnose_storage(*check.contents, check.findings);
        for (finding& problem : diagnose(*check.contents, options)) {
            if (!is_due_to_missing_jobs(problem, check.findings) &&
                !(is_locked && text::may_be_due_to_lock(problem))) {
                check.findings.push_back(std::move(problem));
            }
        }
    }
    sort_worst_first(check.findings);
    co_return std::move(check.findings);
}

asio::awaitable<std::size_t> inspect_and_repair_times(shared_driver driver)
{
    const inventory contents = co_await driver->inspect();
    co_return co_await repair_future_times(driver, &contents);
}

/// A restarted worker often has the name of the dead one, so the time of the claim counts too.
bool holds(const worker_info& worker, const job_info& job)
{
    if (job.worker != worker.name || !std::ranges::contains(worker.queues, job.queue)) {
        return false;
    }
    if (!job.claimed_at) { // its lease has lapsed
        return !worker.is_alive;
    }
    constexpr std::chrono::seconds margin{5}; // a claim may precede the report that follows it
    return runtime::time_between(*job.claimed_at, worker.started_at) <= margin &&
           (worker.is_alive || runtime::time_between(worker.last_heartbeat, *job.claimed_at) <=
                                   backend::report_interval);
}

asio::awaitable<std::vector<worker_info>> list_workers(shared_driver driver)
{
    const auto registry = driver->make_registry();
    const core::registry_rows rows = co_await registry->read();
    std::vector<worker_info> workers = backend::decode_workers(rows);
    std::set<std::string> queues;
    for (const worker_info& worker : workers) {
        queues.insert(worker.queues.begin(), worker.queues.end());
    }
    const auto assign = [&](job_info& job) {
        job.payload.clear();
        for (worker_info& worker : workers) {
            if (holds(worker, job)) {
                worker.jobs.push_back(job);
            }
        }
    };
    const core::job_filter processing{.state = live_state::processing};
    for (const std::string& name : queues) {
        auto visits = visit_jobs(driver->make_queue(name, {}), processing, assign);
        co_await std::move(visits);
    }
    co_return workers;
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<bool> database::has_tables() const
{
    return runtime::await_verb(owner_->driver()->engine(),
                               [&] { return owner_->driver()->has_any_tables(); });
}

asio::awaitable<inventory> database::inspect() const
{
    return runtime::await_verb(owner_->driver()->engine(),
                               [&] { return api::take_inventory(owner_->driver()); });
}

asio::awaitable<std::vector<finding>> database::check(check_options options) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        api::require_thresholds(options);
        return api::run_checks(owner_->driver(), options);
    });
}

asio::awaitable<std::size_t> database::repair_queues() const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        return api::run_bulk(owner_->driver()->engine(), owner_->driver()->repair_queues());
    });
}

asio::awaitable<std::size_t> database::repair_future_times() const
{
    return runtime::await_verb(owner_->driver()->engine(),
                               [&] { return api::inspect_and_repair_times(owner_->driver()); });
}

asio::awaitable<std::vector<worker_info>> database::workers() const
{
    return runtime::await_verb(owner_->driver()->engine(),
                               [&] { return api::list_workers(owner_->driver()); });
}

} // namespace skein::inline v1_0
