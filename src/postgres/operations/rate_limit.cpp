#include "postgres/operations/rate_limit.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/rate_limit.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

namespace {

/// The source that is notified when windows are pruned. Otherwise only time brings new permits.
constexpr const char* windows_source = "rate limits";

/// Waits for a permit of a limit, and takes it.
class permit_wait final : public waiter {
public:
    permit_wait(std::shared_ptr<const backend::rate_limit> limit, runtime::timeout timeout)
        : waiter(rate_limit_schema(), timeout), limit_(std::move(limit))
    {
    }

    std::vector<std::string> sources() const override { return {windows_source}; }
    const std::string& wait_key() const noexcept override { return limit_->key(); }
    std::size_t size() const noexcept override { return 1; }

    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        static const auto take_paced = make_statement(
            "skein_rate_limit_paced", sql::rate_limit::take_paced, stores_names({2}));
        static const auto take_in_window = make_statement(
            "skein_rate_limit_window", sql::rate_limit::take_in_window, stores_names({2}));
        const parameter now = static_cast<const server_engine&>(*limit_->engine()).now_parameter();
        const parameter requested = value_of(static_cast<std::int64_t>(waiters.size()));
        const backend::rate_limit_settings& settings = limit_->settings();
        if (settings.pace) {
            const core::permit_spacing spacing(*settings.pace);
            return {take_paced,
                    {now, value_of(std::string_view(limit_->key())), value_of(spacing.interval),
                     value_of(spacing.tolerance), requested}};
        }
        return {take_in_window,
                {now, value_of(std::string_view(settings.name)), value_of(settings.permits),
                 value_of(settings.per), requested}};
    }

    bool decode(rows row) override
    {
        result.is_taken = row.next();
        return result.is_taken;
    }

    void on_refused(duration pause) noexcept override { result.retry_after = pause; }

    permit_outcome result;

private:
    const std::shared_ptr<const backend::rate_limit> limit_;
};

backend::turn_times read_turn_row(rows row)
{
    using column = sql::rate_limit::read_turn_times_columns;
    if (!row.next()) {
        return {};
    }
    return {row.integer(column::now), row.optional_integer(column::ticket),
            row.optional_integer(column::line), row.optional_integer(column::lifeline)};
}

} // namespace

std::shared_ptr<const backend::rate_limit>
server_rate_limit::sibling(backend::rate_limit_settings settings) const
{
    return std::make_shared<server_rate_limit>(std::static_pointer_cast<server_engine>(engine()),
                                               std::move(settings));
}

runtime::request<permit_outcome> server_rate_limit::take(runtime::timeout timeout) const
{
    return std::make_shared<permit_wait>(shared_from_this(), timeout);
}

parameter server_rate_limit::turn_key(std::string_view label) const
{
    const std::string key = "permit " + turn_tag(label) + ' ' + settings().name;
    return value_of(std::string_view(key));
}

runtime::request<backend::turn_times>
server_rate_limit::read_turn_times(std::string_view ticket, std::string_view line,
                                   std::string_view lifeline) const
{
    static const auto prepared = make_statement(
        "skein_rate_limit_read_turns", sql::rate_limit::read_turn_times, with_names({2, 3, 4}));
    const parameter now = static_cast<const server_engine&>(*engine()).now_parameter();
    // It is no `make_read`, which would return no time while the tables are missing.
    return make_query(rate_limit_schema(),
                      {prepared, {now, turn_key(ticket), turn_key(line), turn_key(lifeline)}},
                      read_turn_row);
}

runtime::request<bool> server_rate_limit::write_turn_time(std::string_view label,
                                                          std::optional<std::int64_t> time) const
{
    // Long keys are not recorded in full, since each job has its own, and nobody lists them.
    static const auto write = make_statement("skein_rate_limit_write_turn",
                                             sql::rate_limit::write_turn_time, with_names({1}));
    static const auto remove = make_statement("skein_rate_limit_remove_turn",
                                              sql::rate_limit::remove_turn_time, with_names({1}));
    return make_query(rate_limit_schema(),
                      time ? call{write, {turn_key(label), value_of(*time)}}
                           : call{remove, {turn_key(label)}},
                      read_has_row);
}

runtime::request<std::optional<std::int64_t>>
server_rate_limit::book_slot(std::string_view label, backend::slot_range slots) const
{
    static const auto prepared =
        make_statement("skein_rate_limit_book", sql::rate_limit::book_slot, stores_names({1}));
    return make_query(rate_limit_schema(),
                      {prepared,
                       {turn_key(label), value_of(slots.earliest), value_of(slots.latest),
                        value_of(slots.spacing)}},
                      [](rows row) { return row.next() ? row.optional_integer(0) : std::nullopt; });
}

backend::bulk_operation prune_rate_limits(const std::shared_ptr<server_engine>& server,
                                          std::int64_t older_than)
{
    static_assert(sql::constants::slice_size == backend::slice_size);
    static const auto prepared =
        make_statement("skein_rate_limit_prune_slice", sql::rate_limit::prune_slice);
    return {{.run_slice = [server, older_than](const backend::slice_range& /*range*/) {
        return make_slice(rate_limit_schema(),
                          {prepared, {server->now_parameter(), value_of(older_than)}});
    }}};
}

runtime::request<std::optional<std::string>> find_ticket(std::string_view label)
{
    const auto read = [](rows row) -> std::optional<std::string> {
        if (!row.next()) {
            return std::nullopt;
        }
        const std::string_view key = row.text(0); // see `turn_key`
        return std::string(key.substr(key.find(' ', key.find(' ') + 1) + 1));
    };
    return make_read(rate_limit_schema(),
                     make_call(sql::rate_limit::find_ticket, {value_of(label)}), read);
}

} // namespace skein::postgres
