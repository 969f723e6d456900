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

    const void* kind() const noexcept override { return save_statement().get(); }
    std::size_t size() const noexcept override { return offset_ ? 1 : 0; }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        array<std::string_view> topics;
        array<std::string_view> consumers;
        array<std::int64_t> offsets;
        for (const std::shared_ptr<command>& member : commands) {
            const auto& save = static_cast<const offset_save&>(*member);
            if (save.offset_) {
                topics.add(save.topic_);
                consumers.add(save.consumer_);
                offsets.add(*save.offset_);
            }
        }
        return {save_statement(), {topics.take(), consumers.take(), offsets.take()}};
    }

    void decode(rows row) override { result = row.next(); }

    bool result = false; ///< whether the saved offset has moved

private:
    static const std::shared_ptr<const statement>& save_statement()
    {
        static const auto prepared =
            make_statement("skein_topic_save", sql::stream::save_offsets, stores_names({1, 2}));
        return prepared;
    }

    const std::string topic_;
    const std::string consumer_;
    const std::optional<std::int64_t> offset_;
};

list_page<stream_event, std::int64_t> read_filtered_events(rows row)
{
    using column = sql::stream::read_filtered_columns;
    list_page<stream_event, std::int64_t> page;
    while (row.next()) {
        if (row.flag(column::is_match)) {
            page.push_back(read_entry<stream_event>(row));
        }
        if (row.flag(column::ends_page)) {
            page.next = row.integer(column::id);
        }
    }
    return page;
}

backend::consumer_position read_consumer_position(rows row)
{
    using column = sql::stream::open_consumer_columns;
    row.next();
    return {{row.integer(column::position), row.integer(column::removed)},
            row.integer(column::saved)};
}

std::map<std::string, std::int64_t> read_saved_offsets(rows row)
{
    using column = sql::stream::consumers_columns;
    std::map<std::string, std::int64_t> offsets;
    while (row.next()) {
        offsets.emplace(row.text(column::name), row.integer(column::saved));
    }
    return offsets;
}

stream_backlog read_backlog(rows row)
{
    using column = sql::stream::backlog_columns;
    row.next();
    return {row.count(column::events), std::chrono::seconds{row.integer(column::age)}};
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
    return make_read(log_schema(),
                     {log_kind::events().read,
                      {name_parameter(), value_of(offset), value_of(limit),
                       value_of(std::int64_t{core::max_page_bytes})}},
                     [limit](rows row) {
                         return backend::page_of(read_page<stream_event>(std::move(row)).entries,
                                                 limit);
                     });
}

runtime::request<list_page<stream_event, std::int64_t>>
server_topic::read_since(std::int64_t offset, backend::event_filter filter,
                         std::int64_t limit) const
{
    static const auto prepared =
        make_statement("skein_topic_select", sql::stream::read_filtered, with_names({1}));
    return make_read(log_schema(),
                     {prepared,
                      {name_parameter(), value_of(offset), value_of(optional_view(filter.key)),
                       value_of(filter.created_since), value_of(limit),
                       value_of(std::int64_t{core::max_page_bytes})}},
                     read_filtered_events);
}

runtime::request<std::int64_t> server_topic::first_offset() const
{
    static const auto prepared =
        make_statement("skein_topic_first", sql::stream::first_id, with_names({1}));
    return make_read(log_schema(), {prepared, {name_parameter()}}, read_single_integer);
}

runtime::request<std::int64_t> server_topic::last_offset() const
{
    return make_read(log_schema(), {log_kind::events().last_id, {name_parameter()}},
                     read_single_integer);
}

asio::awaitable<backend::consumer_position>
server_topic::open_consumer(std::string consumer, backend::consumer_origin origin) const
{
    static const auto prepared =
        make_statement("skein_topic_enter", sql::stream::open_consumer, stores_names({1, 2}));
    const auto opening =
        make_query(log_schema(),
                   {prepared,
                    {name_parameter(), value_of(std::string_view(consumer)), value_of(origin.after),
                     value_of(!origin.ignores_saved), value_of(!origin.starts_at_end)}},
                   read_consumer_position);
    return runtime::await_result(engine(), opening);
}

runtime::request<bool> server_topic::save_offset(std::string consumer,
                                                 std::optional<std::int64_t> offset) const
{
    return std::make_shared<offset_save>(name(), std::move(consumer), offset);
}

runtime::request<std::map<std::string, std::int64_t>> server_topic::consumers() const
{
    static const auto prepared =
        make_statement("skein_topic_consumers", sql::stream::consumers, with_names({1}));
    return make_read(log_schema(), {prepared, {name_parameter()}}, read_saved_offsets);
}

runtime::request<bool> server_topic::forget_consumer(std::string consumer) const
{
    static const auto prepared =
        make_statement("skein_topic_forget", sql::stream::forget_consumer, with_names({1, 2}));
    return make_query(log_schema(),
                      {prepared, {name_parameter(), value_of(std::string_view(consumer))}},
                      read_has_row);
}

runtime::request<stream_backlog> server_topic::backlog(std::string consumer) const
{
    static const auto prepared =
        make_statement("skein_topic_backlog", sql::stream::backlog, with_names({1, 2}));
    return make_read(
        log_schema(),
        {prepared,
         {name_parameter(), value_of(std::string_view(consumer)), server_->now_parameter()}},
        read_backlog);
}

backend::bulk_operation server_topic::prune(backend::event_limits limits) const
{
    static const auto find_bound =
        make_statement("skein_topic_last_but", sql::stream::prune_bound, with_names({1}));
    static const auto remove_slice =
        make_statement("skein_topic_prune", sql::stream::prune_slice, with_names({1}));
    // `through`: the last event that `keep` does not keep. `other_limits`: all but `keep`.
    const auto prune_slice = [server = server_, topic_name = name_parameter()](
                                 const backend::slice_range& range, const parameter& through,
                                 const backend::event_limits& other_limits) {
        return make_slice(
            log_schema(),
            {remove_slice,
             {topic_name, value_of(range.after.id), through, server->now_parameter(),
              value_of(other_limits.older_than), value_of(other_limits.passed_by_all)}});
    };
    backend::bulk_operation steps;
    if (limits.keep) {
        steps.push_back({[topic_name = name_parameter(), kept = value_of(*limits.keep)] {
                             return make_bound(log_schema(), {find_bound, {topic_name, kept}});
                         },
                         [prune_slice](const backend::slice_range& range) {
                             return prune_slice(range, value_of(range.last.id), {});
                         }});
    }
    if (limits.through) {
        steps.push_back(
            {.run_slice = [prune_slice, last = *limits.through](const backend::slice_range& range) {
                return prune_slice(range, value_of(last), {});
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
