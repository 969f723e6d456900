// skein beside another event loop, such as that of a GUI. The coroutines run on a background
// thread, and post their results to the main thread, which never waits for the database.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/thread_pool.hpp>

#include <condition_variable>
#include <exception>
#include <functional>
#include <iostream>
#include <mutex>
#include <queue>
#include <stop_token>
#include <string>
#include <utility>

/// Stands in for the loop of your framework. Only `post` may be called from other threads.
class event_loop {
public:
    void post(std::function<void()> call)
    {
        const std::lock_guard lock(mutex_);
        calls_.push(std::move(call));
        has_calls_.notify_one();
    }

    void run()
    {
        while (!has_quit_) {
            std::unique_lock lock(mutex_);
            has_calls_.wait(lock, [this] { return !calls_.empty(); });
            const std::function<void()> call = std::move(calls_.front());
            calls_.pop();
            lock.unlock();
            call();
        }
    }

    void quit() { has_quit_ = true; }

private:
    std::mutex mutex_;
    std::condition_variable has_calls_;
    std::queue<std::function<void()>> calls_;
    bool has_quit_ = false;
};

asio::awaitable<std::string> export_document(std::string /*name*/)
{
    co_return R"({"pages":3})";
}

asio::awaitable<std::string> request_export(skein::database db)
{
    const skein::enqueued_job job = co_await db.queue("exports").enqueue(R"("report")");
    const skein::job_end end = co_await db.results().wait(job.id);
    co_return end.result.value();
}

int main()
{
    event_loop loop;

    asio::thread_pool background(1);
    const skein::database db("event_loop.db");
    std::stop_source stopper;
    std::exception_ptr worker_failure;

    const auto on_stopped = [&](std::exception_ptr failure) {
        worker_failure = std::move(failure);
        loop.post([&loop] { loop.quit(); });
    };
    asio::co_spawn(background,
                   skein::run(db.queue("exports"), export_document, stopper.get_token()),
                   on_stopped);

    // Stands in for a window that shows the result, and that the user then closes.
    const auto show = [&](const std::string& text) {
        std::cout << text << '\n';
        stopper.request_stop();
    };

    asio::co_spawn(background, request_export(db),
                   [&](const std::exception_ptr& failure, const std::string& result) {
                       const std::string text = failure ? "The export has failed." : result;
                       loop.post([&show, text] { show(text); });
                   });

    loop.run();
    skein::sync_wait(db.close()); // ends the calls that still wait, with errc::closed
    background.join();
    if (worker_failure) {
        std::rethrow_exception(worker_failure);
    }
}
