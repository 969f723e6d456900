#pragma once

#include "backend/lock.hpp"
#include "backend/queue.hpp"
#include "backend/rate_limit.hpp"
#include "backend/results.hpp"
#include "backend/scheduler.hpp"
#include "backend/stream.hpp"
#include "backend/transport.hpp"
#include "backend/worker_registry.hpp"
#include "backend/workflows.hpp"
#include "runtime/engine.hpp"
#include "runtime/io_thread.hpp"
#include "runtime/operation.hpp"

#include <skein/asio.hpp>
#include <skein/database.hpp>

#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace skein::backend {

// The contract between the public classes and an engine.
//
// An engine derives from `runtime::engine`, which runs operations, and implements `driver`, which
// creates the object behind each public handle: `queue`, `results`, `transport`, `topic`,
// `channel`, `named_lock`, `rate_limit` and `scheduler`. tests/model/memory is a small example.
// These rules hold for all of those interfaces:
//
// - A function that returns a `runtime::request` only creates an operation, and may be called on
//   any thread. The caller submits the operation, or runs it inside a user's transaction.
// - An operation is atomic. If it fails, it has had no effect, unless the error is
//   `errc::outcome_unknown`. Operations that are in flight together may take effect in any order.
// - Work on an unbounded number of rows is a `bulk_operation`, whose loop is in api/bulk.cpp.
// - Arguments have already been checked, and an operation owns its arguments.
// - A function without a comment implements its public counterpart in include/skein, whose
//   documentation is the specification.

/// The groups of tables that an engine creates on first use. Those of steps and dependencies come
/// with `signals`.
enum class feature {
    jobs,
    finished_jobs,
    unique_keys,
    notifications,
    streams,
    rate_limits,
    signals
};

/// Tells `database::read` from `database::read_long`.
enum class read_kind { brief, lengthy };

/// What an engine contributes to `database::check`.
struct storage_check {
    std::vector<finding> findings;
    std::optional<inventory> contents; ///< absent if a finding says why it cannot be read
};

/// The entry point of an engine, and the object behind a `database` handle.
///
/// A driver does not keep the database open; only the `database_owner` does.
class driver {
public:
    /// Opens an engine that runs on `strand`.
    using factory =
        std::function<std::shared_ptr<const driver>(const asio::any_io_executor& strand)>;

    driver(const driver&) = delete;
    driver& operator=(const driver&) = delete;
    virtual ~driver() = default;

    /// Opens a database on a strand over the user's executor.
    [[nodiscard]] static database make_database(const asio::any_io_executor& executor,
                                                const factory& open);
    /// Opens a database on a dedicated thread.
    [[nodiscard]] static database make_database(runtime::io_thread::idle_mode idling,
                                                const factory& open);

    [[nodiscard]] static const driver& of(const database& handle) noexcept;

    [[nodiscard]] const std::shared_ptr<runtime::engine>& engine() const noexcept
    {
        return engine_;
    }
    [[nodiscard]] virtual engine_kind kind() const noexcept = 0;

    // The objects behind the handles. Creating one does not access the database.

    [[nodiscard]] virtual std::shared_ptr<const transport>
    make_transport(transport_settings settings) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const queue>
    make_queue(std::string name, queue_defaults settings) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const results> make_results() const = 0;
    [[nodiscard]] virtual std::shared_ptr<const named_lock>
    make_lock(lock_settings settings) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const topic> make_topic(std::string name) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const channel> make_channel(std::string name) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const rate_limit>
    make_rate_limit(rate_limit_settings settings) const = 0;
    [[nodiscard]] virtual std::shared_ptr<const scheduler> make_scheduler() const = 0;
    [[nodiscard]] virtual std::shared_ptr<const worker_registry> make_registry() const = 0;
    /// Null if the engine has none.
    [[nodiscard]] virtual std::shared_ptr<const workflows> make_workflows() const { return {}; }

    // Operations on the whole database.

