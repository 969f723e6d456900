// A worker as a service runs it: concurrent handlers, results, retries, dead letters, and a
// graceful shutdown on SIGTERM.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>

#include <chrono>
#include <csignal>
#include <exception>
#include <format>
#include <iostream>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

using namespace std::chrono_literals;

struct email {
    std::string to;
    std::string subject;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(email, to, subject)

struct receipt {
    std::string text;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(receipt, text)

// The return value is the job's result, stored in the commit that removes the job.
asio::awaitable<receipt> deliver(skein::job& job, email outgoing)
{
    if (outgoing.to.empty()) {
        throw skein::permanent_failure("nobody to send it to"); // a dead letter at once
    }
    if (job.attempt() == 1 && outgoing.to == "ben@example.org") {
        throw std::runtime_error("the email server does not answer"); // retried later
    }
    co_return receipt{std::format("attempt {}: sent to {}", job.attempt(), outgoing.to)};
}

asio::awaitable<void> send_greetings(skein::database db)
{
    const skein::queue emails = db.queue("emails");
    for (const char* name : {"ann@example.org", "ben@example.org", ""}) {
        const auto job = co_await emails.enqueue(email{name, "Hello"});
        const skein::job_end end = co_await db.results().wait(job.id);
        std::cout << "job " << job.id << ": "
                  << (end.died_at ? end.last_error.value_or("") : end.value<receipt>().text)
                  << '\n';
    }
    std::raise(SIGTERM); // as an administrator or a system shutdown would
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
    const skein::database db("worker.db");

    // After a signal, `run` claims no more jobs, and returns once its handlers have ended.
    std::stop_source stopper;
    asio::signal_set signals(io, SIGINT, SIGTERM);
    signals.async_wait([&](asio::error_code, int) { stopper.request_stop(); });

    const skein::worker_options options{.concurrency = 20,
                                        .backoff = {.initial = 1s, .max = 1min},
                                        .time_limit = 30s,
                                        .result_ttl = 1h};
    asio::co_spawn(io, skein::run(db.queue("emails"), deliver, options, stopper.get_token()),
                   rethrow);
    asio::co_spawn(io, send_greetings(db), rethrow);

    std::vector<std::jthread> threads;
    for (int i = 0; i < 4; ++i) {
        threads.emplace_back([&] { io.run(); });
    }
}
