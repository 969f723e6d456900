// A long job: it reads its tenant from its headers, reports progress, and resumes from its
// checkpoint after a failed attempt.

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <format>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <stop_token>

using namespace std::chrono_literals;

// The first attempt fails at the fourth of five pages. The second one resumes there.
asio::awaitable<void> import_pages(skein::job& job)
{
    constexpr int pages = 5;
    for (int page = job.checkpoint<int>().value_or(0); page < pages; ++page) {
        if (page == 3 && job.attempt() == 1) {
            throw std::runtime_error("the server does not answer");
        }
        std::cout << "tenant " << job.headers().at("tenant") << ": page " << page + 1 << '\n';
        job.set_progress(double(page + 1) / pages, std::format("page {}", page + 1));
        if (!co_await job.save_checkpoint(page + 1)) {
            co_return; // another worker has the job now
        }
    }
}

// Any process that uses the database can follow the progress of a job.
asio::awaitable<void> follow(skein::results results, std::int64_t id)
{
    std::optional<skein::job_progress> shown;
    while (const auto progress = co_await results.next_progress(id, shown)) {
        std::cout << "at least " << progress->fraction * 100 << " % done\n";
        shown = progress;
    }
}

asio::awaitable<void> start_import(skein::database db, std::stop_source& stopper)
{
    const skein::queue imports = db.queue("imports");
    const auto job = co_await imports.enqueue("null", {.headers = {{"tenant", "7"}}});
    co_await follow(db.results(), job.id);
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
    asio::io_context io;
    const skein::database db("long_job.db");
    std::stop_source stopper;
    asio::co_spawn(io,
                   skein::run(db.queue("imports"), import_pages, {.backoff = {.initial = 1s}},
                              stopper.get_token()),
                   rethrow);
    asio::co_spawn(io, start_import(db, stopper), rethrow);
    io.run();
}
