#include "api/arguments/common.hpp"
#include "api/bulk.hpp"
#include "api/exclusive_run.hpp"
#include "api/inspection/listing.hpp"
#include "backend/driver.hpp"
#include "core/pace.hpp"
#include "core/retention.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "text/partial_work.hpp"

#include <skein/asio.hpp>
#include <skein/database.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

namespace skein::api {

namespace {

using driver_handle = std::shared_ptr<const backend::driver>;
using removed_count = asio::awaitable<std::size_t>;

// Only the holder of this lock runs periodic passes.
constexpr std::string_view maintenance_lock = "skein maintenance";
constexpr std::chrono::seconds min_maintenance_lock_ttl{30};
constexpr std::chrono::minutes max_maintenance_lock_ttl{5};

constexpr std::chrono::seconds default_notification_age{core::notification_age};
constexpr std::chrono::seconds default_rate_limit_age{core::max_window};

constexpr std::chrono::seconds initial_retry_pause{1};
constexpr std::chrono::seconds max_retry_pause{60};

void require_age(std::string_view option, const std::optional<duration>& age)
{
    if (age) {
        arguments::checked_length(option, *age, arguments::accepted_length::zero_or_more);
    }
}

/// Throws `errc::invalid_argument` for a negative age.
void require_ages(const maintenance_options& options)
{
    require_age("dead_letters.older_than", options.dead_letters.older_than);
    require_age("results.older_than", options.results.older_than);
    require_age("notifications.older_than", options.notifications.older_than);
    require_age("events.older_than", options.events.older_than);
    require_age("rate_limits", options.rate_limits.value_or(default_rate_limit_age));
}

runtime::timeout checked_interval(duration interval)
{
    return arguments::checked_timeout(arguments::checked_length(
        "interval", interval, arguments::accepted_length::more_than_zero));
}

removed_count prune_results(driver_handle driver, maintenance_options options)
{
    const retention& limits = options.results;
    return run_bulk(driver->engine(),
                    driver->make_results()->prune(arguments::checked_age(limits.older_than),
                                                  arguments::checked_keep(limits.keep)));
}

removed_count prune_finished_jobs(driver_handle driver, maintenance_options /*options*/)
{
    return run_bulk(driver->engine(), driver->prune_finished_jobs());
}

removed_count prune_unique_keys(driver_handle driver, maintenance_options /*options*/)
{
    return run_bulk(driver->engine(), driver->prune_unique_keys());
}

removed_count prune_signals(driver_handle driver, maintenance_options /*options*/)
{
    return run_bulk(driver->engine(), driver->make_workflows()->prune_signals());
}

removed_count prune_notifications_beyond(driver_handle driver, core::retention_limits limits)
{
    if (limits.older_than > core::notification_age || !limits.older_than) {
        const auto stop = driver->stop_cleanup(backend::feature::notifications);
        co_await runtime::await_request(driver->engine(), stop);
    }
    co_return co_await run_bulk(driver->engine(), driver->prune_notifications(limits));
}

removed_count prune_notifications(driver_handle driver, maintenance_options options)
{
    retention limits = options.notifications;
    if (!limits.older_than && !limits.keep) {
        limits.older_than = default_notification_age;
    }
    return prune_notifications_beyond(std::move(driver), arguments::checked_limits(limits));
}

removed_count prune_rate_limits(driver_handle driver, maintenance_options options)
{
    const duration age = options.rate_limits.value_or(default_rate_limit_age);
    if (age > default_rate_limit_age) {
        const auto stop = driver->stop_cleanup(backend::feature::rate_limits);
        co_await runtime::await_request(driver->engine(), stop);
    }
    if (age >= forever) {
        co_return 0;
    }
    co_return co_await run_bulk(driver->engine(),
                                driver->prune_rate_limits(arguments::checked_age(age)));
}

removed_count prune_dead_letters(driver_handle driver, maintenance_options options)
{
    const core::retention_limits limits = arguments::checked_limits(options.dead_letters);
    const auto listing = driver->queues_with_dead_letters();
    const std::vector<std::string> queues =
        co_await runtime::await_request(driver->engine(), listing);
    std::size_t count = 0;
    for (const std::string& queue : queues) {
        const backend::bulk_operation steps =
            driver->make_queue(queue, {})->remove_dead_letters({}, limits);
        const std::size_t removed =
            co_await text::after_items(count, run_bulk(driver->engine(), steps));
        count += removed;
    }
    co_return count;
}

removed_count prune_events(driver_handle driver, maintenance_options options)
{
    const auto listing = driver->topics();
    const std::vector<std::string> topics =
        co_await runtime::await_request(driver->engine(), listing);
    std::size_t count = 0;
    for (const std::string& topic : topics) {
        removed_count removal = prune_topic(driver->make_topic(topic), options.events);
        const std::size_t removed = co_await text::after_items(count, std::move(removal));
        count += removed;
    }
    co_return count;
}

// Only a claim finds that a job has expired, and a job often expires because nobody claims from its
// queue. So a pass sweeps the queues whose deaths somebody waits for.

removed_count sweep_queues(driver_handle driver, std::vector<std::string> queues)
{
    std::size_t count = 0;
    for (const std::string& queue : queues) {
        const backend::bulk_operation sweep = driver->make_queue(queue, {})->sweep();
        const std::size_t swept =
            co_await text::after_items(count, run_bulk(driver->engine(), sweep));
        count += swept;
    }
    co_return count;
}

/// Sweeps all queues while any job waits for others.
removed_count sweep_for_dependents(driver_handle driver, maintenance_options /*options*/)
{
    const auto count_waits = driver->make_workflows()->waits();
    const std::vector<queue_waits> waits =
        co_await runtime::await_request(driver->engine(), count_waits);
    if (std::ranges::count(waits, step_kind::jobs, &queue_waits::kind) == 0) {
        co_return 0;
    }
    const auto listing = driver->queues();
    const auto queues = co_await runtime::await_request(driver->engine(), listing);
    co_return co_await sweep_queues(driver, {std::from_range, std::views::keys(queues)});
}

removed_count sweep_for_notices(driver_handle driver, maintenance_options /*options*/)
{
    const auto listing = driver->queues_with_notices();
    co_return co_await sweep_queues(driver,
                                    co_await runtime::await_request(driver->engine(), listing));
}

removed_count prune_free_pages(driver_handle driver, maintenance_options /*options*/)
{
    return run_bulk(driver->engine(), driver->shrink());
}

/// Prunes one kind of row, and says where to report the count, if anywhere.
struct maintenance_step {
    std::size_t maintenance_report::* count;
    std::optional<backend::feature> tables; ///< absent if the step needs none
    removed_count (*prune)(driver_handle, maintenance_options);
};

bool has_limit(const retention& limits) noexcept
{
    return limits.older_than || limits.keep;
}

bool has_limit(const event_retention& limits) noexcept
{
    return limits.older_than || limits.keep || limits.passed_by_all;
}

std::vector<maintenance_step> steps_for(const maintenance_options& options)
{
    using report = maintenance_report;
    using backend::feature;
    std::vector<maintenance_step> steps{
        {&report::results, feature::jobs, prune_results},
        {&report::finished_jobs, feature::finished_jobs, prune_finished_jobs},
        {&report::unique_keys, feature::unique_keys, prune_unique_keys},
        {nullptr, feature::signals, sweep_for_dependents},
        {nullptr, feature::jobs, sweep_for_notices},
        {&report::signals, feature::signals, prune_signals},
        {&report::notifications, feature::notifications, prune_notifications},
        {&report::rate_limits, feature::rate_limits, prune_rate_limits}};
    if (has_limit(options.dead_letters)) {
        steps.push_back({&report::dead_letters, feature::jobs, prune_dead_letters});
    }
    if (has_limit(options.events)) {
        steps.push_back({&report::events, feature::streams, prune_events});
    }
    steps.push_back({&report::free_pages, std::nullopt, prune_free_pages}); // the others free them
    return steps;
}

/// The first failure of a pass, and how many rows the whole pass has removed.
class pass_failure {
public:
    void count(const maintenance_step& step, std::size_t removed) noexcept
    {
        removed_ += step.count == &maintenance_report::free_pages ? 0 : removed;
    }

