#include "web/monitor/bulk_task.hpp"

#include <skein/error.hpp>

#include <asio/co_spawn.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>

#include <algorithm>
#include <exception>
#include <memory>
#include <optional>

namespace skein::web {

namespace {

/// Collects the outcomes of concurrent actions.
struct action_outcomes {
    explicit action_outcomes(const asio::any_io_executor& executor)
        : all_done(executor, asio::steady_timer::time_point::max())
    {
    }

    void end(const std::exception_ptr& thrown, bool has_changed)
    {
        failure = thrown ? thrown : failure;
        changed += has_changed ? 1 : 0;
        if (--open == 0) {
            all_done.cancel();
        }
    }

    std::size_t open = 0;
    std::size_t changed = 0;
    std::exception_ptr failure;
    asio::steady_timer all_done;
};

} // namespace

asio::awaitable<std::vector<std::int64_t>> list_ids(job_finder find)
{
    constexpr std::size_t page_size = 20'000; // a server sorts the queue for each page
    std::vector<std::int64_t> ids;
    std::optional<std::string> next;
    do {
        const list_options options{.limit = page_size, .after = next};
        const list_page<job_info> page = co_await find(options);
        for (const job_info& job : page) {
            ids.push_back(job.id);
        }
        next = page.next;
    } while (next);
    std::ranges::sort(ids);
    ids.erase(std::ranges::unique(ids).begin(), ids.end());
    co_return ids;
}

asio::awaitable<std::size_t> act_on(std::vector<std::int64_t> ids, job_action act)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    const auto outcomes = std::make_shared<action_outcomes>(executor);
    outcomes->open = ids.size();
    for (const std::int64_t id : ids) {
        asio::co_spawn(executor, act(id),
                       [outcomes](const std::exception_ptr& thrown, bool changed) {
                           outcomes->end(thrown, changed);
                       });
    }
    while (outcomes->open > 0) {
        asio::error_code ended;
        co_await outcomes->all_done.async_wait(asio::redirect_error(asio::use_awaitable, ended));
    }
    if (outcomes->failure) {
        try {
            std::rethrow_exception(outcomes->failure);
        } catch (const error& thrown) {
            throw thrown.with_completed(outcomes->changed);
        }
    }
    co_return outcomes->changed;
}

} // namespace skein::web
