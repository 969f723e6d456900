#include "postgres/queue/any_queue.hpp"

#include "postgres/query.hpp"
#include "postgres/queue/job_rows.hpp"
#include "postgres/queue/queue_calls.hpp"
#include "postgres/queue/server_queue.hpp"
#include "runtime/awaiting.hpp"

namespace skein::postgres {

namespace {

runtime::request<std::optional<job_info>> finding(const server_engine& engine, std::int64_t id)
{
    return make_read(
        queue_calls::all().schema, {queue_calls::all().find_any, {value_of(id), engine.moment()}},
        [](rows found) { return found.next() ? std::optional(read_info(found)) : std::nullopt; });
}

/// A job never leaves its queue.
runtime::request<bool> cancelling(const std::shared_ptr<server_engine>& here, const job_info& job)
{
    return std::make_shared<const server_queue>(here, job.queue, port::queue_settings())
        ->cancel(job.id);
}

} // namespace

asio::awaitable<std::optional<job_info>> find_job(const std::shared_ptr<server_engine>& here,
                                                  std::int64_t id)
{
    return runtime::await_request(here, finding(*here, id));
}

asio::awaitable<std::map<std::string, queue_counts>>
count_queues(const std::shared_ptr<server_engine>& here)
{
    const auto counting =
        make_read(queue_calls::all().schema, {queue_calls::all().all_counts, {here->moment()}},
                  [](rows found) {
                      std::map<std::string, queue_counts> all;
                      while (found.next()) {
                          all.emplace(found.text(0), read_queue_counts(found));
                      }
                      return all;
                  });
    return runtime::await_result(here, counting);
}

asio::awaitable<bool> cancel_job(std::shared_ptr<server_engine> here, std::int64_t id)
{
    const std::optional<job_info> found = co_await find_job(here, id);
    if (!found) {
        co_return false;
    }
    const bool is_cancelled = co_await runtime::await_request(here, cancelling(here, *found));
    co_return is_cancelled;
}

bool cancel_job(runtime::open_transaction& tx, const std::shared_ptr<server_engine>& here,
                std::int64_t id)
{
    const std::optional<job_info> found = runtime::run_in(tx, *here, finding(*here, id));
    return found && runtime::run_in(tx, *here, cancelling(here, *found));
}

asio::awaitable<void> count_throughput(const std::shared_ptr<server_engine>& here, bool is_on)
{
    const auto changing =
        make_query(queue_calls::all().schema,
                   make_call("SELECT skein_count_throughput($1)", {value_of(is_on)}),
                   [](const rows&) { return true; });
    return runtime::await_operation(here, changing);
}

} // namespace skein::postgres