    /// Throws at once if the other steps cannot succeed either.
    void add(const maintenance_step& step, const std::exception_ptr& failure)
    {
        const bool is_final = runtime::is_final_or_corrupt(failure);
        first_ = first_ && !is_final ? first_ : failure;
        try {
            std::rethrow_exception(failure);
        } catch (const error& thrown) {
            count(step, thrown.completed());
        } catch (...) { // NOLINT(bugprone-empty-catch): other exceptions have no count
        }
        if (is_final) {
            throw_if_failed();
        }
    }

    void throw_if_failed() const
    {
        try {
            if (first_) {
                std::rethrow_exception(first_);
            }
        } catch (const error& thrown) {
            throw thrown.with_completed(removed_);
        }
    }

private:
    std::exception_ptr first_;
    std::size_t removed_ = 0;
};

/// Runs each step whose tables exist. Continues after a failed step, and throws the first failure
/// at the end.
asio::awaitable<maintenance_report> run_pass(driver_handle driver, maintenance_options options)
{
    const std::vector<maintenance_step> steps = steps_for(options);
    maintenance_report report;
    pass_failure outcome;
    for (const maintenance_step& step : steps) {
        try {
            bool has_tables = true;
            if (step.tables) {
                const runtime::request<bool> lookup = driver->has_tables(*step.tables);
                has_tables = co_await runtime::await_request(driver->engine(), lookup);
            }
            if (has_tables) {
                const std::size_t removed = co_await step.prune(driver, options);
                outcome.count(step, removed);
                if (step.count != nullptr) {
                    report.*step.count = removed;
                }
            }
        } catch (...) {
            outcome.add(step, std::current_exception());
        }
    }
    outcome.throw_if_failed();
    co_return report;
}

/// Each renewal of the lock is a write. A lock that lasts for one interval needs few of them, and
/// the death of its holder still costs at most one pass.
std::shared_ptr<const backend::named_lock> make_maintenance_lock(const backend::driver& driver,
                                                                 runtime::timeout interval)
{
    const duration ttl = std::clamp<duration>(interval.limit.value_or(max_maintenance_lock_ttl),
                                              min_maintenance_lock_ttl, max_maintenance_lock_ttl);
    return driver.make_lock(arguments::checked_lock(*driver.engine(), maintenance_lock, ttl, {}));
}

/// One call of `database::maintain`.
class maintenance_run final : public exclusive_run {
public:
    maintenance_run(const asio::any_io_executor& executor, driver_handle driver,
                    const maintenance_options& options, runtime::timeout interval)
        : exclusive_run(executor, {make_maintenance_lock(*driver, interval),
                                   "maintenance has failed", initial_retry_pause, max_retry_pause}),
          driver_(std::move(driver)), options_(options), interval_(interval)
    {
    }

private:
    asio::awaitable<void> work(run_handle self) override
    {
        return run_passes(std::static_pointer_cast<maintenance_run>(std::move(self)));
    }

