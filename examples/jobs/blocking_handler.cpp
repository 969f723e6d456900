// CPU-heavy work: a plain function runs on a thread pool, and gives up when its stop token fires.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <stop_token>

using namespace std::chrono_literals;

bool is_prime(std::int64_t number)
{
    for (std::int64_t divisor = 2; divisor * divisor <= number; ++divisor) {
        if (number % divisor == 0) {
            return false;
        }
    }
    return true;
}

// The token fires at the time limit, at a request to stop the job, when the lease is lost, and when
// the worker shuts down.
std::int64_t count_primes(std::int64_t limit, const std::stop_token& stop)
{
    std::int64_t primes = 0;
    for (std::int64_t number = 2; number < limit; ++number) {
        if (stop.stop_requested()) {
            break; // the worker knows that the count is incomplete, and does not store it
        }
        primes += is_prime(number) ? 1 : 0;
    }
    return primes;
}

asio::awaitable<void> enqueue_and_wait(skein::database db, std::stop_source stopper)
{
    const skein::queue counts = db.queue("counts");
    const skein::results results = db.results();
    const auto endless = co_await counts.enqueue("1000000000000", {.max_attempts = 1});
    const auto small = co_await counts.enqueue("1000");

    const skein::job_end first = co_await results.wait(small.id);
    std::cout << "primes below 1000: " << first.result.value() << '\n';
    const skein::job_end second = co_await results.wait(endless.id);
    std::cout << "primes below a trillion: " << second.last_error.value() << '\n';
    stopper.request_stop();
}

/// Throws a coroutine's exception out of `io_context::run`. `asio::detached` would swallow it.
void rethrow(std::exception_ptr failure)
{
    if (failure) {
        std::rethrow_exception(failure);
    }
}

int main()
{
    asio::thread_pool pool(2);
    asio::io_context io;
    const skein::database db("blocking_handler.db");
    const std::stop_source stopper;

    const auto handler = skein::blocking(pool, count_primes);
    asio::co_spawn(io,
                   skein::run(db.queue("counts"), handler, {.concurrency = 2, .time_limit = 1s},
                              stopper.get_token()),
                   rethrow);
    asio::co_spawn(io, enqueue_and_wait(db, stopper), rethrow);
    io.run();
}
