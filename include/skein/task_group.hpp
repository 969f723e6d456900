#pragma once

#include <skein/asio.hpp>
#include <skein/detail/shared_function.hpp>
#include <skein/export.hpp>

#include <functional>
#include <memory>
#include <stop_token>
#include <type_traits>
#include <utility>

namespace skein::worker {

class running_tasks;
using task_function = std::function<asio::awaitable<void>(std::stop_token)>;

} // namespace skein::worker

namespace skein::inline v1_0 {

/// Runs several tasks together until they are stopped: workers, schedulers, relays, and any other
/// coroutine that takes a `std::stop_token`.
///
///     skein::task_group tasks;
///     tasks.start([&](std::stop_token stop) { return skein::run(emails, send, stop); });
///     tasks.start([&](std::stop_token stop) { return db.scheduler().run(stop); });
///     co_await tasks.join(); // until request_stop(), or until one of them fails
///
/// A stop fires the tasks' tokens and does nothing else, as with `std::jthread`. So **a task that
/// ignores its token does not end.** Pass the token to `run`, a relay, the scheduler or
/// maintenance, and wrap any other wait in `until`.
///
/// Each task runs on a strand of its own, so it may use Asio's `||` and `&&` on any executor.
/// Different tasks run in parallel if the executor has several threads, and so do the handlers of a
/// `run` and the tasks of another group that a task awaits.
///
/// When a task throws, the others are asked to stop, and `join` rethrows that first failure once
/// all have ended. When a task returns, the others continue.
///
/// All functions are safe from any thread.
class SKEIN_EXPORT task_group {
public:
    /// Makes a group whose tasks begin when `join` is awaited, on the executor of that coroutine.
    /// So they never outlive what they refer to.
    task_group();

    /// Makes a group whose tasks begin at once, on `executor`.
    explicit task_group(asio::any_io_executor executor);

    task_group(const task_group&) = delete;
    task_group& operator=(const task_group&) = delete;

    /// Requests a stop, but does not wait for it. Running tasks end on their own, and what they
    /// refer to must live until then: await `join` first. Tasks that have not begun never will,
    /// unless a `join` waits.
    ~task_group();

    /// Adds a task.
    ///
    /// `task`: called with a stop token, returns `asio::awaitable<void>`. It may itself be a
    /// coroutine, and is kept until the coroutine has ended. If it throws, the task has failed, and
    /// `join` rethrows the failure. A task that is added after a stop is still called, with a token
    /// that already requests the stop.
    template <class Task>
    void start(Task&& task)
    {
        using function = std::decay_t<Task>;
        static_assert(std::is_invocable_r_v<asio::awaitable<void>, function&, std::stop_token>,
                      "a task takes a std::stop_token and returns asio::awaitable<void>: "
                      "[&](std::stop_token stop) { return skein::run(queue, handler, stop); }");
        add(detail::shared_function(std::forward<Task>(task)));
    }

    /// Asks all tasks to stop, and returns at once.
    void request_stop() noexcept;

    /// Waits until all tasks have ended, including those started meanwhile.
    ///
    /// Throws: the first failure of a task; after a stop, a task's `operation_aborted` is not a
    /// failure. `errc::invalid_argument` while another `join` of the group waits. A stop is final,
    /// so if anything but `request_stop` has stopped the group, each later `join` throws
    /// `operation_aborted`.
    /// Cancellation: every type stops the tasks. `join` waits for them, and then throws
    /// `operation_aborted`, unless a task has failed.
    [[nodiscard]] asio::awaitable<void> join();

private:
    void add(worker::task_function task);

    std::shared_ptr<worker::running_tasks> tasks_;
};

} // namespace skein::inline v1_0
