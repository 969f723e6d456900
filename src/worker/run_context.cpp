#include "worker/run_context.hpp"

#include "runtime/errors.hpp"
#include "runtime/jitter.hpp"

#include <utility>

namespace skein::worker {

namespace {

constexpr backoff obstacle_backoff{.initial = std::chrono::milliseconds{100},
                                   .max = std::chrono::seconds{30}};

} // namespace

run_context::run_context(asio::any_io_executor caller_executor, std::shared_ptr<task_source> tasks,
                         run_settings options)
    : executor(std::move(caller_executor)), strand(executor), source(std::move(tasks)),
      settings(std::move(options)),
      random_(runtime::make_jitter<std::mt19937_64>(engine().read_clocks()))
{
}

void run_context::warn(std::string text) const
{
    engine().log_soon(log_level::warning, std::move(text));
}

std::chrono::nanoseconds pause_after_failures(std::int64_t failures, double random)
{
    const duration pause = obstacle_backoff.delay(failures, random);
    return std::chrono::duration_cast<std::chrono::nanoseconds>(pause);
}

} // namespace skein::worker
