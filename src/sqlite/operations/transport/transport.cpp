#include "sqlite/operations/transport/transport.hpp"

#include "backend/transport.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/operations/transport/claim.hpp"
#include "sqlite/operations/transport/events.hpp"
#include "sqlite/operations/transport/finish.hpp"
#include "sqlite/operations/workers.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/schema.hpp"
#include <algorithm>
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
    }

    const void* kind() const noexcept override { return transport_->store.get(); }
    void run_together(std::span<engine::write_op* const> group, engine::batch& batch) override;

private:
    std::shared_ptr<const file_transport> transport_;
    backend::new_messages messages_;
};

bool transport_store::has_work(sqlite::connection connection, const core::claim_filter& filter,
                               double now)
{
    transport_statements* const prepared = find(connection);
    // If the tables are missing, report work so that the claim creates them.
    return prepared == nullptr || prepared->messages.has_work(filter, now);
}

std::optional<clock::wall_time> transport_store::next_due(sqlite::connection /*connection*/,
                                                          clock::wall_time since)
{
    transport_statements* const prepared = opened();
    const std::optional<double> end = prepared != nullptr
                                          ? prepared->messages.next_lapse(runtime::to_epoch(since))
                                          : std::nullopt;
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
    batch.note_addition();
    std::vector<store::new_message> rows;
    rows.reserve(group.size());
    for (const write_op* const op : group) {
        for (const backend::new_message& message : static_cast<const publish_op*>(op)->messages_) {
            rows.push_back({message.group, message.payload, message.priority, message.routing_key,
                            message.takes_last_turn, message.headers});
        }
    }
    const bool have_headers = std::ranges::any_of(
        rows, [](const store::new_message& message) { return message.headers.has_value(); });
    store::transport& statements =
        have_headers ? transport_->ready_with_metadata(batch) : transport_->ready(batch);
    statements.publish(rows);
    for (const store::new_message& message : rows) {
        emit_published(batch, *transport_->store, message.group_id, message.headers);
    }
    batch.notify_waiters(*transport_->store);
}

namespace {

using transport_handle = std::shared_ptr<const file_transport>;

/// Makes a write that runs `work(transport, batch)` and then wakes the waiters, because it may have
/// freed groups.
template <class Work>
auto make_maintenance_op(transport_handle owner, Work work)
{
    return make_write_op([owner = std::move(owner), work = std::move(work)](engine::batch& batch) {
        auto result = work(*owner, batch);
        batch.notify_waiters(*owner->store);
        return result;
    });
}

std::size_t total_of(const store::repaired_groups& repaired)
{
    return static_cast<std::size_t>(repaired.orphans) + static_cast<std::size_t>(repaired.ghosts);
}

} // namespace

store::transport& file_transport::ready_with_metadata(engine::batch& batch) const
{
    store::transport& statements = ready(batch);
    if (store->creates_schema()) {
        statements.create_metadata_table();
    }
    return statements;
}

bool file_transport::is_same_as(const backend::transport& other) const noexcept
{
    return engine() == other.engine() && store == static_cast<const file_transport&>(other).store;
}

runtime::request<void> file_transport::publish(backend::new_messages messages) const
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
    return make_read_op(
        engine(), store,
        [owner = self(), fence = std::move(fence)](transport_statements& statements,
                                                   std::int64_t /*now*/) {
            std::optional<core::claimed_message> stored = statements.messages.find(fence);
            const bool is_counted = stored && stored->metadata.attempts != 0;
            return stored ? std::make_shared<backend::message_lease>(
                                owner, *std::move(stored), owner->visibility(), is_counted)
                          : nullptr;
        });
}

runtime::request<std::optional<core::claimed_message>> file_transport::peek(std::string group) const
{
    const auto read = [group = std::move(group)](transport_statements& statements,
                                                 std::int64_t /*now*/) {
        return statements.messages.peek(group);
    };
    return make_read_op(engine(), store, read);
}

runtime::request<bool> file_transport::unpark(std::string group) const
{
    return make_maintenance_op(
        self(), [name = std::move(group)](const file_transport& owner, engine::batch& batch) {
            return owner.store->ready(batch).messages.unpark(name, runtime::to_epoch(batch.now()));
        });
}

/// The store sets the bounds of its two scans itself, so the progress is kept here instead of in
/// the slice's range.
backend::bulk_operation file_transport::repair() const
{
    const auto committed = std::make_shared<store::repair_progress>();
    return {make_bulk_step(
        [tables = store, committed](engine::batch& batch, const backend::slice_range& /*range*/) {
            const store::repair_progress progress =
                tables->ready(batch).repair.next_slice(*committed, backend::slice_size);
            batch.notify_waiters(*tables);
            batch.after_commit([committed, progress] { *committed = progress; });
            return backend::slice_result{.count = total_of(progress.repaired) -
                                                  total_of(committed->repaired),
                                         .has_more = !progress.is_done()};
        })};
}

