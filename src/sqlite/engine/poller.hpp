#pragma once

#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/wait_queue.hpp"

#include <skein/clock.hpp>
#include <skein/error.hpp>

#include <string>
#include <utility>

namespace skein::sqlite::engine {

/// Polls the dirty wait queues without the write lock, and puts those that find nothing to sleep.
/// Keeps references to its arguments. Used on the strand only.
///
/// Throws `sqlite::api_error` if another process prevents reading. Any other error fails only the
/// queue that met it.
class poller {
public:
    poller(wait_list& waiters, store::file_tables& tables, skein::clock& clock, std::string file);

    /// Whether any queue has work for a batch.
    [[nodiscard]] bool any_has_work();

    /// Serves the queues that only read. They see committed data, so a failed batch does not affect
    /// them.
    void serve_readers();

    /// Fails the queues that need to write, when nothing can be written. The others keep waiting.
    void fail_writers(const error& reason);

private:
    bool poll_or_fail(wait_queue& queue);
    bool poll(wait_queue& queue);
    std::pair<poll_result, clock::wall_time> look_for_work(const wait_queue& queue);
    void serve_all(wait_queue& queue);

    wait_list& waiters_;
    store::file_tables& tables_;
    skein::clock& clock_;
    const std::string file_;
    sqlite::statement begin_read_;
};

} // namespace skein::sqlite::engine