    [[nodiscard]] virtual runtime::request<void>
    transaction(std::function<void(skein::transaction&)> work) const = 0;
    [[nodiscard]] virtual runtime::request<void> read(std::function<void(read_transaction&)> work,
                                                      read_kind length) const = 0;
    [[nodiscard]] virtual runtime::request<std::optional<job_info>>
    find_job(std::int64_t id) const = 0;
    /// Reads up to `limit` jobs of any queue and state, from `highest_id` downwards. It stops early
    /// once they have about `core::max_page_bytes`, so only an empty result means that none is
    /// left.
    [[nodiscard]] virtual runtime::request<std::vector<job_texts>>
    read_job_texts(std::int64_t highest_id, std::int64_t limit,
                   std::optional<job_state> state) const = 0;
    [[nodiscard]] virtual runtime::request<std::map<std::string, queue_counts>> queues() const = 0;
    [[nodiscard]] virtual runtime::request<std::int64_t> changed(std::int64_t seen) const = 0;
    /// Reaches the storage without writing, and without needing a table. It has no time limit.
    [[nodiscard]] virtual runtime::request<void> ping() const = 0;
    [[nodiscard]] virtual asio::awaitable<bool> has_any_tables() const = 0;
    /// Leaves out workers, totals, backlogs and overdue schedules, which api/inspection adds.
    [[nodiscard]] virtual asio::awaitable<inventory> inspect() const = 0;
    [[nodiscard]] virtual asio::awaitable<storage_check> check() const = 0;
    /// If a transaction keeps all other writers out, returns a number that changes with each
    /// commit.
    [[nodiscard]] virtual asio::awaitable<std::optional<std::uint32_t>> find_open_write() const
    {
        co_return std::nullopt;
    }
    /// The operation is empty if the engine notices every deletion of a job.
    [[nodiscard]] virtual bulk_operation repair_queues() const { return {}; }

    // Operations for maintenance. Times are in seconds.

    /// Whether a feature's tables exist. Maintenance asks first, because the operations below may
    /// create missing tables.
    [[nodiscard]] virtual runtime::request<bool> has_tables(feature tables) const = 0;
    [[nodiscard]] virtual runtime::request<std::vector<std::string>>
    queues_with_dead_letters() const = 0;
    /// The queues that have `queue_settings::on_death`.
    [[nodiscard]] virtual runtime::request<std::vector<std::string>>
    queues_with_notices() const = 0;
    [[nodiscard]] virtual runtime::request<std::vector<std::string>> topics() const = 0;

    /// Stops the cleanups that writes do for `notifications` or `rate_limits`; see
    /// core/retention.hpp. Returns false if they were stopped already.
    [[nodiscard]] virtual runtime::request<bool> stop_cleanup(feature rows) const = 0;
    /// Removes the finished jobs whose retention period has passed.
    [[nodiscard]] virtual bulk_operation prune_finished_jobs() const = 0;
    /// Removes the unique keys whose period has passed.
    [[nodiscard]] virtual bulk_operation prune_unique_keys() const = 0;
    [[nodiscard]] virtual bulk_operation
    prune_notifications(core::retention_limits limits) const = 0;
    [[nodiscard]] virtual bulk_operation prune_rate_limits(std::int64_t older_than) const = 0;
    /// Gives free pages back to the file system, and counts them. It needs no tables. The operation
    /// is empty if the engine leaves this work to a server.
    [[nodiscard]] virtual bulk_operation shrink() const { return {}; }

protected:
    explicit driver(std::shared_ptr<runtime::engine> engine);

private:
    const std::shared_ptr<runtime::engine> engine_;
};

/// Keeps a database open. All copies of a `database` share it, and its destructor closes the
/// engine.
class database_owner {
public:
    /// `thread` runs the engine. It is null if the engine runs on the user's executor.
    database_owner(std::shared_ptr<runtime::io_thread> thread, const asio::any_io_executor& strand,
                   const backend::driver::factory& open);
    database_owner(const database_owner&) = delete;
    database_owner& operator=(const database_owner&) = delete;
    ~database_owner();

    [[nodiscard]] const std::shared_ptr<const backend::driver>& driver() const noexcept
    {
        return driver_;
    }

private:
    // Declared first and so destroyed last, because it runs the close operation. Each
    // `runtime::engine_hold` shares it.
    std::shared_ptr<runtime::io_thread> thread_;
    std::shared_ptr<runtime::operation> closing_ = std::make_shared<runtime::operation>();
    std::future<void> closed_;
    std::shared_ptr<const backend::driver> driver_;
};

} // namespace skein::backend