    static asio::awaitable<void> run_passes(std::shared_ptr<maintenance_run> self)
    {
        const std::shared_ptr<runtime::engine>& engine = self->driver_->engine();
        while (self->holds_lock()) {
            co_await run_pass(self->driver_, self->options_);
            self->reset_backoff();
            const auto interval = engine->make_pause(self->interval_, {});
            co_await runtime::await_operation(engine, interval);
        }
    }

    const driver_handle driver_;
    const maintenance_options options_;
    const runtime::timeout interval_;
};

asio::awaitable<void> run_passes(driver_handle driver, maintenance_options options,
                                 runtime::timeout interval, std::stop_token stop)
{
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    std::shared_ptr<exclusive_run> run =
        std::make_shared<maintenance_run>(executor, std::move(driver), options, interval);
    co_await runtime::await_run(std::move(run), std::move(stop));
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<std::size_t> database::prune_notifications(retention limits) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        return api::prune_notifications_beyond(owner_->driver(), arguments::checked_limits(limits));
    });
}

asio::awaitable<void> database::maintain(maintenance_options options, std::stop_token stop) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        owner_->driver()->engine()->require_not_forked();
        owner_->driver()->engine()->require_writable("maintenance");
        api::require_ages(options);
        return api::run_passes(owner_->driver(), options, api::checked_interval(options.interval),
                               std::move(stop));
    });
}

asio::awaitable<maintenance_report> database::maintain_once(maintenance_options options) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        owner_->driver()->engine()->require_not_forked();
        owner_->driver()->engine()->require_writable("maintenance");
        api::require_ages(options);
        return api::run_pass(owner_->driver(), options);
    });
}

} // namespace skein::inline v1_0
