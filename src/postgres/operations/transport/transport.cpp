#include "postgres/operations/transport/transport.hpp"

#include "backend/census.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/workers.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/future_times.hpp"
#include "postgres/sql/transport.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>

#include <optional>

namespace skein::postgres {

namespace {

static_assert(static_cast<int>(group_state::free) == sql::constants::group_free &&
              static_cast<int>(group_state::in_flight) == sql::constants::group_in_flight &&
              static_cast<int>(group_state::parked) == sql::constants::group_parked);

backend::slice_result
to_orphans_slice(const std::optional<sql::transport::repair_orphans_row>& found)
{
    const sql::transport::repair_orphans_row& row = found.value();
    return {.count = static_cast<std::size_t>(row.created),
            .has_more = row.checked == backend::slice_size,
            .end = {.id = row.last_seq.value_or(0)}};
}

backend::bulk_step repair_orphans_step(const std::shared_ptr<const transport_statements>& shared)
{
    const auto find_last = [shared] {
        return make_bound(shared->schema,
                          prefixed_call(sql::transport::last_message, shared->prefix));
    };
    const auto run_slice = [shared](const backend::slice_range& range) {
        auto request = prefixed_call(
            sql::transport::repair_orphans, shared->prefix,
            {.after = range.after.id, .last = range.last.id, .limit = backend::slice_size});
        return make_query(shared->schema, std::move(request), to_orphans_slice);
    };
    return {.find_last = find_last, .run_slice = run_slice};
}

backend::bulk_step repair_ghosts_step(const std::shared_ptr<const transport_statements>& shared)
{
    // A `row_position` cannot hold a name. The slices run one after the other.
    const auto last_name = std::make_shared<std::string>();
    const auto to_slice =
        [last_name](const std::optional<sql::transport::repair_ghosts_row>& found) {
            const sql::transport::repair_ghosts_row& row = found.value();
            *last_name = row.last_stored.value_or("");
            return backend::slice_result{.count = static_cast<std::size_t>(row.removed),
                                         .has_more = row.checked == backend::slice_size};
        };
    return {.run_slice = [shared, last_name, to_slice](const backend::slice_range& /*range*/) {
        auto request = prefixed_call(sql::transport::repair_ghosts, shared->prefix,
                                     {.first = *last_name, .limit = backend::slice_size});
        return make_query(shared->schema, std::move(request), to_slice);
    }};
}

transport_group to_transport_group(sql::transport::groups_row row)
{
    transport_group group;
    group.name = std::move(row.group_id);
    group.messages = static_cast<std::size_t>(row.messages);
    group.priority = static_cast<int>(row.priority);
    group.routing_key = std::move(row.routing_key);
    if (row.claimed_at) {
        group.last_claimed_at = runtime::from_epoch(*row.claimed_at);
    }
    group.state = static_cast<group_state>(row.state);
    if (group.state != group_state::free) {
        group.until = runtime::from_epoch(row.lock_expiry.value_or(0));
    }
    if (group.state == group_state::in_flight) {
        const std::string token = std::move(row.locked_by).value_or("");
        group.worker = token.substr(0, token.rfind('#')); // see `new_token`
    }
    return group;
}

} // namespace

transport_statements::transport_statements(std::string table_prefix)
    : prefix(std::move(table_prefix)), schema(transport_schema(prefix)),
      source("transport " + prefix + '_'), publish(prefixed(sql::transport::publish, prefix)),
      publish_once(prefixed(sql::transport::publish_once, prefix)),
      claim(prefixed(sql::transport::claim, prefix)),
      claim_batches(prefixed(sql::transport::claim_batches, prefix)),
      keys_with_work(prefixed(sql::transport::keys_with_work, prefix)),
      finish(prefixed(sql::transport::finish, prefix)),
      attach(prefixed(sql::transport::attach, prefix)),
      unpark(prefixed(sql::transport::unpark, prefix)),
      counts(prefixed(sql::transport::counts, prefix)),
      groups(prefixed(sql::transport::groups, prefix))
{
}

transport_counts to_transport_counts(std::optional<sql::transport::counts_row> row)
{
    transport_counts counts;
    if (row) {
        counts.messages = static_cast<std::size_t>(row->messages);
        counts.groups = static_cast<std::size_t>(row->groups);
        counts.in_flight = static_cast<std::size_t>(row->in_flight);
        counts.parked = static_cast<std::size_t>(row->parked);
        counts.waiting = counts.messages - counts.in_flight - counts.parked;
        counts.ghosts = static_cast<std::size_t>(row->ghosts);
        counts.orphans = static_cast<std::size_t>(row->orphans);
        if (row->oldest_seq) {
            counts.oldest_waiting_seq = row->oldest_seq;
            counts.oldest_waiting_group = std::move(row->group_id).value_or("");
        }
    }
    return counts;
}

bool server_transport::is_same_as(const backend::transport& other) const noexcept
{
    return engine() == other.engine() &&
           statements->prefix == static_cast<const server_transport&>(other).statements->prefix;
}

runtime::request<std::shared_ptr<backend::message_lease>>
server_transport::attach(core::message_fence fence) const
{
    auto request = sql::transport::attach.with(
        statements->attach,
        {.seq = fence.seq, .group_id = fence.group_id, .token = fence.locked_by});
    const auto read = [owner = self(),
                       held = std::move(fence)](std::optional<sql::transport::attach_row> row) {
        if (!row) {
            return std::shared_ptr<backend::message_lease>();
        }
        core::claimed_message claimed{.fence = held,
                                      .payload = std::move(row->payload),
                                      .expires_at = row->lease_end,
                                      .metadata = {std::move(row->headers), row->attempts},
                                      .routing_key = std::move(row->routing_key),
                                      .published_at = row->published_at};
        return std::make_shared<backend::message_lease>(owner, std::move(claimed),
                                                        owner->visibility());
    };
    return make_query(statements->schema, std::move(request), read);
}

runtime::request<transport_counts> server_transport::counts() const
{
    return make_read(statements->schema,
                     sql::transport::counts.with(statements->counts, {.clock = clock_argument()}),
                     to_transport_counts);
}

runtime::request<list_page<transport_group>>
server_transport::groups(backend::group_query filter) const
{
    const std::int64_t limit = filter.limit;
    const auto state =
        filter.state ? std::optional(static_cast<std::int64_t>(*filter.state)) : std::nullopt;
    auto request = sql::transport::groups.with(
        statements->groups, {.clock = clock_argument(),
                             .max_count = limit,
                             .after = optional_view(filter.after),
                             .name_prefix = filter.name_prefix,
                             .state = state,
                             .min_priority = filter.min_priority,
                             .routing_key = optional_view(filter.routing_key),
                             .max_messages = backend::share_of_counting(limit) + 1});
    const auto read = [limit](std::vector<sql::transport::groups_row> found) {
        list_page<transport_group> page;
        if (!found.empty() &&
            (found.back().is_last_checked || std::cmp_equal(found.size(), limit))) {
            page.next = found.back().group_id;
        }
        for (sql::transport::groups_row& row : found) {
            if (row.is_match) {
                page.push_back(to_transport_group(std::move(row)));
                backend::cap_messages(page.back(), limit);
            }
        }
        return page;
    };
    return make_read(statements->schema, std::move(request), read);
}

runtime::request<std::vector<core::claimed_message>>
server_transport::messages(std::string group, std::int64_t after_seq, std::int64_t limit) const
{
    auto request = prefixed_call(sql::transport::list, prefix(),
                                 {.group_id = group, .after_seq = after_seq, .limit = limit});
    const auto read = [group = std::move(group)](std::vector<sql::transport::list_row> found) {
        std::vector<core::claimed_message> page;
        page.reserve(found.size());
        for (sql::transport::list_row& row : found) {
            page.push_back({.fence = {row.seq, group, {}},
                            .payload = std::move(row.payload),
                            .metadata = {std::move(row.headers), row.attempts.value_or(0)},
                            .published_at = row.published_at});
        }
        return page;
    };
    return make_read(statements->schema, std::move(request), read);
}

backend::bulk_operation server_transport::purge(std::string group, message_range range) const
{
    const auto find_last = [own = statements, group, range] {
        return make_bound(own->schema,
                          prefixed_call(sql::transport::last_of_group, own->prefix,
                                        {.group_id = group, .through_seq = range.through_seq}));
    };
    // The slices run downwards, so each one ends where the one before it has begun.
    const auto run_slice = [owner = self(), group = std::move(group),
                            range](const backend::slice_range& slice) {
        return make_slice(owner->statements->schema,
                          prefixed_call(sql::transport::purge, owner->prefix(),
                                        {.clock = owner->clock_argument(),
                                         .group_id = group,
                                         .first = range.from_seq,
                                         .last = slice.is_first ? slice.last.id : slice.after.id,
                                         .limit = backend::slice_size}));
    };
    return {{.find_last = find_last, .run_slice = run_slice}};
}

runtime::request<bool> server_transport::unpark(std::string group) const
{
    return make_query(statements->schema,
                      sql::transport::unpark.with(statements->unpark,
                                                  {.group_id = group, .clock = clock_argument()}));
}

backend::bulk_operation server_transport::repair() const
{
    return {repair_orphans_step(statements), repair_ghosts_step(statements)};
}

backend::bulk_step server_transport::repair_future_times() const
{
    const auto server = std::static_pointer_cast<server_engine>(engine());
    return {.run_slice = [server, own = statements](const backend::slice_range& /*range*/) {
        return make_slice(own->schema, prefixed_call(sql::future_times::repair_groups, own->prefix,
                                                     {.clock = server->clock_argument()}));
    }};
}

std::shared_ptr<const backend::worker_registry> server_transport::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<server_engine>(engine()));
}

std::shared_ptr<const backend::queue> server_transport::make_queue(std::string_view name) const
{
    return std::make_shared<server_queue>(std::static_pointer_cast<server_engine>(engine()), name,
                                          backend::queue_defaults{});
}

} // namespace skein::postgres
