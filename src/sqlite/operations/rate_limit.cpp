#include "sqlite/operations/rate_limit.hpp"

#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/store/rate_limits.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace skein::sqlite::operations {

/// Waits for a permit of a limit and takes it. Each name with its options has its own wait queue.
class permit_waiter final : public engine::waiter {
public:
    permit_waiter(std::shared_ptr<const file_rate_limit> limit, runtime::timeout timeout)
        : waiter(kind::taker, timeout), limit_(std::move(limit))
    {
    }

    engine::wait_source& origin() const noexcept override { return limit_->source(); }
    const std::string& wait_key() const noexcept override { return limit_->key(); }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    void on_refused(duration pause) noexcept override { result.retry_after = pause; }
    /// Inside a user's transaction, the result has already been returned.
    void committed() noexcept override { result = {.is_taken = true}; }
    void run_inside(engine::batch& tx) override
    {
        const permit_result permit = limit_->take_in(tx);
        result.is_taken = permit.is_taken;
        if (!permit.is_taken) {
            on_refused(runtime::time_between(tx.now(), permit.next_free));
        }
    }

    permit_outcome result;

private:
    std::shared_ptr<const file_rate_limit> limit_;
};

engine::poll_result permit_waiter::poll(store::file_tables& file, clock::wall_time now)
{
    if (!file.is_current()) {
        return engine::work_if(true); // whoever takes a permit creates the tables
    }
    const std::optional<clock::wall_time> next_free = limit_->next_permit_time(file.to_read(), now);
    return {next_free ? engine::poll_result::kind::nothing : engine::poll_result::kind::work,
            next_free};
}

engine::serve_result permit_waiter::serve(std::span<waiter* const> waiters, engine::batch* tx)
{
    engine::serve_result outcome;
    while (outcome.served < waiters.size()) {
        const permit_result permit = limit_->take_in(*tx);
        if (!permit.is_taken) {
            outcome.next_poll = permit.next_free;
            break;
        }
        ++outcome.served;
    }
    return outcome;
}

namespace {

std::shared_ptr<engine::wait_source> rate_limit_source(engine::file_engine& engine)
{
    return engine.registry().share<engine::wait_source>("rate limits");
}

store::window_limit window_limit_of(const backend::rate_limit_settings& settings)
{
    return {.name = settings.name, .permits = settings.permits, .per = settings.per};
}

} // namespace

file_rate_limit::file_rate_limit(const std::shared_ptr<engine::file_engine>& engine,
                                 backend::rate_limit_settings settings)
    : rate_limit(engine, std::move(settings)), source_(rate_limit_source(*engine))
{
}

std::shared_ptr<const backend::rate_limit>
file_rate_limit::sibling(backend::rate_limit_settings settings) const
{
    return std::make_shared<file_rate_limit>(
        std::static_pointer_cast<engine::file_engine>(engine()), std::move(settings));
}

runtime::request<permit_outcome> file_rate_limit::take(runtime::timeout timeout) const
{
    return std::make_shared<permit_waiter>(
        std::static_pointer_cast<const file_rate_limit>(shared_from_this()), timeout);
}

std::optional<clock::wall_time> file_rate_limit::next_permit_time(session& db,
                                                                  clock::wall_time now) const
{
    const backend::rate_limit_settings& limit = settings();
    if (limit.pace) {
        const std::int64_t now_us = runtime::to_microseconds(now);
        const store::permit_forecast forecast =
            store::next_paced_permit(db, limit.name, *limit.pace, now_us);
        const bool has_work = forecast.free_at <= now_us || forecast.must_pull_back;
        return has_work ? std::nullopt
                        : std::optional(runtime::from_microseconds(forecast.free_at));
    }
    const std::int64_t now_seconds = runtime::to_seconds(now);
    const std::int64_t free_at = store::next_window_permit(db, window_limit_of(limit), now_seconds);
    return free_at <= now_seconds ? std::nullopt : std::optional(runtime::from_seconds(free_at));
}

permit_result file_rate_limit::take_in(engine::batch& batch) const
{
    session& db = batch.tables();
    const backend::rate_limit_settings& limit = settings();
    if (limit.pace) {
        const store::permit_attempt attempt = store::take_paced_permit(
            db, limit.name, *limit.pace, runtime::to_microseconds(batch.now()));
        return {attempt.is_taken, runtime::from_microseconds(attempt.free_at)};
    }
    const store::permit_attempt attempt = store::take_window_permit_and_prune(
        db, window_limit_of(limit), runtime::to_seconds(batch.now()));
    return {attempt.is_taken, runtime::from_seconds(attempt.free_at)};
}

backend::bulk_operation prune_rate_limits(engine::file_engine& engine, std::int64_t older_than)
{
    const auto remove_windows = [source = rate_limit_source(engine),
                                 older_than](engine::batch& batch, std::int64_t limit) {
        const std::int64_t removed = store::prune_windows(batch.tables(), older_than, limit,
                                                          runtime::to_seconds(batch.now()));
        if (removed != 0) {
            batch.notify_waiters(*source); // the current window may be among them
        }
        return removed;
    };
    // Removing the row of a limit that has its full burst frees no permit, so no waiter is woken.
    const auto remove_paced = [](engine::batch& batch, std::int64_t limit) {
        return sql::rate_limits::prune_paced(
            batch.tables(), {.now = runtime::to_microseconds(batch.now()), .limit = limit});
    };
    return {make_removal(remove_windows), make_removal(remove_paced)};
}

} // namespace skein::sqlite::operations
