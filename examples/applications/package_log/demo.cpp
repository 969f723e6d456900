#include "demo.hpp"

#include "publisher.hpp"
#include "queue.hpp"
#include "rethrow.hpp"
#include "scratch_schema.hpp"
#include "temporary_directory.hpp"
#include "worker_process.hpp"

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/signal_set.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>

#include <array>
#include <csignal>
#include <optional>
#include <string>

namespace package_log {
namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

/// If nothing at all is processed for this long, the missing events are lost.
constexpr auto timeout = 30s;

class demo {
public:
    demo(const log_file& log, progress_bar& bar, const std::string& server)
        : log_(log), bar_(bar),
          where_(server.empty() ? (directory_.path() / "packages.db").string() : server)
    {
    }

    outcome run();

private:
    asio::awaitable<void> direct();
    asio::awaitable<void> start_workers();
    asio::awaitable<void> kill_a_worker();
    asio::awaitable<void> watch_until(std::size_t processed);
    asio::awaitable<void> look();
    asio::awaitable<void> count();
    asio::awaitable<void> pause();
    [[nodiscard]] bool is_over() const;

    const log_file& log_;
    progress_bar& bar_;
    outcome outcome_;

    // The order matters: signals are handled before there is something to clean up; at the end the
    // workers go first, then the schema, then the database closes, then its directory is removed.
    asio::io_context context_;
    asio::signal_set signals_{context_, SIGINT, SIGTERM, SIGHUP};
    temporary_directory directory_;
    const std::string where_;
    const skein::database db_ = skein::open(where_, database_options);
    const scratch_schema schema_{db_};
    std::array<std::optional<worker_process>, ledger::workers.size()> workers_;

    steady::time_point last_progress_;
};

outcome demo::run()
{
    std::optional<int> signal;
    signals_.async_wait([&](asio::error_code failure, int number) {
        if (!failure) {
            signal = number;
            context_.stop();
        }
    });
    asio::co_spawn(context_, direct(), rethrow);
    context_.run();
    if (signal) {
        throw interrupted{*signal};
    }
    return outcome_;
}

asio::awaitable<void> demo::direct()
{
    co_await db_.transaction(&ledger::create);
    co_await start_workers();

    const auto begin = last_progress_ = steady::now();
    const std::size_t all = log_.entries.size();
    start_publishing(context_, db_.transport(queue_options), log_.entries, outcome_.published);
    co_await watch_until(all / 2);
    co_await kill_a_worker();
    co_await watch_until(all);
    outcome_.elapsed = steady::now() - begin;

    for (auto& worker : workers_) {
        worker->stop();
    }
    co_await count();
    signals_.cancel();
}

asio::awaitable<void> demo::start_workers()
{
    for (std::size_t i = 0; i < workers_.size(); ++i) {
        workers_[i].emplace(where_, ledger::workers[i]);
    }
    for (std::size_t present = 0; present < workers_.size();) {
        co_await pause();
        present = co_await db_.read(&ledger::count_signed_in);
    }
}

/// Kills the worker that holds the most events. Picks again if it has just finished them all.
asio::awaitable<void> demo::kill_a_worker()
{
    while (outcome_.in_hand == 0 && !is_over()) {
        co_await look();
        const ledger::shares before = co_await db_.read(&ledger::in_hand);
        const std::size_t victim = before[1] > before[0] ? 1 : 0;
        if (before[victim] > 0) {
            workers_[victim]->kill();
            const ledger::shares left = co_await db_.read(&ledger::in_hand);
            outcome_.killed = victim;
            outcome_.in_hand = left[victim];
            workers_[victim].emplace(where_, ledger::workers[victim]);
            bar_.remark(ledger::workers[victim] + " killed and restarted");
        }
    }
}

asio::awaitable<void> demo::watch_until(std::size_t processed)
{
    while (outcome_.progress.total() < processed && !is_over()) {
        co_await look();
    }
}

/// Pauses first, so that the loops around it do not spin.
asio::awaitable<void> demo::look()
{
    co_await pause();
    const ledger::progress now = co_await db_.read(&ledger::measure);
    if (now.total() != outcome_.progress.total()) {
        outcome_.progress = now;
        last_progress_ = steady::now();
        bar_.show(now);
    }
}

bool demo::is_over() const
{
    return outcome_.progress.total() >= log_.entries.size() ||
           steady::now() - last_progress_ > timeout;
}

asio::awaitable<void> demo::count()
{
    outcome_.totals = co_await db_.read(&ledger::count);
    outcome_.states = co_await db_.read(&ledger::states);
}

/// A worker that ends during the pause has failed.
asio::awaitable<void> demo::pause()
{
    asio::steady_timer timer(context_, 10ms);
    co_await timer.async_wait(asio::use_awaitable);
    for (auto& worker : workers_) {
        worker->check();
    }
}

} // namespace

outcome run_demo(const log_file& log, progress_bar& bar, const std::string& server)
{
    return demo(log, bar, server).run();
}

} // namespace package_log
