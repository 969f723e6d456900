#pragma once

#include <skein/asio.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <string>

namespace skein::platform {

/// Signals writes to a database's write-ahead log. A signal is only a hint: it precedes the commit,
/// may be caused by our own commit or by a transaction that never commits, and may be lost.
///
/// Like an alarm, it is used on one executor, and must be destroyed before that executor's context.
class wal_hint {
public:
    wal_hint() noexcept { ++count_; }
    wal_hint(const wal_hint&) = delete;
    wal_hint& operator=(const wal_hint&) = delete;
    virtual ~wal_hint() { --count_; }

    /// Watches the log, without opening it. Throws `std::system_error`.
    [[nodiscard]] static std::unique_ptr<wal_hint> make(const asio::any_io_executor& executor,
                                                        const std::string& log);

    /// The number of hints in this process.
    [[nodiscard]] static int count() noexcept { return count_; }

    /// Calls `on_write` once, on the executor, when the log has been written to since the last
    /// `take`. Spurious calls are possible.
    virtual void await(std::function<void()> on_write) = 0;

    /// Cancels the pending call of `on_write`.
    virtual void cancel() noexcept = 0;

    /// Consumes all signals so far. Returns whether there were any.
    virtual bool take() noexcept = 0;

private:
    static inline std::atomic<int> count_ = 0;
};

} // namespace skein::platform
