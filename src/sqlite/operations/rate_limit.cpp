#include "sqlite/operations/rate_limit.hpp"

#include "runtime/time.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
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

    engine::wait_source& origin() const noexcept override { return *limit_->store; }
    const std::string& wait_key() const noexcept override { return limit_->key(); }
    engine::poll_result poll(sqlite::connection connection, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    void on_refused(duration pause) noexcept override { result.retry_after = pause; }
    /// Inside a user's transaction, the result has already been returned.
    void committed() noexcept override { result = {.is_taken = true}; }
    void run_inside(engine::batch& tx) override
    {
        const permit_result permit =
            tx.run_atomically([this](engine::batch& inner) { return limit_->take_in(inner); });
        result.is_taken = permit.is_taken;
        if (!permit.is_taken) {
            on_refused(runtime::time_between(tx.now(), permit.next_free));
        }
    }

    permit_outcome result;

private:
    std::shared_ptr<const file_rate_limit> limit_;
};

engine::poll_result permit_waiter::poll(sqlite::connection connection, clock::wall_time now)
{
    rate_limit_statements* const statements = limit_->store->find(connection);
    // If the tables are missing, report work so that taking the permit creates them.
    const std::optional<clock::wall_time> next_free =
        statements == nullptr ? std::nullopt : limit_->next_permit_time(*statements, now);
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

std::shared_ptr<rate_limit_store> rate_limit_store_of(engine::file_engine& engine)
{
    return engine.registry().get<rate_limit_store>(engine.creates_schema());
}

file_rate_limit::file_rate_limit(const std::shared_ptr<engine::file_engine>& engine,
                                 backend::rate_limit_settings settings)
    : rate_limit(engine, std::move(settings)), store(rate_limit_store_of(*engine))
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

std::string file_rate_limit::turn_key(std::string_view label) const
{
    return settings().name + ' ' + turn_tag(label);
}

runtime::request<backend::turn_times>
file_rate_limit::read_turn_times(std::string_view ticket, std::string_view line,
                                 std::string_view lifeline) const
{
    // It runs in a batch, which creates the tables. A write always follows it anyway.
    return make_write_op([tables = store, ticket_key = turn_key(ticket), line_key = turn_key(line),
                          lifeline_key = turn_key(lifeline)](engine::batch& batch) {
        store::paced_limits& rows = tables->ready(batch).paced;
        return backend::turn_times{runtime::to_microseconds(batch.now()),
                                   rows.stored_arrival(ticket_key), rows.stored_arrival(line_key),
                                   rows.stored_arrival(lifeline_key)};
    });
}

runtime::request<bool> file_rate_limit::write_turn_time(std::string_view label,
                                                        std::optional<std::int64_t> time) const
{
    return make_write_op([tables = store, key = turn_key(label), time](engine::batch& batch) {
        tables->ready(batch).paced.store_arrival(key, time);
        return time.has_value();
    });
}

runtime::request<std::optional<std::int64_t>>
file_rate_limit::book_slot(std::string_view label, backend::slot_range slots) const
{
    return make_write_op([tables = store, key = turn_key(label),
                          slots](engine::batch& batch) -> std::optional<std::int64_t> {
        store::paced_limits& rows = tables->ready(batch).paced;
        const std::int64_t slot =
            std::max(rows.stored_arrival(key).value_or(slots.earliest), slots.earliest);
        if (slot > slots.latest) {
            return std::nullopt;
        }
        rows.store_arrival(key, slot + slots.spacing);
        return slot;
    });
}

std::optional<clock::wall_time> file_rate_limit::next_permit_time(rate_limit_statements& statements,
                                                                  clock::wall_time now) const
{
    const backend::rate_limit_settings& limit = settings();
    if (limit.pace) {
        const std::int64_t now_us = runtime::to_microseconds(now);
        const store::permit_forecast forecast =
            statements.paced.forecast(limit.name, *limit.pace, now_us);
        const bool has_work = forecast.free_at <= now_us || forecast.must_pull_back;
        return has_work ? std::nullopt
                        : std::optional(runtime::from_microseconds(forecast.free_at));
    }
    const std::int64_t now_seconds = runtime::to_seconds(now);
    const std::int64_t free_at =
        statements.windows.next_free(limit.name, limit.permits, limit.per, now_seconds);
    return free_at <= now_seconds ? std::nullopt : std::optional(runtime::from_seconds(free_at));
}

permit_result file_rate_limit::take_in(engine::batch& batch) const
{
    return settings().pace ? take_paced(batch) : take_in_window(batch);
}

permit_result file_rate_limit::take_paced(engine::batch& batch) const
{
    store::paced_limits& limits = store->ready(batch).paced;
    const store::permit_attempt attempt =
        limits.try_take(settings().name, *settings().pace, runtime::to_microseconds(batch.now()));
    return {attempt.is_taken, runtime::from_microseconds(attempt.free_at)};
}

permit_result file_rate_limit::take_in_window(engine::batch& batch) const
{
    store::rate_limits& limits = store->ready(batch).windows;
    const auto& [name, permits, per, pace] = settings();
    const std::int64_t now = runtime::to_seconds(batch.now());
    if (limits.try_take(name, permits, per, now)) {
        return {true, {}};
    }
    return {false, runtime::from_seconds(limits.next_free(name, permits, per, now))};
}

backend::bulk_operation prune_rate_limits(engine::file_engine& engine, std::int64_t older_than)
{
    const std::shared_ptr<rate_limit_store> tables = rate_limit_store_of(engine);
    const auto remove_windows = [tables, older_than](engine::batch& batch, std::int64_t limit) {
        const std::int64_t removed =
            tables->ready(batch).windows.sweep(older_than, limit, runtime::to_seconds(batch.now()));
        if (removed != 0) {
            batch.notify_waiters(*tables); // the current window may be among them
        }
        return removed;
    };
    // Removing the row of a limit that has its full burst frees no permit, so no waiter is woken.
    const auto remove_paced = [tables](engine::batch& batch, std::int64_t limit) {
        store::paced_limits& paced = tables->ready(batch).paced;
        return tables->has_additions() ? paced.sweep(limit, runtime::to_microseconds(batch.now()))
                                       : std::int64_t{0};
    };
    return {make_removal(remove_windows), make_removal(remove_paced)};
}

runtime::request<std::optional<std::string>> find_ticket(std::string label)
{
    const auto find = [label = std::move(label)](const engine::read_context& context) {
        return store::find_ticket(sqlite::connection(context.database.getHandle()), label);
    };
    return make_file_read_op(engine::read_length::scan, find);
}

} // namespace skein::sqlite::operations
