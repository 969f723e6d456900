#include "sqlite/operations/vitals.hpp"

#include "backend/vitals.hpp"
#include "core/error.hpp"
#include "core/message.hpp"
#include "runtime/time.hpp"
#include "sqlite/sql/future_times.hpp"
#include "sqlite/sql/queue/vitals.hpp"
#include "sqlite/sql/transport/vitals.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::operations {

namespace {

/// SQLite reads a whole payload to measure it, so a sample of large ones ends early.
template <class Cursor>
void sample_sizes(Cursor sizes, backend::size_estimate& estimate)
{
    constexpr std::int64_t enough_bytes = 256'000;
    std::int64_t rows = 0;
    std::int64_t bytes = 0;
    while (bytes < enough_bytes) {
        const auto size = sizes.next();
        if (!size) {
            break;
        }
        ++rows;
        bytes += *size;
    }
    const bool is_cut =
        rows == backend::sampled_payloads || (bytes >= enough_bytes && sizes.next());
    estimate.add_sample(rows, bytes, is_cut);
}

std::uint64_t estimate_job_bytes(session& db, const std::string& name, const queue_counts& counts)
{
    namespace samples = sql::queue::vitals;
    const samples::pending_sizes_parameters sample{.queue = name,
                                                   .limit = backend::sampled_payloads};
    backend::size_estimate live;
    backend::size_estimate finished;
    backend::size_estimate dead;
    sample_sizes(samples::pending_sizes.open(db, sample), live);
    sample_sizes(samples::scheduled_sizes.open(db, sample), live);
    sample_sizes(samples::processing_sizes.open(db, sample), live);
    sample_sizes(samples::finished_sizes.open(db, sample), finished);
    sample_sizes(samples::dead_sizes.open(db, sample), dead);
    return live.of(counts.live()) + finished.of(counts.finished) + dead.of(counts.dead);
}

job_vitals read_job_vitals(session& db, const std::string& name, const queue_counts& counts,
                           clock::wall_time time)
{
    namespace samples = sql::queue::vitals;
    const std::int64_t now = runtime::to_seconds(time);
    job_vitals vitals;
    vitals.payload_bytes = estimate_job_bytes(db, name, counts);
    const auto last_death = [&](std::string_view cause) {
        return samples::last_death(db, {.queue = name,
                                        .since = now - backend::crash_memory_seconds,
                                        .error = cause,
                                        .limit = backend::sampled_dead_letters});
    };
    vitals.crashed_job = last_death(core::lapsed_error);
    vitals.expired_job = last_death(core::expired_error);
    const std::int64_t earliest = backend::credible_times(time).earliest;
    backend::add_ages(vitals,
                      samples::ages(db, {.queue = name, .now = now, .earliest = earliest}).value());
    if (const auto held = samples::oldest_held(db, {.queue = name})) {
        backend::add_oldest_held(vitals, *held);
    }
    const auto running = samples::longest_running(
        db, {.queue = name, .now = now, .earliest = earliest, .limit = backend::sampled_leases});
    if (running) {
        vitals.running_since = runtime::from_seconds(running->claimed_at);
        vitals.running_job = running->id;
    }
    const auto lapsing =
        samples::most_lapses(db, {.queue = name, .now = now, .limit = backend::sampled_leases});
    if (lapsing) {
        vitals.most_lapses = lapsing->lapses;
        vitals.lapsing_job = lapsing->id;
    }
    vitals.future_times = std::ssize(sql::future_times::list_jobs(
        db, {.queue = name, .now = now, .examined = backend::sampled_future_times, .limit = -1}));
    return vitals;
}

message_vitals read_message_vitals(session& db, const transport_counts& counts,
                                   clock::wall_time now)
{
    namespace samples = sql::transport::vitals;
    const backend::credible_times credible(now);
    message_vitals vitals;
    backend::size_estimate size;
    sample_sizes(samples::sizes.open(db, {.limit = backend::sampled_payloads}), size);
    vitals.payload_bytes = size.of(counts.messages);
    if (counts.oldest_waiting_seq) {
        const auto published =
            samples::first_publish_time(db, {.seq = *counts.oldest_waiting_seq,
                                             .earliest = credible.earliest,
                                             .latest = credible.latest,
                                             .limit = backend::sampled_publish_times});
        if (published) {
            vitals.waiting_since = std::min(runtime::from_epoch(*published), now);
        }
    }
    auto running = samples::longest_running(db, {.now = runtime::to_epoch(now),
                                                 .earliest = credible.earliest,
                                                 .parked = core::parked_marker,
                                                 .limit = backend::sampled_leases});
    if (running) {
        vitals.running_since = runtime::from_epoch(running->claimed_at);
        vitals.running_group = std::move(running->group_id);
    }
    auto failing = samples::oldest_failing(db, {.earliest = credible.earliest,
                                                .latest = credible.latest,
                                                .limit = backend::sampled_message_errors});
    if (failing) {
        vitals.failing_since = std::min(runtime::from_epoch(failing->published_at), now);
        vitals.failing_group = std::move(failing->group_id);
    }
    vitals.future_times = std::ssize(sql::future_times::list_groups(
        db,
        {.now = runtime::to_epoch(now), .examined = backend::sampled_future_times, .limit = -1}));
    return vitals;
}

} // namespace

void read_vitals(store::file_tables& tables, inventory& contents)
{
    for (const auto& [prefix, counts] : contents.transports) {
        contents.transport_vitals[prefix] = read_message_vitals(
            tables.to_read(store::transport_schema(prefix)), counts, contents.at);
    }
    session& db = tables.to_read();
    for (const auto& [name, counts] : contents.queues) {
        contents.queue_vitals[name] = read_job_vitals(db, name, counts, contents.at);
    }
}

} // namespace skein::sqlite::operations
