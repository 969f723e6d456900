#include "postgres/operations/census.hpp"

#include "backend/census.hpp"
#include "core/exact_time.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/census.hpp"
#include "postgres/sql/transport.hpp"
#include "runtime/time.hpp"

#include <optional>
#include <vector>

namespace skein::postgres {

namespace {

array<std::string_view> column_of_tallies(const std::vector<backend::tally*>& entries,
                                          std::string backend::tally::* member)
{
    array<std::string_view> values;
    for (const backend::tally* entry : entries) {
        values.add(entry->*member);
    }
    return values;
}

auto count_jobs_call(backend::census& counts, clock::wall_time now)
{
    return sql::census::count_jobs.unprepared(
        {.names = column_of_tallies(counts.open(), &backend::tally::name),
         .parts = column_of_tallies(counts.open(), &backend::tally::part),
         .now = runtime::to_seconds(now),
         .exact_now = runtime::to_microseconds(now),
         .limit = counts.limit(),
         .priorities = backend::max_examined_priorities});
}

/// A due time is exact until it has come, and rounded down afterwards.
std::optional<clock::wall_time> earliest_of_tally(const backend::tally& entry,
                                                  const sql::census::count_jobs_row& row)
{
    const auto exact = core::exact_time::from_microseconds(row.due_at.value_or(0));
    if (!row.due_at || exact.rounded_up() != row.earliest) {
        return to_wall_time(row.earliest);
    }
    return entry.part == "later" ? runtime::from_exact_time(exact)
                                 : runtime::from_seconds(exact.second);
}

asio::awaitable<void> estimate_open_tallies(std::shared_ptr<server_engine> engine,
                                            backend::census* counts,
                                            typed_call<core::many<sql::census::sample_row>> request)
{
    if (!counts->open().empty()) {
        const auto sample = co_await fetch(engine, std::move(request));
        for (const sql::census::sample_row& row : sample) {
            counts->add_sample(row.name, row.part, static_cast<double>(row.count));
        }
    }
}

} // namespace

asio::awaitable<void> survey_queues(std::shared_ptr<server_engine> engine, inventory* contents)
{
    const std::vector<std::string> names = co_await fetch(engine, sql::census::queue_names);
    backend::census counts = backend::census::of_queues(names);
    while (counts.begin_round()) {
        auto request = count_jobs_call(counts, contents->at);
        const auto found = co_await fetch(engine, std::move(request));
        auto row = found.begin();
        for (backend::tally* entry : counts.open()) {
            counts.record(*entry, row->count, row->skipped, earliest_of_tally(*entry, *row));
            ++row;
        }
    }
    auto sample =
        sql::census::sample_jobs.unprepared({.now = runtime::to_seconds(contents->at),
                                             .exact_now = runtime::to_microseconds(contents->at)});
    auto estimation = estimate_open_tallies(engine, &counts, std::move(sample));
    co_await std::move(estimation);
    for (const std::string& name : names) {
        const queue_counts jobs = counts.counts_of(name, contents->paused_queues.contains(name));
        if (jobs.live() + jobs.finished + jobs.dead != 0) {
            contents->queues[name] = jobs;
        }
    }
}

asio::awaitable<void> survey_channels(std::shared_ptr<server_engine> engine, inventory* contents)
{
    const std::vector<std::string> names = co_await fetch(engine, sql::census::channel_names);
    backend::census counts = backend::census::of_channels(names);
    while (counts.begin_round()) {
        auto request = sql::census::count_notifications.unprepared(
            {.names = column_of_tallies(counts.open(), &backend::tally::name),
             .limit = counts.limit()});
        const auto found = co_await fetch(engine, std::move(request));
        auto count = found.begin();
        for (backend::tally* entry : counts.open()) {
            counts.record(*entry, *count++);
        }
    }
    auto estimation =
        estimate_open_tallies(engine, &counts, sql::census::sample_notifications.unprepared());
    co_await std::move(estimation);
    counts.put_channels(*contents);
}

asio::awaitable<transport_counts> survey_transport(std::shared_ptr<server_engine> engine,
                                                   std::string prefix, clock::wall_time now)
{
    auto size_call = prefixed_call(sql::census::is_large_transport, prefix,
                                   {.limit = backend::max_counted_messages});
    const bool is_large = co_await fetch(engine, std::move(size_call));
    if (!is_large) {
        auto count_call =
            prefixed_call(sql::transport::counts, prefix, {.clock = engine->clock_argument()});
        const auto counts = co_await fetch(engine, std::move(count_call));
        co_return to_transport_counts(counts);
    }
    auto request =
        prefixed_call(sql::census::estimate_transport, prefix,
                      {.now = runtime::to_epoch(now), .limit = backend::max_examined_rows});
    const auto estimate = co_await fetch(engine, std::move(request));
    co_return backend::estimated_transport(estimate.value());
}

} // namespace skein::postgres
