#include "postgres/operations/transport/transport.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/operations/workers.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/transport.hpp"
#include "runtime/time.hpp"

#include <skein/error.hpp>

#include <optional>

namespace skein::postgres {

namespace {

static_assert(static_cast<int>(group_state::free) == sql::constants::group_free &&
              static_cast<int>(group_state::in_flight) == sql::constants::group_in_flight &&
              static_cast<int>(group_state::parked) == sql::constants::group_parked);

std::shared_ptr<const statement> prefixed(const std::string& prefix, const char* name,
                                          std::string_view text, name_parameters names = {})
{
    return make_statement("skein_" + prefix + '_' + name, with_prefix(text, prefix),
                          std::move(names));
}

std::size_t read_repaired(rows row)
{
    using column = sql::transport::repair_columns;
    row.next();
    return row.count(column::created) + row.count(column::removed);
}

backend::bulk_step repair_orphans_step(const std::shared_ptr<const transport_statements>& shared)
{
    const auto find_last = [shared] {
        return make_bound(shared->schema,
                          make_call(with_prefix(sql::transport::last_message, shared->prefix)));
    };
    const auto run_slice = [shared](const backend::slice_range& range) {
        call request = make_call(
            with_prefix(sql::transport::repair_orphans, shared->prefix),
            {value_of(range.after.id), value_of(range.last.id), value_of(backend::slice_size)});
        return make_query(shared->schema, std::move(request), [](rows row) {
            using column = sql::transport::repair_orphans_columns;
            row.next();
            return backend::slice_result{.count = row.count(column::created),
                                         .has_more =
                                             row.integer(column::checked) == backend::slice_size,
                                         .end = {.id = row.integer(column::last_seq)}};
        });
    };
    return {.find_last = find_last, .run_slice = run_slice};
}

backend::bulk_step repair_ghosts_step(const std::shared_ptr<const transport_statements>& shared)
{
    // A `row_position` cannot hold a name. The slices run one after the other.
    const auto last_name = std::make_shared<std::string>();
    return {.run_slice = [shared, last_name](const backend::slice_range& /*range*/) {
        call request =
            make_call(with_prefix(sql::transport::repair_ghosts, shared->prefix),
                      {value_of(std::string_view(*last_name)), value_of(backend::slice_size)});
        return make_query(shared->schema, std::move(request), [last_name](rows row) {
            using column = sql::transport::repair_ghosts_columns;
            row.next();
            *last_name = row.text(column::last_stored);
            return backend::slice_result{.count = row.count(column::removed),
                                         .has_more =
                                             row.integer(column::checked) == backend::slice_size};
        });
    }};
}

transport_group read_group(const rows& row)
{
    using column = sql::transport::groups_columns;
    transport_group group;
    group.name = row.text(column::name);
    group.messages = row.count(column::messages);
    group.priority = static_cast<int>(row.integer(column::priority));
    group.routing_key = row.optional_text(column::routing_key);
    if (!row.is_null(column::claimed_at)) {
        group.last_claimed_at = runtime::from_epoch(row.real(column::claimed_at));
    }
    group.state = static_cast<group_state>(row.integer(column::state));
    if (group.state != group_state::free) {
        group.until = runtime::from_epoch(row.real(column::lock_expiry));
    }
    if (group.state == group_state::in_flight) {
        const std::string_view token = row.text(column::locked_by);
        group.worker = token.substr(0, token.rfind('#')); // see `new_token`
    }
    return group;
}

} // namespace

std::shared_ptr<const statement> make_publish_statement(const std::string& prefix)
{
    return prefixed(prefix, "publish", sql::transport::publish, stores_names({4}, {1}));
}

transport_statements::transport_statements(std::string table_prefix)
    : prefix(std::move(table_prefix)), schema(transport_schema(prefix)),
      source("transport " + prefix + '_'), publish(make_publish_statement(prefix)),
      claim(prefixed(prefix, "claim", sql::transport::claim, with_names({2}))),
      finish(prefixed(prefix, "finish", sql::transport::finish, stores_names({9, 12}, {3, 8}))),
      attach(prefixed(prefix, "attach", sql::transport::attach, with_names({}, {2}))),
      unpark(prefixed(prefix, "unpark", sql::transport::unpark, with_names({}, {1}))),
      counts(prefixed(prefix, "counts", sql::transport::counts)),
      groups(prefixed(prefix, "groups", sql::transport::groups, with_names({7}, {3}))),
      repair(prefixed(prefix, "repair", sql::transport::repair))
{
}

transport_counts read_transport_counts(rows row)
{
    using column = sql::transport::counts_columns;
    transport_counts counts;
    if (row.next()) {
        counts.messages = row.count(column::messages);
        counts.groups = row.count(column::groups);
        counts.in_flight = row.count(column::in_flight);
        counts.parked = row.count(column::parked);
        counts.waiting = counts.messages - counts.in_flight - counts.parked;
        counts.ghosts = row.count(column::ghosts);
        counts.orphans = row.count(column::orphans);
        if (!row.is_null(column::oldest_seq)) {
            counts.oldest_waiting_seq = row.integer(column::oldest_seq);
            counts.oldest_waiting_group = row.text(column::oldest_group);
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
    call request{statements->attach,
                 {value_of(fence.seq), value_of(std::string_view(fence.group_id)),
                  value_of(std::string_view(fence.locked_by))}};
    const auto read = [owner = self(), held = std::move(fence)](rows row) {
        using column = sql::transport::attach_columns;
        if (!row.next()) {
            return std::shared_ptr<backend::message_lease>();
        }
        core::claimed_message claimed{
            .fence = held,
            .payload = std::string(row.text(column::payload)),
            .expires_at = row.real(column::lease_end),
            .metadata = {row.optional_text(column::headers), row.integer(column::attempts)}};
        const bool is_counted = claimed.metadata.attempts != 0;
        return std::make_shared<backend::message_lease>(owner, std::move(claimed),
                                                        owner->visibility(), is_counted);
    };
    return make_query(statements->schema, std::move(request), read);
}

runtime::request<transport_counts> server_transport::counts() const
{
    return make_read(statements->schema, {statements->counts, {now_parameter()}},
                     read_transport_counts);
}

runtime::request<list_page<transport_group>>
server_transport::groups(backend::group_query filter) const
{
    const std::int64_t limit = filter.limit;
    call request{statements->groups,
                 {now_parameter(), value_of(limit), value_of(optional_view(filter.after)),
                  value_of(std::string_view(filter.name_prefix)),
                  filter.state ? value_of(static_cast<std::int64_t>(*filter.state)) : std::nullopt,
                  value_of(filter.min_priority), value_of(optional_view(filter.routing_key)),
                  value_of(optional_view(filter.after))}};
    const auto read = [limit, name_prefix = std::move(filter.name_prefix)](rows row) {
        list_page<transport_group> page;
        for (std::int64_t count = 1; row.next(); ++count) {
            const std::string_view name = row.text(sql::transport::groups_columns::name);
            if (name.starts_with(name_prefix)) {
                page.push_back(read_group(row));
            }
            if (count == limit) {
                page.next = name;
            }
        }
        return page;
    };
    return make_read(statements->schema, std::move(request), read);
}

runtime::request<std::optional<core::claimed_message>>
server_transport::peek(std::string group) const
{
    const parameter name = value_of(std::string_view(group));
    call request =
        make_call(with_prefix(sql::transport::peek, prefix()), {name, name}, with_names({}, {1}));
    const auto read = [group = std::move(group)](rows row) -> std::optional<core::claimed_message> {
        using column = sql::transport::peek_columns;
        if (!row.next()) {
            return std::nullopt;
        }
        return core::claimed_message{
            .fence = {row.integer(column::seq), group, {}},
            .payload = std::string(row.text(column::payload)),
            .metadata = {row.optional_text(column::headers), row.integer(column::attempts)}};
    };
    return make_read(statements->schema, std::move(request), read);
}

runtime::request<bool> server_transport::unpark(std::string group) const
{
    return make_query(statements->schema,
                      {statements->unpark, {value_of(std::string_view(group)), now_parameter()}},
                      read_has_row);
}

backend::bulk_operation server_transport::repair() const
{
    return {repair_orphans_step(statements), repair_ghosts_step(statements)};
}

runtime::request<std::size_t> server_transport::repair_at_once() const
{
    return make_query(statements->schema, {statements->repair, {}}, read_repaired);
}

runtime::request<bool> server_transport::adopt_unprefixed_tables() const
{
    throw error(errc::invalid_argument,
                "adopt_unprefixed_tables: only SQLite files of the first format have such tables");
}

std::shared_ptr<const backend::worker_registry> server_transport::make_registry() const
{
    return make_worker_registry(std::static_pointer_cast<server_engine>(engine()));
}

std::shared_ptr<const backend::queue> server_transport::make_queue(std::string_view name) const
{
    return std::make_shared<server_queue>(std::static_pointer_cast<server_engine>(engine()), name,
                                          backend::queue_settings{});
}

} // namespace skein::postgres
