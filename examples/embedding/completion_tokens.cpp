// Every operation is an awaitable. In a coroutine, await it. Everywhere else, asio::co_spawn turns
// it into whatever a completion token asks for: a future, a callback, or a part of something
// larger.

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/experimental/parallel_group.hpp>
#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#if ASIO_VERSION < 102400
#include <asio/experimental/deferred.hpp>
using asio::experimental::deferred;
#else
#include <asio/deferred.hpp>
using asio::deferred;
#endif

#include <array>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <future>
#include <iostream>

/// A future: `get` waits, and throws what the operation throws.
void work_with_futures(asio::thread_pool& pool, const skein::queue& emails)
{
    asio::co_spawn(pool, emails.enqueue(R"({"to":"ann"})"), asio::use_future).get();
    skein::job job = asio::co_spawn(pool, emails.claim(), asio::use_future).get();
    std::cout << "by future: " << job.payload() << '\n';
    asio::co_spawn(pool, job.ack(), asio::use_future).get();
}

/// A callback: it gets the exception, if any, and the result.
void enqueue_with_a_callback(asio::thread_pool& pool, const skein::queue& emails,
                             std::promise<std::int64_t>& done)
{
    const auto on_enqueued = [&done](std::exception_ptr failure, skein::enqueued_job job) {
        if (failure) {
            done.set_exception(failure);
        } else {
            done.set_value(job.id);
        }
    };
    asio::co_spawn(pool, emails.enqueue(R"({"to":"ben"})"), on_enqueued);
}

/// A parallel group: several operations at once, and one answer.
void count_queues_together(asio::thread_pool& pool, const skein::queue& emails,
                           const skein::queue& letters, std::promise<std::size_t>& done)
{
    const auto add = [&done](std::array<std::size_t, 2> /*order*/, std::exception_ptr first_failure,
                             skein::queue_counts first, std::exception_ptr second_failure,
                             skein::queue_counts second) {
        if (first_failure || second_failure) {
            done.set_exception(first_failure ? first_failure : second_failure);
        } else {
            done.set_value(first.pending + second.pending);
        }
    };
    asio::experimental::make_parallel_group(asio::co_spawn(pool, emails.counts(), deferred),
                                            asio::co_spawn(pool, letters.counts(), deferred))
        .async_wait(asio::experimental::wait_for_all(), add);
}

/// A coroutine with a concrete executor cannot await one with `any_io_executor` directly.
using fast_executor = asio::io_context::executor_type;

asio::awaitable<void, fast_executor> work_on_a_concrete_executor(skein::queue emails)
{
    constexpr asio::use_awaitable_t<fast_executor> awaited;
    const fast_executor executor = co_await asio::this_coro::executor;
    skein::job job = co_await asio::co_spawn(executor, emails.claim(), awaited);
    std::cout << "on a concrete executor: " << job.payload() << '\n';
    co_await asio::co_spawn(executor, job.ack(), awaited);
}

int main()
{
    asio::thread_pool pool(1);
    const skein::database db("completion_tokens.db");
    const skein::queue emails = db.queue("emails");
    work_with_futures(pool, emails);

    std::promise<std::int64_t> enqueued;
    enqueue_with_a_callback(pool, emails, enqueued);
    std::cout << "by callback: job " << enqueued.get_future().get() << '\n';

    std::promise<std::size_t> counted;
    count_queues_together(pool, emails, db.queue("letters"), counted);
    const std::size_t waiting = counted.get_future().get();
    std::cout << "both queues: " << waiting << " job\n";

    asio::io_context io;
    auto worked = asio::co_spawn(io, work_on_a_concrete_executor(emails), asio::use_future);
    io.run();
    worked.get();
    pool.join();
}
