// A long job: it reads its tenant from its headers, reports progress, and resumes from its
// checkpoint after a failed attempt.

#include "rethrow.hpp"
#include "temporary_directory.hpp"

#include <skein/json.hpp>
#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>

using namespace std::chrono_literals;

// The first attempt fails at the fourth of five pages. The second one resumes there.
asio::awaitable<void> import(skein::job& job)
{
    constexpr int pages = 5;
    for (int page = job.checkpoint<int>().value_or(0); page < pages; ++page) {
        if (page == 3 && job.attempt() == 1) {
            throw std::runtime_error("the server does not answer");
        }
        std::cout << "tenant " << job.headers().at("tenant") << ": page " << page + 1 << '\n';
        job.set_progress(double(page + 1) / pages, "page " + std::to_string(page + 1));
        const int done = page + 1;
        const bool is_ours = co_await job.save_checkpoint(done);
        if (!is_ours) {
            co_return; // another worker has it now
        }
    }
}

// Any process that uses the database can do this.
asio::awaitable<void> follow(skein::results results, std::int64_t id)
{
    std::optional<skein::job_progress> progress;
    while ((progress = co_await results.next_progress(id, progress))) {
        std::cout << "at least " << progress->fraction * 100 << " % are done\n";
    }
}

asio::awaitable<void> use(skein::database db, std::stop_source& stopper)
{
    const skein::queue imports = db.queue("imports");
    const skein::headers metadata{{"tenant", "7"}};
    const auto job = co_await imports.enqueue("null", {.headers = &metadata});
    co_await follow(db.results(), job.id);
    stopper.request_stop();
}

int main(int argc, char* argv[])
{
    const temporary_directory directory(argc, argv);
    asio::io_context io;
    const skein::database db(directory.path() / "imports.db");
    std::stop_source stopper;
    asio::co_spawn(
        io,
        skein::run(db.queue("imports"), import, {.backoff = {.initial = 1s}}, stopper.get_token()),
        rethrow);
    asio::co_spawn(io, use(db, stopper), rethrow);
    io.run();
    return EXIT_SUCCESS;
}
