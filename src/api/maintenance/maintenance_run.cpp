#include "api/maintenance/maintenance_run.hpp"

#include "api/lock/exclusive_run.hpp"
#include "arguments/claims.hpp"
#include "arguments/lengths.hpp"
#include "arguments/retention.hpp"
#include "runtime/await_run.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/failure.hpp"

#include <asio/this_coro.hpp>

#include <chrono>
#include <exception>
#include <optional>
#include <utility>

namespace skein::api {

namespace {

constexpr std::chrono::seconds first_pause{1};
constexpr std::chrono::seconds longest_pause{60};

void require_age(std::string_view option, const std::optional<duration>& age)
{
    if (age) {
        arguments::checked_length(option, *age, arguments::accepted_length::zero_or_more);
    }
}

/// Returns the pause between two passes.
runtime::patience checked_interval(const maintenance_options& options)
{
    arguments::require_no_stream_limit(options.dead_letters, "dead_letters.");
    arguments::require_no_stream_limit(options.results, "results.");
    arguments::require_no_stream_limit(options.notifications, "notifications.");
    require_age("dead_letters.older_than", options.dead_letters.older_than);
    require_age("results.older_than", options.results.older_than);
    require_age("notifications.older_than", options.notifications.older_than);
    require_age("events.older_than", options.events.older_than);
    require_age("rate_limits", options.rate_limits);
    return arguments::patience_of(arguments::checked_length(
        "interval", options.interval, arguments::accepted_length::more_than_zero));
}

/// Makes all steps, then throws the first failure.
asio::awaitable<maintenance_report> make_pass(std::shared_ptr<const upkeep> what)
{
    maintenance_report report;
    std::exception_ptr first_failure;
    for (const upkeep_step& each : what->steps) {
        try {
            const std::size_t removed = co_await each.remove();
            report.*each.kind = removed;
        } catch (...) {
            const std::exception_ptr failure = std::current_exception();
            if (runtime::ends_a_run(failure)) {
                throw;
            }
            first_failure = first_failure ? first_failure : failure;
        }
    }
    if (first_failure) {
        std::rethrow_exception(first_failure);
    }
    co_return report;
}

/// One call of `database::maintain`.
class maintenance_run final : public exclusive_run {
public:
    maintenance_run(const asio::any_io_executor& executor, std::shared_ptr<const upkeep> what,
                    const runtime::patience& interval)
        : exclusive_run(executor,
                        {what->lock, "maintenance has failed", first_pause, longest_pause}),
          what_(std::move(what)), interval_(interval)
    {
    }

private:
    asio::awaitable<void> work(run_handle self) override
    {
        return make_passes(std::static_pointer_cast<maintenance_run>(std::move(self)));
    }

    static asio::awaitable<void> make_passes(std::shared_ptr<maintenance_run> self)
    {
        const std::shared_ptr<runtime::engine>& engine = self->what_->lock->engine();
        while (self->holds_lock()) {
            co_await make_pass(self->what_);
            self->note_success();
            const auto interval = engine->make_pause(self->interval_, {});
            co_await runtime::await_operation(engine, interval);
        }
    }

    const std::shared_ptr<const upkeep> what_;
    const runtime::patience interval_;
};

asio::awaitable<void> make_passes(std::shared_ptr<const upkeep> what, runtime::patience interval,
                                  std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::shared_ptr<exclusive_run> run =
        std::make_shared<maintenance_run>(executor, std::move(what), interval);
    co_await runtime::await_run(std::move(run), std::move(stop));
}

} // namespace

asio::awaitable<void> maintain(std::shared_ptr<const upkeep> what,
                               const maintenance_options& options, std::stop_token stop)
{
    what->lock->engine()->require_outside_callback();
    return make_passes(std::move(what), checked_interval(options), std::move(stop));
}

asio::awaitable<maintenance_report> maintain_once(std::shared_ptr<const upkeep> what,
                                                  const maintenance_options& options)
{
    what->lock->engine()->require_outside_callback();
    static_cast<void>(checked_interval(options));
    return make_pass(std::move(what));
}

} // namespace skein::api
