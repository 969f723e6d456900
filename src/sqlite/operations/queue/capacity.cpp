// Reading and watching the usage of a bounded queue.

#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/engine/watch.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"

#include <span>
#include <utility>

namespace skein::sqlite::operations {

namespace {

/// Waits until the status of a capacity changes. Nearly any write can end a job, so it looks after
/// every commit. A database object has one such waiter for each queue at a time.
class capacity_waiter final : public engine::waiter {
public:
    capacity_waiter(std::shared_ptr<const file_queue> queue,
                    const std::optional<backend::capacity_status>& known, runtime::timeout timeout)
        : waiter(kind::reader, timeout), queue_(std::move(queue)), known_(known),
          wait_key_(engine::commit_waiter::key_prefix + ("the usage of " + queue_->name()))
    {
    }

    engine::wait_source& origin() const noexcept override { return *queue_->source->ends; }
    const std::string& wait_key() const noexcept override { return wait_key_; }

    engine::poll_result poll(store::file_tables& file, clock::wall_time /*now*/) override
    {
        const backend::capacity_status status = read_capacity(file.to_read(), queue_->name());
        if (status == known_) {
            return {};
        }
        result = status;
        return {engine::poll_result::kind::answer};
    }

    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* /*tx*/) override
    {
        return {.served = waiters.size()};
    }

    std::optional<backend::capacity_status> result;

private:
    const std::shared_ptr<const file_queue> queue_;
    const std::optional<backend::capacity_status> known_;
    const std::string wait_key_;
};

} // namespace

backend::capacity_status read_capacity(session& db, std::string_view queue)
{
    const auto row = sql::queue::capacity::find(db, {.queue = queue});
    return row ? backend::capacity_status_in(*row) : backend::capacity_status();
}

backend::bulk_operation file_queue::count_earlier_jobs() const
{
    return {
        make_bulk_step([queue = self()](engine::batch& batch, const backend::slice_range& range) {
            return backend::slice_result{.has_more = store::count_earlier_jobs(
                                             batch.tables(), queue->name(), range.max_rows)};
        })};
}

runtime::request<queue_excess> file_queue::count_excess(core::capacity limits) const
{
    return make_scan_op(engine(), [queue = name(), limits](session& db, std::int64_t now) {
        std::optional<std::int64_t> jobs;
        std::optional<std::int64_t> letters;
        if (limits.when_full == overflow_policy::drop_oldest) {
            jobs = sql::queue::capacity::count_excess_jobs(db, {.queue = queue,
                                                                .max_jobs = limits.max_jobs,
                                                                .max_bytes = limits.max_bytes,
                                                                .now = now});
        }
        if (limits.max_dead_letters) {
            letters = sql::queue::capacity::count_excess_letters(
                db, {.queue = queue, .max_dead_letters = *limits.max_dead_letters});
        }
        return queue_excess{static_cast<std::size_t>(jobs.value_or(0)),
                            static_cast<std::size_t>(letters.value_or(0))};
    });
}

runtime::request<queue_usage> file_queue::usage() const
{
    return make_read_op(engine(), [queue = self()](session& db, std::int64_t /*now*/) {
        return read_capacity(db, queue->name()).usage;
    });
}

runtime::request<std::optional<backend::capacity_status>>
file_queue::next_capacity_status(std::optional<backend::capacity_status> known,
                                 runtime::timeout timeout) const
{
    return std::make_shared<capacity_waiter>(self(), known, timeout);
}

} // namespace skein::sqlite::operations
