#include "postgres/operations/vitals.hpp"

#include "backend/vitals.hpp"
#include "core/error.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/transport/transport.hpp"
#include "postgres/sql/vitals.hpp"
#include "runtime/await.hpp"
#include "runtime/time.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace skein::postgres {

namespace {

auto query_job_sizes(const inventory& contents)
{
    sql::vitals::job_sizes_parameters parameters{};
    for (const auto& [name, counts] : contents.queues) {
        parameters.queues.add(name);
        parameters.have_held.add(counts.held != 0);
    }
    parameters.limit = backend::sampled_payloads;
    return make_query(nullptr, sql::vitals::job_sizes.unprepared(parameters));
}

void add_job_sizes(inventory& contents, const std::vector<sql::vitals::job_sizes_row>& samples)
{
    std::map<std::string, std::map<std::string, backend::size_estimate>> estimates;
    for (const auto& row : samples) {
        estimates[row.queue][row.stage].add_sample(row.jobs, row.bytes,
                                                   row.jobs == backend::sampled_payloads);
    }
    for (const auto& [name, counts] : contents.queues) {
        auto& stages = estimates[name];
        contents.queue_vitals[name].payload_bytes = stages["live"].of(counts.live()) +
                                                    stages["finished"].of(counts.finished) +
                                                    stages["dead"].of(counts.dead);
    }
}

auto query_job_incidents(const inventory& contents)
{
    sql::vitals::job_incidents_parameters parameters{};
    for (const auto& [name, counts] : contents.queues) {
        if (counts.processing + counts.dead != 0) {
            parameters.queues.add(name);
        }
    }
    parameters.now = runtime::to_seconds(contents.at);
    parameters.earliest = backend::credible_times(contents.at).earliest;
    parameters.limit = backend::sampled_leases;
    parameters.died_since = runtime::to_seconds(contents.at) - backend::crash_memory_seconds;
    parameters.lapsed_error = core::lapsed_error;
    parameters.expired_error = core::expired_error;
    parameters.dead_limit = backend::sampled_dead_letters;
    return make_query(nullptr, sql::vitals::job_incidents.unprepared(parameters));
}

void add_job_incidents(job_vitals& vitals, const sql::vitals::job_incidents_row& row)
{
    vitals.running_since = backend::time_if_any(row.running_since);
    vitals.running_job = row.running_job.value_or(0);
    vitals.most_lapses = row.most_lapses.value_or(0);
    vitals.lapsing_job = row.lapsing_job.value_or(0);
    vitals.crashed_job = row.crashed_job;
    vitals.expired_job = row.expired_job;
}

auto query_oldest_held(const inventory& contents)
{
    sql::vitals::oldest_held_parameters parameters{};
    for (const auto& [name, counts] : contents.queues) {
        if (counts.held != 0) {
            parameters.queues.add(name);
        }
    }
    return make_query(nullptr, sql::vitals::oldest_held.unprepared(parameters));
}

auto query_ages(const inventory& contents)
{
    constexpr std::int64_t sampled_front_jobs = 100;
    sql::vitals::ages_parameters parameters{};
    for (const auto& [name, counts] : contents.queues) {
        parameters.queues.add(name);
        parameters.have_lapsed.add(counts.lapsed != 0);
        parameters.have_suspended.add(counts.suspended != 0);
    }
    parameters.now = runtime::to_seconds(contents.at);
    parameters.earliest = backend::credible_times(contents.at).earliest;
    parameters.limit = sampled_front_jobs;
    parameters.examined = backend::sampled_future_times;
    return make_query(nullptr, sql::vitals::ages.unprepared(parameters));
}

auto query_message_vitals(const std::string& prefix, const transport_counts& counts,
                          clock::wall_time now)
{
    const backend::credible_times credible(now);
    return make_query(nullptr, prefixed_call(sql::vitals::messages, prefix,
                                             {.oldest_seq = counts.oldest_waiting_seq,
                                              .now = runtime::to_epoch(now),
                                              .earliest = credible.earliest,
                                              .latest = credible.latest,
                                              .limit = backend::sampled_payloads,
                                              .time_limit = backend::sampled_publish_times,
                                              .lease_limit = backend::sampled_leases,
                                              .examined = backend::sampled_future_times}));
}

auto query_failing_message(const std::string& prefix, clock::wall_time now)
{
    const backend::credible_times credible(now);
    return make_query(nullptr, prefixed_call(sql::vitals::failing_message, prefix,
                                             {.earliest = credible.earliest,
                                              .latest = credible.latest,
                                              .limit = backend::sampled_message_errors}));
}

message_vitals to_message_vitals(const sql::vitals::messages_row& row,
                                 const transport_counts& counts, clock::wall_time now)
{
    backend::size_estimate size;
    size.add_sample(row.messages, row.bytes, row.messages == backend::sampled_payloads);
    message_vitals vitals;
    vitals.payload_bytes = size.of(counts.messages);
    if (row.waiting_since) {
        vitals.waiting_since = std::min(runtime::from_epoch(*row.waiting_since), now);
    }
    if (row.running_since) {
        vitals.running_since = runtime::from_epoch(*row.running_since);
    }
    vitals.running_group = row.running_group.value_or("");
    vitals.future_times = row.future_times;
    return vitals;
}

} // namespace

asio::awaitable<void> read_job_vitals(std::shared_ptr<server_engine> engine, inventory* contents)
{
    const auto sizes_query = query_job_sizes(*contents);
    const auto sizes = co_await runtime::await_result(engine, sizes_query);
    add_job_sizes(*contents, sizes);
    const auto incidents_query = query_job_incidents(*contents);
    const auto incidents = co_await runtime::await_result(engine, incidents_query);
    for (const auto& row : incidents) {
        add_job_incidents(contents->queue_vitals[row.queue], row);
    }
    const auto held_query = query_oldest_held(*contents);
    const auto held_jobs = co_await runtime::await_result(engine, held_query);
    for (const auto& row : held_jobs) {
        backend::add_oldest_held(contents->queue_vitals[row.queue], row);
    }
    const auto ages_query = query_ages(*contents);
    const auto ages = co_await runtime::await_result(engine, ages_query);
    for (const auto& row : ages) {
        backend::add_ages(contents->queue_vitals[row.queue], row);
        contents->queue_vitals[row.queue].future_times = row.future_times;
    }
}

asio::awaitable<void> read_message_vitals(std::shared_ptr<server_engine> engine,
                                          inventory* contents)
{
    for (const auto& counted : contents->transports) {
        const auto request = query_message_vitals(counted.first, counted.second, contents->at);
        const auto row = co_await runtime::await_result(engine, request);
        contents->transport_vitals[counted.first] =
            to_message_vitals(row.value(), counted.second, contents->at);
        if (!contents->additions.contains(transport_schema(counted.first)->name)) {
            continue; // only other programs have used it
        }
        const auto search = query_failing_message(counted.first, contents->at);
        if (auto failing = co_await runtime::await_result(engine, search)) {
            message_vitals& vitals = contents->transport_vitals[counted.first];
            vitals.failing_since =
                std::min(runtime::from_epoch(failing->published_at), contents->at);
            vitals.failing_group = std::move(failing->group_id);
        }
    }
}

} // namespace skein::postgres
