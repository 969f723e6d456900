#include "sqlite/operations/transport/transport.hpp"

#include "backend/census.hpp"
#include "backend/transport.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/claim.hpp"
#include "sqlite/operations/transport/events.hpp"
#include "sqlite/operations/transport/finish.hpp"
#include "sqlite/operations/workers.hpp"
#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/transport/inspect.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "sqlite/store/transport/repair.hpp"
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <skein/error.hpp>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace skein::sqlite::operations {

/// Appends messages, all or none.
class publish_op final : public grouped_write_op {
public:
    publish_op(std::shared_ptr<const file_transport> owner, backend::new_messages messages)
        : transport_(std::move(owner)), messages_(std::move(messages))
    {
        result.reserve(messages_.size()); // on the thread that frees it
    }

    const void* kind() const noexcept override { return transport_->source.get(); }
    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;

    std::vector<published_message> result;

private:
    std::shared_ptr<const file_transport> transport_;
    backend::new_messages messages_;
};

std::optional<clock::wall_time> transport_source::next_due(store::file_tables& file,
                                                           clock::wall_time since)
{
    const std::optional<double> end =
        sql::transport::groups::next_lapse(file.to_read(schema), {.now = runtime::to_epoch(since)});
    if (!end) {
        return std::nullopt;
    }
    // A lease still holds at its very end, and a double is coarser than the clock.
    const clock::wall_time last = runtime::from_epoch(*end);
    const std::chrono::microseconds margin{1};
    return last < clock::wall_time::max() - margin ? last + margin : last;
}

void publish_op::run_together(std::span<write_op* const> group, engine::batch& batch)
{
    batch.space().note_new_work();
    std::vector<store::new_message> rows;
    rows.reserve(group.size());
    for (const write_op* const op : group) {
        for (const backend::new_message& message : static_cast<const publish_op*>(op)->messages_) {
            rows.push_back(to_stored(message));
        }
    }
    const std::vector<core::published_message> published =
        store::publish_messages(transport_->tables(batch), rows, runtime::to_epoch(batch.now()));
    std::size_t next = 0;
    for (write_op* const op : group) {
        auto& member = static_cast<publish_op&>(*op);
        member.result.clear();
        for (const backend::new_message& message : member.messages_) {
            const auto [seq, is_new] = published[next++];
            member.result.push_back({seq, is_new});
            if (is_new) {
                emit_published(batch, transport_->source, message.group, message.headers);
            }
        }
    }
    batch.notify_waiters(*transport_->source);
}

namespace {

using transport_handle = std::shared_ptr<const file_transport>;

std::size_t total_of(const store::repaired_groups& repaired)
{
    return static_cast<std::size_t>(repaired.orphans) + static_cast<std::size_t>(repaired.ghosts);
}

} // namespace

file_transport::file_transport(const std::shared_ptr<engine::file_engine>& engine,
                               const backend::transport_settings& settings)
    : transport(engine, settings),
      source(engine->registry().share<transport_source>(settings.folded_prefix, settings.prefix))
{
    engine->renewer().add_transport(source->schema);
}

bool file_transport::is_same_as(const backend::transport& other) const noexcept
{
    return engine() == other.engine() && source == static_cast<const file_transport&>(other).source;
}

runtime::request<std::vector<published_message>>
file_transport::publish(backend::new_messages messages) const
{
    return std::make_shared<publish_op>(self(), std::move(messages));
}

runtime::request<std::vector<message>> file_transport::claim(backend::message_claim_request request,
                                                             runtime::timeout timeout) const
{
    return std::make_shared<claim_waiter>(self(), std::move(request), timeout);
}

runtime::request<std::vector<bool>> file_transport::finish(backend::message_updates&& updates,
                                                           backend::lock_wait waiting) const
{
    return std::make_shared<finish_messages_op>(std::move(updates),
                                                waiting != backend::lock_wait::fail);
}

runtime::request<std::shared_ptr<backend::message_lease>>
file_transport::attach(core::message_fence fence) const
{
    const auto read = [owner = self(), fence = std::move(fence)](session& db,
                                                                 std::int64_t /*now*/) {
        std::optional<core::claimed_message> stored = store::find_message(db, fence);
        return stored ? std::make_shared<backend::message_lease>(owner, *std::move(stored),
                                                                 owner->visibility())
                      : nullptr;
    };
    return make_read_op(engine(), read, source->schema);
}

runtime::request<std::vector<core::claimed_message>>
file_transport::messages(std::string group, std::int64_t after_seq, std::int64_t limit) const
{
    const auto read = [owner = self(), group = std::move(group), after_seq,
                       limit](session& db, std::int64_t /*now*/) {
        return store::list_messages(db, group, after_seq, limit);
    };
    return make_read_op(engine(), read, source->schema);
}

backend::bulk_operation file_transport::purge(std::string group, message_range range) const
{
    const auto find_last = [owner = self(), group, range](engine::batch& batch) {
        const auto last =
            sql::transport::messages::last_seq(owner->tables(batch), {.group_id = group});
        return last ? std::optional(std::min(*last, range.through_seq.value_or(*last))) : last;
    };
    const auto remove = [owner = self(), group = std::move(group),
                         range](engine::batch& batch, std::int64_t last, std::int64_t limit) {
        batch.notify_waiters(*owner->source);
        return store::purge_messages(owner->tables(batch), group, range.from_seq, last, limit,
                                     runtime::to_epoch(batch.now()));
    };
    return {make_removal(find_last, remove)};
} // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it loses track of std::function

runtime::request<bool> file_transport::unpark(std::string group) const
{
    return make_write_op([owner = self(), name = std::move(group)](engine::batch& batch) {
        const bool was_parked =
            store::unpark_group(owner->tables(batch), name, runtime::to_epoch(batch.now()));
        batch.notify_waiters(*owner->source);
        return was_parked;
    });
}

/// The store sets the bounds of its two scans itself, so the progress is kept here instead of in
/// the slice's range.
backend::bulk_operation file_transport::repair() const
{
    const auto committed = std::make_shared<store::repair_progress>();
    return {make_bulk_step(
        [owner = self(), committed](engine::batch& batch, const backend::slice_range& /*range*/) {
            const store::repair_progress progress =
                store::repair_next_slice(owner->tables(batch), *committed, backend::slice_size);
            batch.notify_waiters(*owner->source);
            batch.after_commit([committed, progress] { *committed = progress; });
            return backend::slice_result{.count = total_of(progress.repaired) -
                                                  total_of(committed->repaired),
                                         .has_more = !progress.is_done()};
        })};
}

std::shared_ptr<const backend::worker_registry> file_transport::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<engine::file_engine>(engine()));
}

