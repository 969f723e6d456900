#include "command/terminal/live_view.hpp"

#include "command/failure.hpp"
#include "command/process/own_process.hpp"
#include "command/process/stop_signals.hpp"
#include "command/session.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <utility>

namespace skein::command {

namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds shortest_pause{250};
constexpr std::chrono::seconds longest_pause{1};

/// Switches to the terminal's alternate screen for the lifetime of this object.
class screen {
public:
    explicit screen(output out) : out_(out) { out_.write("\x1b[?1049h\x1b[?25l"); }
    screen(const screen&) = delete;
    screen& operator=(const screen&) = delete;
    ~screen()
    {
        try {
            out_.write("\x1b[?25h\x1b[?1049l");
        } catch (const failure&) { // NOLINT(bugprone-empty-catch): the terminal is gone
        }
    }

    void show(const std::vector<std::string>& lines) const
    {
        const std::size_t height = output_window().rows;
        std::string text = "\x1b[H";
        for (std::size_t i = 0; i < std::min(lines.size(), height); ++i) {
            text += (i == 0 ? "" : "\r\n") + lines[i] + "\x1b[K";
        }
        out_.write(text + "\x1b[J");
    }

private:
    output out_;
};

/// Passes commits from the coroutine that waits for them to the one that draws.
struct commit_signal {
    explicit commit_signal(const asio::any_io_executor& executor) : timer(executor) {}

    asio::steady_timer timer;
    bool has_commit = false;
    std::exception_ptr failure;
};

asio::awaitable<void> watch_commits(skein::database db, std::shared_ptr<commit_signal> commits)
{
    try {
        for (std::int64_t seen = 0;;) {
            seen = co_await db.changed(seen);
            commits->has_commit = true;
            commits->timer.cancel();
            asio::steady_timer pause(commits->timer.get_executor(), shortest_pause);
            co_await pause.async_wait(asio::use_awaitable);
        }
    } catch (...) {
        commits->failure = std::current_exception();
        commits->timer.cancel();
    }
}

/// Waits until the next frame is due. Returns whether there was a commit since the last one.
asio::awaitable<bool> next_frame(std::shared_ptr<commit_signal> commits)
{
    if (!commits->has_commit && !commits->failure) {
        asio::error_code ignored;
        commits->timer.expires_after(longest_pause);
        co_await commits->timer.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    }
    if (commits->failure) {
        std::rethrow_exception(commits->failure);
    }
    co_return std::exchange(commits->has_commit, false);
}

asio::awaitable<void> show_until_cancelled(session ctx, skein::database db, frame_source draw)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const auto commits = std::make_shared<commit_signal>(executor);
    asio::co_spawn(executor, watch_commits(db, commits), asio::detached);
    std::unique_ptr<const screen> terminal;
    if (ctx.out.is_terminal() && !ctx.out.is_json()) {
        terminal = std::make_unique<const screen>(ctx.out);
    }
    asio::steady_timer rest(executor);
    while (true) {
        const bool has_changed = co_await next_frame(commits);
        const steady::time_point begin = steady::now();
        if (terminal) {
            const std::vector<std::string> lines =
                co_await retry_transient([&] { return draw(has_changed); });
            terminal->show(lines);
        } else if (has_changed) {
            const std::vector<std::string> lines =
                co_await retry_transient([&] { return draw(true); });
            for (const std::string& line : lines) {
                ctx.out.write_stored(line + '\n');
            }
        }
        rest.expires_after(4 * (steady::now() - begin));
        co_await rest.async_wait(asio::use_awaitable);
    }
}

} // namespace

asio::awaitable<void> show_live(session ctx, skein::database db, frame_source draw)
{
    return until_stopped(show_until_cancelled(std::move(ctx), std::move(db), std::move(draw)));
}

} // namespace skein::command
