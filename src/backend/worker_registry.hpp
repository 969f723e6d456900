#pragma once

#include "core/worker_report.hpp"
#include "runtime/operation.hpp"

#include <skein/asio.hpp>
#include <skein/inspection/worker_info.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::backend {

/// A worker counts as dead after this long without a report.
inline constexpr std::chrono::seconds max_worker_silence{90};

/// The longest time between two reports of a worker. They are all that an idle worker writes.
inline constexpr std::chrono::seconds report_interval{60};

/// The pause after a failed report. It leaves time for another try before the worker counts as
/// dead.
inline constexpr std::chrono::seconds report_retry_pause =
    (max_worker_silence - report_interval) / 2;

/// Stores what workers report. Reads create no tables, and find nothing without them.
class worker_registry {
public:
    worker_registry() = default;
    worker_registry(const worker_registry&) = delete;
    worker_registry& operator=(const worker_registry&) = delete;
    virtual ~worker_registry() = default;

    /// Also removes the rows whose retention has passed.
    [[nodiscard]] virtual runtime::request<void> write(core::worker_report report) const = 0;

    [[nodiscard]] virtual asio::awaitable<core::registry_rows> read() const = 0;
    [[nodiscard]] virtual asio::awaitable<core::history_rows>
    read_history(core::history_request request) const = 0;
    [[nodiscard]] virtual asio::awaitable<std::optional<std::string>>
    find_error(std::string transport, std::int64_t seq) const = 0;
};

/// Return the JSON of a worker, without its times and jobs, and that of totals.
[[nodiscard]] std::string encode_worker(const worker_info& worker);
[[nodiscard]] std::string encode_totals(const work_totals& totals);

/// Returns the workers in the order of `database::workers`. Skips rows that it cannot read.
[[nodiscard]] std::vector<worker_info> decode_workers(const core::registry_rows& rows);
[[nodiscard]] work_totals decode_totals(std::string_view counters);

} // namespace skein::backend
