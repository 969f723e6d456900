#pragma once

#include <skein/asio.hpp>
#include <skein/export.hpp>

namespace skein::runtime {
class engine;
}

namespace skein::inline v1_0 {

/// What a database shares with its queues, transports, streams and other handles.
class SKEIN_EXPORT database_handle {
public:
    /// Returns an executor for coroutines that use this handle, as Asio's I/O objects do:
    ///
    ///     asio::co_spawn(emails.get_executor(), emails.claim(), asio::use_future);
    ///
    /// Returns: the executor that the database was opened with. If the database has its own thread,
    /// nothing else may run on that thread, so the function returns `asio::system_executor`, which
    /// runs on several threads. It also returns the system executor after your context has been
    /// destroyed. Let coroutines on the system executor end before `main` returns, and do not use
    /// it after a fork: its threads are gone then.
    /// Throws: `errc::forked` in a child process.
    /// Threads: safe from any thread.
    [[nodiscard]] asio::any_io_executor get_executor() const;

protected:
    /// The derived class keeps `engine` alive.
    explicit database_handle(const runtime::engine& engine) noexcept : engine_(&engine) {}
    database_handle(const database_handle&) = default;
    database_handle& operator=(const database_handle&) = default;
    ~database_handle() = default;

private:
    const runtime::engine* engine_;
};

} // namespace skein::inline v1_0
