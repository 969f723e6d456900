#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/caller.hpp"
#include "runtime/errors.hpp"
#include "runtime/task_strand.hpp"

#include <skein/detail/defer_errors.hpp>
#include <skein/error.hpp>
#include <skein/task_group.hpp>

#include <atomic>
#include <cstddef>
#include <exception>
#include <memory>
#include <mutex>
#include <stop_token>
#include <utility>
#include <vector>

namespace skein::worker {

/// The state behind a `task_group`. Thread-safe.
class running_tasks : public std::enable_shared_from_this<running_tasks> {
public:
    using shared_executor = std::shared_ptr<const asio::any_io_executor>;

    /// `own_executor` is null if the tasks run on the executor that awaits `join`.
    explicit running_tasks(shared_executor own_executor)
        : own_executor_(std::move(own_executor)), executor_(own_executor_)
    {
    }

    void add(task_function task);

    /// The owner's request. Only after this do tasks that were cut short count as a success.
    void request_stop() noexcept
    {
        has_owner_stopped_ = true;
        stop_tasks();
    }
    void stop_tasks() noexcept { stopper_.request_stop(); }

    /// Starts the queued tasks on `executor`, unless the group already has one. The group uses it
    /// for as long as the caller keeps it alive.
    void borrow(const shared_executor& executor);

    // For `runtime::await_run`.

    void start(std::unique_ptr<runtime::caller> waiter);
    void cancel() noexcept;

private:
    void begin(const asio::any_io_executor& executor, task_function task);
    void on_ended(std::exception_ptr failure);
    [[nodiscard]] std::exception_ptr end_join() noexcept;
    [[nodiscard]] bool is_interruption(const std::exception_ptr& failure) const;

    const shared_executor own_executor_;
    std::stop_source stopper_;
    std::atomic<bool> has_owner_stopped_ = false;
    std::mutex mutex_; ///< guards the members below
    std::weak_ptr<const asio::any_io_executor> executor_;
    std::vector<task_function> unstarted_; ///< queued while there is no executor
    std::size_t running_ = 0;
    std::exception_ptr failure_; ///< the first failure
    std::unique_ptr<runtime::caller> joining_;
    bool is_join_cancelled_ = false;
};

namespace {

/// Keeps the function object alive until its coroutine ends. If calling it throws, the task fails.
asio::awaitable<void> run_task(task_function task, std::stop_token stop)
{
    auto work = task(std::move(stop));
    co_await std::move(work);
}

} // namespace

void running_tasks::add(task_function task)
{
    shared_executor executor;
    {
        const std::lock_guard lock(mutex_);
        executor = executor_.lock();
        if (!executor) {
            unstarted_.push_back(std::move(task));
            return;
        }
        ++running_;
    }
    begin(*executor, std::move(task));
}

void running_tasks::borrow(const shared_executor& executor)
{
    std::vector<task_function> tasks;
    {
        const std::lock_guard lock(mutex_);
        if (!executor_.expired()) {
            return;
        }
        executor_ = executor;
        tasks = std::exchange(unstarted_, {});
        running_ += tasks.size();
    }
    for (task_function& task : tasks) {
        begin(*executor, std::move(task));
    }
}

/// Starts a task that `running_` already counts.
void running_tasks::begin(const asio::any_io_executor& executor, task_function task)
{
    try {
        asio::co_spawn(runtime::make_task_strand(executor),
                       run_task(std::move(task), stopper_.get_token()),
                       [tasks = shared_from_this()](std::exception_ptr failure) {
                           tasks->on_ended(std::move(failure));
                       });
    } catch (...) {
        on_ended(std::current_exception());
    }
}

void running_tasks::on_ended(std::exception_ptr failure)
{
    const bool has_failed = failure && !is_interruption(failure);
    if (has_failed) {
        {
            const std::lock_guard lock(mutex_);
            if (!failure_) {
                failure_ = std::move(failure);
            }
        }
        stop_tasks(); // outside the lock, because it calls user code
    }
    std::unique_ptr<runtime::caller> joining;
    std::exception_ptr first;
    {
        const std::lock_guard lock(mutex_);
        --running_;
        if (running_ == 0 && joining_) {
            joining = std::move(joining_);
            first = end_join();
        }
    }
    if (joining) {
        joining->resume(std::move(first));
    }
}

/// Ends a join and returns its failure, if any. Requires the mutex. Tasks that are added later wait
/// for the next `join`, unless the group has its own executor.
std::exception_ptr running_tasks::end_join() noexcept
{
    executor_ = own_executor_;
    const bool is_aborted = std::exchange(is_join_cancelled_, false) ||
                            (stopper_.stop_requested() && !has_owner_stopped_);
    return is_aborted && !failure_ ? runtime::cancelled_failure()
                                   : std::exchange(failure_, nullptr);
}

/// Whether a task ended only because it was asked to stop.
bool running_tasks::is_interruption(const std::exception_ptr& failure) const
{
    return stopper_.stop_requested() && is_cancellation(failure);
}

void running_tasks::start(std::unique_ptr<runtime::caller> waiter)
{
    std::exception_ptr failure;
    {
        const std::lock_guard lock(mutex_);
        if (joining_) {
            failure = std::make_exception_ptr(error(errc::invalid_argument,
                                                    "join: another join is already waiting for the "
                                                    "group; only one may wait at a time"));
        } else if (running_ == 0) {
            failure = end_join();
        } else {
            joining_ = std::move(waiter);
            return;
        }
    }
    waiter->resume(std::move(failure));
}

void running_tasks::cancel() noexcept
{
    {
        const std::lock_guard lock(mutex_);
        if (!joining_) {
            return; // all tasks have ended, and the join is about to return
        }
        is_join_cancelled_ = true;
    }
    stop_tasks();
}

} // namespace skein::worker

namespace skein::inline v1_0 {

namespace {

asio::awaitable<void> wait_for_all(std::shared_ptr<worker::running_tasks> tasks)
{
    // Otherwise, a coroutine started by co_spawn ignores every type but `terminal`.
    co_await asio::this_coro::reset_cancellation_state(asio::enable_total_cancellation());
    const asio::any_io_executor current = co_await asio::this_coro::executor;
    const auto executor = std::make_shared<const asio::any_io_executor>(current);
    tasks->borrow(executor);
    co_await runtime::await_run(tasks);
}

} // namespace

task_group::task_group() : tasks_(std::make_shared<worker::running_tasks>(nullptr)) {}

task_group::task_group(asio::any_io_executor executor)
    : tasks_(std::make_shared<worker::running_tasks>(
          std::make_shared<const asio::any_io_executor>(std::move(executor))))
{
}

task_group::~task_group()
{
    tasks_->stop_tasks();
}

void task_group::add(worker::task_function task)
{
    tasks_->add(std::move(task));
}

void task_group::request_stop() noexcept
{
    tasks_->request_stop();
}

asio::awaitable<void> task_group::join()
{
    return detail::defer_errors([&] { return wait_for_all(tasks_); });
}

} // namespace skein::inline v1_0
