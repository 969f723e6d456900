#pragma once

#include <skein/database_options.hpp>
#include <skein/export.hpp>
#include <skein/queue.hpp>
#include <skein/results.hpp>
#include <skein/transport.hpp>

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>

#include <memory>
#include <string_view>

namespace skein::memory {
class plain_engine;
} // namespace skein::memory

namespace skein::testing {

/// Transports, queues and results in plain containers, without SQLite, for unit tests.
///
///     const auto time = std::make_shared<skein::testing::manual_clock>();
///     const skein::testing::memory_engine engine{executor, {.clock = time}};
///     const skein::queue emails = engine.queue("emails");
///
/// The handles are the same types that a `database` makes, and `skein::run` and `drain` work on
/// them. They behave the same, except that there are no transactions and no observers, and that
/// nothing outlives the engine or is shared with another one. Each call scans all the data: use it
/// for dozens of jobs, not thousands. If a test needs transactions or other features of a database,
/// use a `memory_database`.
///
/// `close()` or the destructor closes it; after that, operations of its handles end with
/// `errc::closed`. Its executor's context may end before or after it.
///
/// Thread-safety: safe from any thread.
class SKEIN_EXPORT memory_engine {
public:
    /// Makes an empty engine whose operations run on `executor`.
    ///
    /// `options`: it uses `log` and `clock`, and ignores those that concern a file.
    /// Throws: `errc::invalid_argument` for an `observer`, which it would never call.
    explicit memory_engine(const asio::any_io_executor& executor,
                           const database_options& options = {});
    memory_engine(const memory_engine&) = delete;
    memory_engine& operator=(const memory_engine&) = delete;
    ~memory_engine();

    /// Return handles like those of `database`.
    ///
    /// Throws: `errc::invalid_argument` for invalid options.
    [[nodiscard]] skein::transport transport(const transport_options& options = {}) const;
    [[nodiscard]] skein::queue queue(std::string_view name,
                                     const queue_options& options = {}) const;
    [[nodiscard]] skein::results results() const;

    /// Ends all waiting operations with `errc::closed`. Idempotent.
    ///
    /// Returns: nothing, once nothing is running.
    /// Cancellation: none.
    [[nodiscard]] asio::awaitable<void> close() const;

private:
    std::shared_ptr<memory::plain_engine> engine_;
};

} // namespace skein::testing
