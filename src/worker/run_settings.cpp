#include "worker/run_settings.hpp"

#include "api/arguments/common.hpp"
#include "core/format.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>
#include <skein/retry.hpp>

#include <algorithm>
#include <cmath>
#include <string_view>

namespace skein::worker {

namespace {

constexpr std::size_t default_concurrency = 10;
constexpr std::size_t max_concurrency = 1000;
constexpr std::size_t max_prefetch = 1000;

constexpr duration max_delay = arguments::longest_run;

[[noreturn]] void refuse(std::string_view option, const std::string& value,
                         std::string_view accepted)
{
    throw error(errc::invalid_argument,
                core::format("{}: {} is not accepted; expected {}", option, value, accepted));
}

backoff checked_backoff(const backoff& retry_policy)
{
    if (!(retry_policy.initial >= duration::zero())) {
        refuse("backoff.initial", runtime::seconds_text(retry_policy.initial), "zero or more");
    }
    if (!(retry_policy.max >= retry_policy.initial)) {
        refuse("backoff.max", runtime::seconds_text(retry_policy.max), "backoff.initial or more");
    }
    return {.initial = std::min(retry_policy.initial, max_delay),
            .max = std::min(retry_policy.max, max_delay)};
}

} // namespace

run_settings checked_settings(const worker_options& options, run_mode mode)
{
    const std::size_t concurrency =
        options.concurrency.value_or(mode == run_mode::endless ? default_concurrency : 1);
    if (concurrency == 0 || concurrency > max_concurrency) {
        refuse("concurrency", std::to_string(concurrency),
               "1 to " + std::to_string(max_concurrency));
    }
    if (options.prefetch > max_prefetch) {
        refuse("prefetch", std::to_string(options.prefetch),
               "0 to " + std::to_string(max_prefetch));
    }
    return {
        .concurrency = concurrency,
        .prefetch = options.prefetch,
        .worker = std::string(arguments::checked_short("worker", options.worker)),
        .visibility = options.visibility,
        .retry_policy = checked_backoff(options.backoff),
        .deadlines = arguments::checked_deadlines(options.time_limit, options.soft_deadline,
                                                  options.hard_deadline),
        .result_ttl = arguments::checked_result_ttl("result_ttl", options.result_ttl),
        .report_status = options.report_status,
        .mode = mode,
    };
}

run_settings checked_settings(const message_worker_options& options, run_mode mode)
{
    const worker_options shared{.concurrency = options.concurrency,
                                .worker = options.worker,
                                .visibility = options.visibility,
                                .backoff = options.backoff,
                                .time_limit = options.time_limit,
                                .soft_deadline = options.soft_deadline,
                                .hard_deadline = options.hard_deadline,
                                .report_status = options.report_status};
    return checked_settings(shared, mode);
}

void add_batches(run_settings& settings, const batch_options& options)
{
    if (settings.prefetch != 0) {
        refuse("prefetch", std::to_string(settings.prefetch), "0 for a batch handler");
    }
    settings.batches = arguments::checked_batch_limits(options);
}

void require_lease(duration visibility)
{
    if (!(visibility >= std::chrono::seconds{1})) {
        refuse("visibility", runtime::seconds_text(visibility), "1 s or more");
    }
}

duration capped_delay(duration delay) noexcept
{
    return delay > duration::zero() ? std::min(delay, max_delay) : duration::zero();
}

} // namespace skein::worker

namespace skein::inline v1_0 {

duration backoff::delay(std::int64_t failures, double random) const noexcept
{
    // This many doublings take any positive `double` beyond any maximum.
    constexpr std::int64_t max_doublings = 4096;
    const auto doublings = std::clamp<std::int64_t>(failures, 1, max_doublings + 1) - 1;
    const double grown = std::ldexp(initial.count(), static_cast<int>(doublings));
    return std::min(duration(grown), max) * ((1 + std::clamp(random, 0.0, 1.0)) / 2);
}

} // namespace skein::inline v1_0
