#include "postgres/operations/rate_limit.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/rate_limit.hpp"

#include <optional>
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

    bool can_share_call() const noexcept override { return true; }

    bool can_join(std::span<const std::shared_ptr<waiter>> others) const noexcept override
    {
        const auto* const first = dynamic_cast<const permit_wait*>(others.front().get());
        return first != nullptr && !first->limit_->settings().pace == !limit_->settings().pace;
    }

    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        const auto now = static_cast<const server_engine&>(*limit_->engine()).clock_argument();
        if (waiters.back()->wait_key() != wait_key()) {
            return encode_for_several_limits(waiters, now);
        }
        const auto requested = static_cast<std::int64_t>(waiters.size());
        const backend::rate_limit_settings& settings = limit_->settings();
        if (settings.pace) {
            const core::permit_spacing spacing(*settings.pace);
            return sql::rate_limit::take_paced({.clock = now,
                                                .key = limit_->key(),
                                                .spacing = spacing.interval,
                                                .tolerance = spacing.tolerance,
                                                .requested = requested});
        }
        return sql::rate_limit::take_in_window({.clock = now,
                                                .name = settings.name,
                                                .permits = settings.permits,
                                                .window_length = settings.per,
                                                .requested = requested});
    }

    bool decode(rows row) override
    {
        const auto answer =
            sql::rate_limit::take_paced.read(std::move(row)); // of any of the queries
        result.is_taken = answer && !answer->pause;
        return result.is_taken;
    }

    void on_refused(duration pause) noexcept override { result.retry_after = pause; }

    permit_outcome result;

private:
    [[nodiscard]] call encode_for_several_limits(std::span<const std::shared_ptr<waiter>> waiters,
                                                 std::optional<double> now) const
    {
        sql::rate_limit::take_several_paced_parameters paces{};
        sql::rate_limit::take_in_windows_parameters windows{};
        paces.clock = windows.clock = now;
        for (const std::shared_ptr<waiter>& member : waiters) {
            const backend::rate_limit& limit = *static_cast<const permit_wait&>(*member).limit_;
            const backend::rate_limit_settings& settings = limit.settings();
            if (settings.pace) {
                const core::permit_spacing spacing(*settings.pace);
                paces.keys.add(limit.key());
                paces.spacings.add(spacing.interval);
                paces.tolerances.add(spacing.tolerance);
            } else {
                windows.names.add(settings.name);
                windows.permits.add(settings.permits);
                windows.window_lengths.add(settings.per);
            }
        }
        if (limit_->settings().pace) {
            return sql::rate_limit::take_several_paced(paces);
        }
        return sql::rate_limit::take_in_windows(windows);
    }

    const std::shared_ptr<const backend::rate_limit> limit_;
};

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

backend::bulk_operation prune_rate_limits(const std::shared_ptr<server_engine>& server,
                                          std::int64_t older_than)
{
    static_assert(sql::constants::slice_size == backend::slice_size);
    return {{.run_slice = [server, older_than](const backend::slice_range& /*range*/) {
        return make_slice(rate_limit_schema(),
                          sql::rate_limit::prune_slice(
                              {.clock = server->clock_argument(), .older_than = older_than}));
    }}};
}

} // namespace skein::postgres