runtime::request<std::size_t> file_transport::repair_at_once() const
{
    return make_maintenance_op(self(), [](const file_transport& owner, engine::batch& batch) {
        return total_of(owner.store->ready(batch).repair.run());
    });
}

runtime::request<bool> file_transport::adopt_unprefixed_tables() const
{
    if (!store->creates_schema()) {
        throw error(errc::invalid_argument,
                    "create_schema: false leaves the tables to somebody else; a database that "
                    "makes its own is accepted");
    }
    return make_maintenance_op(self(), [](const file_transport& owner, engine::batch& batch) {
        return store::adopt_unprefixed(batch.connection(), owner.store->names());
    });
}

std::shared_ptr<const backend::worker_registry> file_transport::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<engine::file_engine>(engine()));
}

std::shared_ptr<const backend::queue> file_transport::make_queue(std::string_view name) const
{
    return std::make_shared<file_queue>(std::static_pointer_cast<engine::file_engine>(engine()),
                                        name, backend::queue_settings{});
}

namespace {

/// Makes a scan that calls `read(inspection, now)`, with `now` in epoch seconds.
template <class Read>
auto make_inspection(const file_transport& owner, Read read)
{
    const auto inspect = [engine = owner.engine(), read](transport_statements& statements,
                                                         std::int64_t /*now*/) {
        return read(statements.inspection, runtime::to_epoch(engine->wall_now()));
    };
    return make_scan_op(owner.engine(), owner.store, inspect);
}

transport_group public_group(store::inspected_group stored)
{
    transport_group group;
    group.name = std::move(stored.group_id);
    group.messages = to_size(stored.messages);
    group.priority = static_cast<int>(stored.priority);
    group.routing_key = std::move(stored.routing_key);
    if (stored.last_claimed_at != 0) {
        group.last_claimed_at = runtime::from_epoch(stored.last_claimed_at);
    }
    if (stored.lock) {
        const bool is_parked = stored.lock->locked_by == core::parked_marker;
        group.state = is_parked ? group_state::parked : group_state::in_flight;
        group.until = runtime::from_epoch(stored.lock->expiry);
        group.worker = is_parked ? std::string() : store::worker_of(stored.lock->locked_by);
    }
    return group;
}

std::optional<store::head_state> stored_state(const std::optional<group_state>& state) noexcept
{
    if (!state) {
        return std::nullopt;
    }
    switch (*state) {
    case group_state::free:
        break;
    case group_state::in_flight:
        return store::head_state::leased;
    case group_state::parked:
        return store::head_state::parked;
    }
    return store::head_state::free;
}

list_page<transport_group> read_page(store::transport_inspection& inspection,
                                     const backend::group_query& query, double now)
{
    const store::group_filter filter{.name_prefix = query.name_prefix,
                                     .state = stored_state(query.state),
                                     .min_priority = query.min_priority,
                                     .routing_key = query.routing_key};
    store::group_page stored = inspection.groups(filter, query.limit, query.after, now);
    list_page<transport_group> page;
    for (store::inspected_group& group : stored.groups) {
        page.push_back(public_group(std::move(group)));
    }
    page.next = std::move(stored.next);
    return page;
}

} // namespace

transport_counts count_messages(store::transport_inspection& inspection, double now)
{
    const store::message_counts stored = inspection.counts(now);
    transport_counts counts;
    counts.messages = to_size(stored.messages);
    counts.groups = to_size(stored.groups);
    counts.waiting = to_size(stored.messages - stored.in_flight - stored.parked);
    counts.in_flight = to_size(stored.in_flight);
    counts.parked = to_size(stored.parked);
    counts.orphans = to_size(stored.orphans);
    counts.ghosts = to_size(stored.ghosts);
    if (stored.oldest_waiting) {
        counts.oldest_waiting_seq = stored.oldest_waiting->seq;
        counts.oldest_waiting_group = stored.oldest_waiting->group_id;
    }
    return counts;
}

runtime::request<transport_counts> file_transport::counts() const
{
    return make_inspection(*this, count_messages);
}

runtime::request<list_page<transport_group>>
file_transport::groups(backend::group_query query) const
{
    return make_inspection(
        *this, [query = std::move(query)](store::transport_inspection& inspection, double now) {
            return read_page(inspection, query, now);
        });
}

} // namespace skein::sqlite::operations
