#include "postgres/operations/stream.hpp"

#include "core/page_size.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/lock.hpp"
#include "postgres/operations/log.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/stream.hpp"
#include "runtime/await.hpp"

#include <chrono>
#include <optional>

namespace skein::postgres {

namespace {

static_assert(backend::slice_size == sql::constants::slice_size);

/// Saves the offset of a consumer, if there is one to save.
class offset_save final : public command {
public:
    offset_save(std::string topic, std::string consumer, std::optional<std::int64_t> offset)
        : command(log_schema()), topic_(std::move(topic)), consumer_(std::move(consumer)),
          offset_(offset)
    {
    }

    const void* kind() const noexcept override { return &sql::stream::save_offsets; }
    std::size_t size() const noexcept override { return offset_ ? 1 : 0; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        sql::stream::save_offsets_parameters arguments{};
        for (const std::shared_ptr<command>& member : commands) {
            const auto& save = static_cast<const offset_save&>(*member);
            if (save.offset_) {
                arguments.topics.add(save.topic_);
                arguments.consumers.add(save.consumer_);
                arguments.offsets.add(*save.offset_);
            }
        }
        return sql::stream::save_offsets(arguments);
    }

    void decode(rows row) override { result = sql::stream::save_offsets.read(std::move(row)); }

    bool result = false; ///< whether the saved offset has moved

private:
    const std::string topic_;
    const std::string consumer_;
    const std::optional<std::int64_t> offset_;
};

list_page<stream_event, std::int64_t>
to_filtered_page(std::vector<sql::stream::read_filtered_row> found)
{
    list_page<stream_event, std::int64_t> page;
    for (sql::stream::read_filtered_row& row : found) {
        if (row.ends_page) {
            page.next = row.id;
        }
        if (row.is_match) {
            page.push_back(to_entry<stream_event>(std::move(row)));
        }
    }
    return page;
}

std::int64_t offset_or_zero(std::optional<std::int64_t> offset)
{
    return offset.value_or(0);
}

backend::consumer_position
to_consumer_position(const std::optional<sql::stream::open_consumer_row>& found)
{
    const sql::stream::open_consumer_row& row = found.value();
    return {{row.position, row.removed}, row.saved};
}

std::map<std::string, std::int64_t> to_saved_offsets(std::vector<sql::stream::consumers_row> found)
{
    std::map<std::string, std::int64_t> offsets;
    for (sql::stream::consumers_row& row : found) {
        offsets.emplace(std::move(row.name), row.saved);
    }
    return offsets;
}

stream_backlog to_stream_backlog(const std::optional<sql::stream::backlog_row>& found)
{
    const sql::stream::backlog_row& row = found.value();
    return {static_cast<std::size_t>(row.events), std::chrono::seconds{row.age}};
}

} // namespace

std::shared_ptr<const backend::named_lock>
server_topic::make_lock(backend::lock_settings settings) const
{
    return std::make_shared<server_lock>(server_, std::move(settings));
}

runtime::request<std::vector<std::int64_t>> server_topic::publish(backend::new_events events) const
{
    return std::make_shared<log_publish>(server_, log_kind::events(), name(), std::move(events));
}

runtime::request<server_topic::page_handle>
server_topic::next_page(const backend::log_cursor& cursor, std::size_t max_count,
                        runtime::timeout timeout) const
{
    return std::make_shared<log_waiter<stream_event>>(log_kind::events(), name(), cursor, max_count,
                                                      timeout);
}

runtime::request<list_page<stream_event, std::int64_t>>
server_topic::read_since(std::int64_t offset, std::int64_t limit) const
{
    const auto to_page = [limit](std::vector<sql::stream::read_row> found) {
        return backend::page_of(to_log_page<stream_event>(std::move(found)).entries, limit);
    };
    return make_read(log_schema(),
                     sql::stream::read({.log = name(),
                                        .after = offset,
                                        .max_count = limit,
                                        .max_bytes = core::max_page_bytes}),
                     to_page);
}

runtime::request<list_page<stream_event, std::int64_t>>
server_topic::read_since(std::int64_t offset, backend::event_filter filter,
                         std::int64_t limit) const
{
    return make_read(log_schema(),
                     sql::stream::read_filtered({.topic = name(),
                                                 .after = offset,
                                                 .key = optional_view(filter.key),
                                                 .created_since = filter.created_since,
                                                 .max_count = limit,
                                                 .max_bytes = core::max_page_bytes}),
                     to_filtered_page);
}

runtime::request<std::int64_t> server_topic::first_offset() const
{
    return make_read(log_schema(), sql::stream::first_id({.topic = name()}), offset_or_zero);
}

runtime::request<std::int64_t> server_topic::last_offset() const
{
    return make_read(log_schema(), sql::stream::last_id({.topic = name()}), offset_or_zero);
}

asio::awaitable<backend::consumer_position>
server_topic::open_consumer(std::string consumer, backend::consumer_origin origin) const
{
    const auto opening =
        make_query(log_schema(),
                   sql::stream::open_consumer({.topic = name(),
                                               .consumer = consumer,
                                               .after = origin.after,
                                               .uses_saved = !origin.ignores_saved,
                                               .starts_at_first = !origin.starts_at_end}),
                   to_consumer_position);
    return runtime::await_result(engine(), opening);
}

runtime::request<bool> server_topic::save_offset(std::string consumer,
                                                 std::optional<std::int64_t> offset) const
{
    return std::make_shared<offset_save>(name(), std::move(consumer), offset);
}

runtime::request<std::optional<std::int64_t>>
server_topic::exchange_offset(std::string consumer, std::int64_t offset) const
{
    return make_query(log_schema(), sql::stream::exchange_offset(
                                        {.topic = name(), .consumer = consumer, .saved = offset}));
}

runtime::request<std::map<std::string, std::int64_t>> server_topic::consumers() const
{
    return make_read(log_schema(), sql::stream::consumers({.topic = name()}), to_saved_offsets);
}

runtime::request<bool> server_topic::forget_consumer(std::string consumer) const
{
    return make_query(log_schema(),
                      sql::stream::forget_consumer({.topic = name(), .consumer = consumer}));
}

runtime::request<stream_backlog> server_topic::backlog(std::string consumer) const
{
    return make_read(
        log_schema(),
        sql::stream::backlog(
            {.topic = name(), .consumer = consumer, .clock = server_->clock_argument()}),
        to_stream_backlog);
}

backend::bulk_operation server_topic::prune(backend::event_limits limits) const
{
    // `through`: the last event that `keep` does not keep. `other_limits`: all but `keep`.
    const auto prune_slice = [server = server_,
                              topic_name = name()](const backend::slice_range& range,
                                                   std::optional<std::int64_t> through,
                                                   const backend::event_limits& other_limits) {
        return make_slice(log_schema(),
                          sql::stream::prune_slice({.topic = topic_name,
                                                    .after = range.after.id,
                                                    .through = through,
                                                    .clock = server->clock_argument(),
                                                    .older_than = other_limits.older_than,
                                                    .passed_by_all = other_limits.passed_by_all}));
    };
    backend::bulk_operation steps;
    if (limits.keep) {
        const auto find_last = [topic_name = name(), keep = *limits.keep] {
            return make_bound(log_schema(),
                              sql::stream::prune_bound({.topic = topic_name, .keep = keep}));
        };
        steps.push_back({find_last, [prune_slice](const backend::slice_range& range) {
                             return prune_slice(range, range.last.id, {});
                         }});
    }
    if (limits.through) {
        steps.push_back(
            {.run_slice = [prune_slice, last = *limits.through](const backend::slice_range& range) {
                return prune_slice(range, last, {});
            }});
    }
    if (limits.older_than || limits.passed_by_all) {
        steps.push_back({.run_slice = [prune_slice, limits](const backend::slice_range& range) {
            return prune_slice(range, std::nullopt, limits);
        }});
    }
    return steps;
}

} // namespace skein::postgres
