// A service with several tasks: a worker for jobs of two kinds, with a middleware that times them,
// and the schedules. They run together until a signal stops them or one of them fails.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <exception>
#include <functional>
#include <iostream>
#include <memory>
#include <stop_token>
#include <string>
#include <utility>

using namespace std::chrono_literals;

struct email {
    static constexpr skein::job_kind kind{.name = "email", .max_attempts = 5, .time_limit = 30s};
    std::string to;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to)

struct invoice {
    static constexpr skein::job_kind kind{
        .name = "invoice", .priority = 1, .backoff = [](std::int64_t failures) {
            return failures * 10min;
        }};
    int number = 0;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(invoice, number)

struct receipt {
    std::string text;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(receipt, text)

asio::awaitable<receipt> deliver(email outgoing)
{
    co_return receipt{"sent to " + outgoing.to};
}

class accountant {
public:
    asio::awaitable<receipt> bill(invoice unpaid) const
    {
        co_return receipt{heading_ + std::to_string(unpaid.number)};
    }

private:
    std::string heading_ = "billed number ";
};

/// Logs on destruction how long a job took.
class stopwatch {
public:
    explicit stopwatch(std::string kind) : kind_(std::move(kind)) {}
    stopwatch(const stopwatch&) = delete;
    stopwatch& operator=(const stopwatch&) = delete;
    ~stopwatch()
    {
        const std::chrono::duration<double, std::milli> time = clock::now() - start_;
        std::clog << kind_ << " took " << time.count() << " ms\n";
    }

private:
    using clock = std::chrono::steady_clock;
    const std::string kind_;
    const clock::time_point start_ = clock::now();
};

const auto timed = [](skein::job& job, const auto& next) -> asio::awaitable<void> {
    const stopwatch watch(job.kind()); // its destructor also runs when the handler throws
    co_await next();
};

asio::awaitable<void> enqueue_and_wait(skein::database db)
{
    const skein::queue work = db.queue("work");
    const auto first = co_await work.enqueue(email{"ann@example.org"});
    const auto second = co_await work.enqueue(invoice{7});
    for (const skein::enqueued_job& job : {first, second}) {
        const skein::job_end end = co_await db.results().wait(job.id);
        std::cout << end.value<receipt>().text << '\n';
    }
    std::raise(SIGTERM); // as an administrator would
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
    asio::io_context io;
    const skein::database db("kinds_and_tasks.db");

    const auto bill = std::bind_front(&accountant::bill, std::make_shared<accountant>());
    const auto by_kind = skein::handlers(deliver, bill);
    skein::task_group tasks;
    tasks.start([&](std::stop_token stop) {
        return skein::run(db.queue("work"), skein::around(timed, by_kind), stop);
    });
    tasks.start([&](std::stop_token stop) { return db.scheduler().run(stop); });

    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { tasks.request_stop(); });

    asio::co_spawn(io, tasks.join(), rethrow);
    asio::co_spawn(io, enqueue_and_wait(db), rethrow);
    io.run();
}
