// `database::history`: merges the stored rows of all tiers into the intervals of one span.

#include "core/history.hpp"
#include "backend/driver.hpp"
#include "backend/worker_registry.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"
#include "text/percent_codes.hpp"

#include <skein/database.hpp>
#include <skein/error.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace skein::api {

namespace {

core::history_request to_history_request(const history_options& options)
{
    const auto tier = static_cast<std::size_t>(options.span);
    if (tier >= core::history_tiers.size()) {
        throw error(errc::invalid_argument, "span: must be hour, day or month");
    }
    core::history_request request{core::history_tiers.at(tier), {}, options.includes_kinds};
    request.sources.push_back({core::history_scope::all_queues, ""});
    const auto add_each_once = [&](const char* scope, std::span<const std::string> names) {
        for (const std::string& name : std::set<std::string>(names.begin(), names.end())) {
            request.sources.push_back({scope, name});
        }
    };
    add_each_once(core::history_scope::queue, options.queues);
    add_each_once(core::history_scope::transport, options.transports);
    return request;
}

/// Adds the series if it is missing.
history_series& series_in(work_history& history, const core::history_source& source,
                          std::string_view encoded_kind = {})
{
    if (source.scope == core::history_scope::all_queues) {
        return history.all_queues;
    }
    auto& by_name =
        source.scope == core::history_scope::queue ? history.queues : history.transports;
    source_history& found = by_name[source.name];
    return encoded_kind.empty() ? found.total : found.kinds[text::percent_decoded(encoded_kind)];
}

work_history to_work_history(const core::history_request& request, const core::history_rows& stored)
{
    const auto [width, span] = request.tier;
    const std::int64_t begin = core::interval_start(stored.now, width) + width - span;
    work_history history;
    history.begin = runtime::from_seconds(begin);
    history.end = runtime::from_seconds(stored.now);
    history.interval = std::chrono::seconds(width);
    history.interval_count = static_cast<std::size_t>(span / width);
    for (const core::history_source& source : request.sources) {
        series_in(history, source);
    }
    for (const core::history_row& row : stored.rows) {
        if (row.starts_at < begin) {
            continue;
        }
        const auto number = static_cast<std::size_t>((row.starts_at - begin) / width);
        history_point& point = series_in(history, row.entry.source, row.entry.kind)[number];
        point.work += backend::decode_totals(row.entry.counters);
        if (row.backlog) {
            point.backlog =
                std::max(point.backlog.value_or(0), static_cast<std::size_t>(*row.backlog));
            point.is_backlog_capped = point.is_backlog_capped || row.is_capped;
        }
    }
    return history;
}

asio::awaitable<work_history> read_work_history(std::shared_ptr<const backend::driver> driver,
                                                core::history_request request)
{
    const auto registry = driver->make_registry();
    auto reading = registry->read_history(request);
    const core::history_rows stored = co_await std::move(reading);
    co_return to_work_history(request, stored);
}

} // namespace

} // namespace skein::api

namespace skein::inline v1_0 {

asio::awaitable<work_history> database::history(const history_options& options) const
{
    return runtime::await_verb(owner_->driver()->engine(), [&] {
        return api::read_work_history(owner_->driver(), api::to_history_request(options));
    });
}

} // namespace skein::inline v1_0
