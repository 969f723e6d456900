#include "postgres/rate_limit/server_rate_limit.hpp"

#include "postgres/query.hpp"
#include "postgres/rate_limit/rate_limit_calls.hpp"
#include "runtime/awaiting.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

namespace {

// What changes when windows are removed. Otherwise only time gives new permits.
constexpr const char* windows_source = "rate limits";

// How many rows `rate_limit_calls::prune` removes if there are as many.
constexpr std::size_t slice_of_limits = 500;

/// Waits for a permit of a limit and takes it.
class permit_wait final : public waiter {
public:
    permit_wait(std::shared_ptr<const port::rate_limit> where, runtime::patience how_long)
        : waiter(rate_limit_calls::all().schema, how_long), where_(std::move(where))
    {
    }

    std::vector<std::string> sources() const override { return {windows_source}; }
    const std::string& accepts() const noexcept override { return where_->key(); }
    std::size_t size() const noexcept override { return 1; }

    call ask(std::span<const std::shared_ptr<waiter>> line) const override
    {
        const parameter moment = static_cast<const server_engine&>(*where_->engine()).moment();
        const parameter wanted = value_of(static_cast<std::int64_t>(line.size()));
        const port::rate_limit_settings& limit = where_->settings();
        if (limit.pace) {
            const rules::permit_spacing spacing(*limit.pace);
            return {rate_limit_calls::all().take_paced,
                    {moment, value_of(std::string_view(where_->key())), value_of(spacing.interval),
                     value_of(spacing.tolerance), wanted}};
        }
        return {rate_limit_calls::all().take_in_window,
                {moment, value_of(std::string_view(limit.name)), value_of(limit.permits),
                 value_of(limit.per), wanted}};
    }

    bool take(rows found) override
    {
        result = found.next();
        return result;
    }

    bool result = false; ///< whether it got a permit

private:
    const std::shared_ptr<const port::rate_limit> where_;
};

} // namespace

runtime::request<bool> server_rate_limit::take(runtime::patience how_long) const
{
    return std::make_shared<permit_wait>(shared_from_this(), how_long);
}

asio::awaitable<std::size_t> prune_rate_limits(std::shared_ptr<server_engine> here,
                                               std::int64_t older_than)
{
    std::size_t count = 0;
    std::size_t more = 0;
    do {
        const auto pruning =
            make_query(rate_limit_calls::all().schema,
                       {rate_limit_calls::all().prune, {here->moment(), value_of(older_than)}},
                       [](rows found) {
                           return found.next() ? static_cast<std::size_t>(found.integer(0)) : 0;
                       },
                       {windows_source});
        more = co_await runtime::await_result(here, pruning);
        count += more;
    } while (more == slice_of_limits); // others may take permits again meanwhile
    co_return count;
}

} // namespace skein::postgres