std::shared_ptr<const backend::queue> file_transport::make_queue(std::string_view name) const
{
    return std::make_shared<file_queue>(std::static_pointer_cast<engine::file_engine>(engine()),
                                        name, backend::queue_defaults{});
}

namespace {

/// Makes a scan that calls `read(db, now)`, where `now` is in epoch seconds with their fraction.
template <class Read>
auto make_inspection(const transport_handle& owner, Read read)
{
    const auto inspect = [owner, read](session& db, std::int64_t /*now*/) {
        return read(db, runtime::to_epoch(owner->engine()->wall_now()));
    };
    return make_scan_op(owner->engine(), inspect, owner->source->schema);
}

transport_group public_group(store::group_row stored)
{
    transport_group group;
    group.name = std::move(stored.group_id);
    group.messages = to_size(stored.messages);
    group.priority = static_cast<int>(stored.priority);
    group.routing_key = std::move(stored.routing_key);
    if (stored.last_claimed_at > store::least_stamp) {
        group.last_claimed_at = runtime::from_epoch(stored.last_claimed_at);
    }
    if (stored.until) {
        const bool is_parked = stored.state == "parked";
        group.state = is_parked ? group_state::parked : group_state::in_flight;
        group.until = runtime::from_epoch(*stored.until);
        group.worker = is_parked ? std::string() : store::worker_of(stored.locked_by);
    }
    return group;
}

std::optional<std::string_view> stored_state(const std::optional<group_state>& state) noexcept
{
    if (!state) {
        return std::nullopt;
    }
    switch (*state) {
    case group_state::free:
        break;
    case group_state::in_flight:
        return "in_flight";
    case group_state::parked:
        return "parked";
    }
    return "free";
}

list_page<transport_group> read_page(session& db, const backend::group_query& query, double now)
{
    const store::group_filter filter{.name_prefix = query.name_prefix,
                                     .state = stored_state(query.state),
                                     .min_priority = query.min_priority,
                                     .routing_key = query.routing_key,
                                     .max_messages = backend::share_of_counting(query.limit) + 1};
    store::group_page stored = store::list_groups(db, filter, query.limit, query.after, now);
    list_page<transport_group> page;
    for (store::group_row& group : stored.groups) {
        page.push_back(public_group(std::move(group)));
        backend::cap_messages(page.back(), query.limit);
    }
    page.next = std::move(stored.next);
    return page;
}

} // namespace

transport_counts count_messages(session& db, double now)
{
    const store::message_counts stored = store::count_transport(db, now);
    transport_counts counts;
    counts.messages = to_size(stored.messages);
    counts.groups = to_size(stored.groups);
    counts.waiting = to_size(stored.waiting);
    counts.in_flight = to_size(stored.in_flight);
    counts.parked = to_size(stored.parked);
    counts.orphans = to_size(stored.orphans);
    counts.ghosts = to_size(stored.ghosts);
    counts.oldest_waiting_seq = stored.oldest_waiting_seq;
    counts.oldest_waiting_group = stored.oldest_waiting_group;
    return counts;
}

runtime::request<transport_counts> file_transport::counts() const
{
    return make_inspection(self(), count_messages);
}

runtime::request<list_page<transport_group>>
file_transport::groups(backend::group_query query) const
{
    return make_inspection(self(), [query = std::move(query)](session& db, double now) {
        return read_page(db, query, now);
    });
}

} // namespace skein::sqlite::operations
