// Reads and watches the usage of a bounded queue.

#include "postgres/sql/queue/capacity.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"

#include <span>
#include <utility>

namespace skein::postgres {

namespace {

namespace capacity_sql = sql::queue::capacity;

backend::capacity_status to_capacity_status(const std::optional<capacity_sql::status_row>& row)
{
    return row ? backend::capacity_status_in(*row) : backend::capacity_status();
}

/// Waits until the status of a capacity changes.
class capacity_wait final : public waiter {
public:
    capacity_wait(std::string queue, const std::optional<backend::capacity_status>& known,
                  runtime::timeout timeout)
        : waiter(queue_schema(), timeout), queue_(std::move(queue)), known_(known)
    {
    }

    std::vector<std::string> sources() const override { return {"jobs of " + queue_}; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<waiter>> /*waiters*/) const override
    {
        return capacity_sql::find({.queue = queue_});
    }

    bool decode(rows answer) override
    {
        const backend::capacity_status status =
            to_capacity_status(capacity_sql::find.read(std::move(answer)));
        if (status != known_) {
            result = status;
        }
        return result.has_value();
    }

    std::optional<backend::capacity_status> result;

private:
    const std::string queue_;
    const std::optional<backend::capacity_status> known_;
    const std::string wait_key_ = unique_wait_key();
};

} // namespace

backend::bulk_operation server_queue::count_earlier_jobs() const
{
    return {{.run_slice = [queue = name_](const backend::slice_range& /*range*/) {
        return make_query(
            queue_schema(), capacity_sql::count_earlier_jobs({.queue = queue}),
            [](bool has_more) { return backend::slice_result{.has_more = has_more}; });
    }}};
}

runtime::request<queue_excess> server_queue::count_excess(core::capacity limits) const
{
    const auto to_excess = [](const std::optional<capacity_sql::count_excess_row>& row) {
        return queue_excess{static_cast<std::size_t>(row.value().jobs),
                            static_cast<std::size_t>(row.value().dead_letters)};
    };
    return make_read(
        queue_schema(),
        capacity_sql::count_excess({.queue = name_,
                                    .drops_jobs = limits.when_full == overflow_policy::drop_oldest,
                                    .max_jobs = limits.max_jobs,
                                    .max_bytes = limits.max_bytes,
                                    .max_dead_letters = limits.max_dead_letters,
                                    .clock = clock_argument()}),
        to_excess);
}

runtime::request<queue_usage> server_queue::usage() const
{
    const auto reader =
        make_read(queue_schema(), capacity_sql::find({.queue = name_}), to_capacity_status);
    return {reader, reader->result.usage};
}

runtime::request<std::optional<backend::capacity_status>>
server_queue::next_capacity_status(std::optional<backend::capacity_status> known,
                                   runtime::timeout timeout) const
{
    return std::make_shared<capacity_wait>(name_, known, timeout);
}

} // namespace skein::postgres
