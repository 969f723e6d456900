#include "postgres/operations/maintenance.hpp"

#include "postgres/operations/bulk.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/maintenance.hpp"
#include "postgres/sql/schema.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace skein::postgres {

namespace {

std::string_view main_table_of(backend::feature feature)
{
    switch (feature) {
    case backend::feature::jobs:
    case backend::feature::finished_jobs:
    case backend::feature::unique_keys:
        return "skein_jobs";
    case backend::feature::signals:
        return "skein_signals";
    case backend::feature::notifications:
        return "skein_notifications";
    case backend::feature::streams:
        return "skein_events";
    case backend::feature::rate_limits:
        break;
    }
    return "skein_rate_windows";
}

} // namespace

runtime::request<bool> has_tables(backend::feature feature)
{
    return make_query(nullptr,
                      sql::schema::has_table.unprepared({.table_name = main_table_of(feature)}),
                      [](std::optional<bool> exists) { return exists.value_or(false); });
}

runtime::request<std::vector<std::string>> queues_with_dead_letters()
{
    return make_query(queue_schema(), sql::maintenance::queues_with_ended_jobs.unprepared());
}

runtime::request<std::vector<std::string>> queues_with_notices()
{
    return make_query(queue_schema(), sql::maintenance::queues_with_notices.unprepared());
}

runtime::request<std::vector<std::string>> topics()
{
    return make_query(log_schema(), sql::maintenance::topics.unprepared());
}

runtime::request<bool> stop_cleanup(std::string_view rows)
{
    return make_query(common_schema(), sql::maintenance::stop_cleanup.unprepared({.rows = rows}));
}

backend::bulk_operation prune_finished_jobs(const std::shared_ptr<server_engine>& server)
{
    const auto remove = [server](const backend::slice_range& /*range*/) {
        return make_slice(queue_schema(), sql::maintenance::prune_finished_jobs.unprepared(
                                              {.clock = server->clock_argument(),
                                               .max_count = backend::slice_size}));
    };
    return {{.run_slice = remove}};
}

/// Claims prune the keys of their queue once a second, but some queues have no claims. This goes
/// through all queues that have keys; its position is the number of queues that are done.
backend::bulk_operation prune_unique_keys(const std::shared_ptr<server_engine>& server)
{
    const auto queues = std::make_shared<std::vector<std::string>>();
    const auto find_last = [queues] {
        return make_query(queue_schema(), sql::maintenance::queues_with_keys.unprepared(),
                          [queues](std::vector<std::string> names) {
                              *queues = std::move(names);
                              return queues->empty()
                                         ? backend::row_position()
                                         : backend::row_position{.id = std::ssize(*queues)};
                          });
    };
    const auto run_slice = [server, queues](const backend::slice_range& range) {
        const std::int64_t index = range.is_first ? 0 : range.after.id;
        const std::string_view queue = queues->at(static_cast<std::size_t>(index));
        const auto read = [index, last = range.last.id](std::optional<std::int64_t> count) {
            const auto removed = static_cast<std::size_t>(count.value_or(0));
            const std::int64_t next = removed == 0 ? index + 1 : index;
            return backend::slice_result{
                .count = removed, .has_more = next != last, .end = {.id = next}};
        };
        return make_query(queue_schema(),
                          sql::maintenance::prune_keys.unprepared(
                              {.queue = queue, .clock = server->clock_argument()}),
                          read);
    };
    return {{find_last, run_slice}};
}

backend::bulk_operation repair_queues(const std::shared_ptr<server_engine>& server)
{
    const auto find_last = [] {
        return make_read(queue_schema(), sql::maintenance::last_job_id.unprepared(),
                         [](std::optional<std::int64_t> last) {
                             return last ? backend::row_position{.id = *last}
                                         : backend::row_position();
                         });
    };
    const auto run_slice = [server](const backend::slice_range& range) {
        const auto read = [last = range.last.id](const auto& slice) {
            const std::int64_t end = slice.value().last_id.value_or(last);
            return backend::slice_result{.count = static_cast<std::size_t>(slice->repairs),
                                         .has_more = end < last,
                                         .end = {.id = end}};
        };
        return make_query(queue_schema(),
                          sql::maintenance::repair_queues.unprepared(
                              {.after_id = range.after.id, .clock = server->clock_argument()}),
                          read);
    };
    return {{find_last, run_slice}};
}

} // namespace skein::postgres
