#include "sqlite/store/transport/messages.hpp"

#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/slices.hpp"
#include <algorithm>
#include <cmath>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

namespace skein::sqlite::store {

namespace {

// How many groups one claim frees or corrects at most. Other programs may leave any number of them,
// and the claim holds the write lock.
constexpr std::size_t max_corrected_groups = 256;

/// The stamps of claims must rise strictly, even if the clock stands still or steps back; otherwise
/// the same group would always be first. They then rise by the smallest step of a double.
double next_stamp(double largest, double now)
{
    return std::max(now, std::nextafter(largest, std::numeric_limits<double>::infinity()));
}

core::message_metadata message_metadata_of(const sqlite::execution& row)
{
    using column = sql::transport::messages::read_metadata_columns;
    core::message_metadata metadata;
    metadata.headers = row.optional_text(column::headers);
    metadata.attempts = row.integer(column::attempts);
    return metadata;
}

} // namespace

message_metadata_table::message_metadata_table(sqlite::connection connection,
                                               const transport_names& names)
    : connection_(connection), table_(names.metadata),
      read_(connection, names.in(sql::transport::messages::read_metadata)),
      set_headers_(connection, names.in(sql::transport::messages::set_headers)),
      count_attempt_(connection, names.in(sql::transport::messages::count_attempt))
{
}

core::message_metadata message_metadata_table::read(std::int64_t seq)
{
    sqlite::execution row = read_.start(seq);
    return row.step() ? message_metadata_of(row) : core::message_metadata();
}

void message_metadata_table::set_headers(std::int64_t seq, std::string_view headers)
{
    set_headers_.run(seq, headers);
}

core::message_metadata message_metadata_table::count_attempt(std::int64_t seq)
{
    core::message_metadata metadata;
    sqlite::execution row = count_attempt_.start(seq);
    while (row.step()) {
        metadata = message_metadata_of(row);
    }
    return metadata;
}

transport::transport(sqlite::connection connection, const transport_names& names,
                     schema_state state)
    : connection_(connection), names_(names), metadata_(connection, names),
      groups_(make_claimable_groups(connection, names, state)),
      insert_groups_(connection, names.in(sql::transport::messages::insert_groups)),
      insert_messages_(connection, names.in(sql::transport::messages::insert_messages)),
      read_heads_(connection, names.in(sql::transport::messages::read_heads), names.groups),
      free_groups_by_message_(connection,
                              names.in(sql::transport::messages::free_groups_by_message)),
      largest_stamp_(connection, names.in(sql::transport::messages::largest_stamp)),
      lease_(connection, names.in(sql::transport::messages::lease)),
      read_acked_(connection, names.in(sql::transport::messages::read_for_ack), names.messages),
      remove_groups_(connection, names.in(sql::transport::messages::delete_groups)),
      remove_messages_(connection, names.in(sql::transport::messages::delete_messages)),
      read_leased_(connection, names.in(sql::transport::messages::read_leased)),
      peek_(connection, names.in(sql::transport::messages::peek)),
      uncount_attempt_(connection, names.in(sql::transport::messages::uncount_attempt)),
      release_(connection, names.in(sql::transport::messages::release)),
      relock_(connection, names.in(sql::transport::messages::relock)),
      unpark_(connection, names.in(sql::transport::messages::unpark))
{
}

void transport::create_metadata_table()
{
    if (!metadata_.has_table()) {
        migrate_module(connection_, message_metadata_tables(names_));
    }
}

void transport::publish(std::span<const new_message> messages)
{
    const double last_turn =
        std::ranges::any_of(messages, &new_message::takes_last_turn) ? largest_stamp() : 0;
    // The groups come first: a message without its group's row would be invisible.
    insert_groups_.run(messages, [last_turn](const new_message& message) {
        return std::tuple(message.group_id, message.priority, message.routing_key,
                          message.takes_last_turn ? last_turn : 0.0);
    });
    const auto insert = [this](std::span<const new_message> batch) {
        insert_messages_.run(batch, [](const new_message& message) {
            return std::tuple(message.group_id, message.payload);
        });
    };
    while (!messages.empty()) {
        // Only the number of a message that was inserted alone is known.
        const auto with_headers = std::ranges::find_if(
            messages, [](const new_message& message) { return message.headers.has_value(); });
        insert({messages.begin(), with_headers});
        messages = {with_headers, messages.end()};
        if (!messages.empty()) {
            insert(messages.first(1));
            metadata_.set_headers(connection_.last_insert_rowid(), *messages.front().headers);
            messages = messages.subspan(1);
        }
    }
}

bool transport::has_work(const core::claim_filter& filter, double now)
{
    return groups_->has_work(filter, now);
}

claim_result transport::claim(const core::claim_filter& filter,
                              std::span<const claim_request> requests, double now)
{
    claim_result result;
    std::size_t corrected = 0;
    std::size_t outdated = 0; // those of them that were not merely freed
    bool may_find_more = true;
    while (may_find_more && !requests.empty()) {
        if (corrected >= max_corrected_groups) {
            if (outdated >=
                max_corrected_groups) { // messages need not wait until all are corrected
                lease_heads(result.messages, next_by_message(filter, now, requests.size()),
                            requests, now);
            }
            result.is_finished = requests.empty();
            return result;
        }
        const std::size_t freed = groups_->free_lapsed(now);
        // Where one group had to be corrected, there may be many.
        const auto candidates = groups_->next(filter, now, requests.size() + corrected);
        const std::size_t not_free = lease_heads(result.messages, candidates, requests, now);
        outdated += not_free;
        corrected += freed + not_free;
        result.has_freed = result.has_freed || freed != 0;
        may_find_more = freed != 0 || !candidates.empty();
    }
    return result;
}

/// At most `limit` free groups, in the order of their turns. It considers only some of the groups
/// that have messages, but any number of ghosts costs nothing.
std::vector<group_candidate> transport::next_by_message(const core::claim_filter& filter,
                                                        double now, std::size_t limit)
{
    using column = sql::transport::messages::free_groups_by_message_columns;
    constexpr int max_considered_groups = 500;
    std::vector<group_candidate> candidates;
    sqlite::execution row =
        free_groups_by_message_.start(filter.min_priority, now, max_considered_groups);
    while (row.step()) {
        const std::optional<std::string> key = row.optional_text(column::routing_key);
        if (!filter.routing_keys ||
            (key ? std::ranges::count(*filter.routing_keys, *key) != 0 : filter.or_without_key)) {
            candidates.push_back({row.real(column::last_claimed_at), row.integer(column::rowid)});
        }
    }
    std::ranges::sort(candidates);
    candidates.resize(std::min(candidates.size(), limit));
    return candidates;
}

/// Leases the oldest messages of the first free candidates, appends them to `messages`, and removes
/// the requests that they serve. Returns how many candidates were not free.
std::size_t transport::lease_heads(std::vector<core::claimed_message>& messages,
                                   const std::vector<group_candidate>& candidates,
                                   std::span<const claim_request>& requests, double now)
{
    const std::size_t offset = messages.size();
    const std::vector<std::int64_t> groups = add_free_heads(messages, candidates, now);
    const std::size_t taken = std::min(groups.size(), requests.size());
    messages.resize(offset + taken);
    for (std::size_t first = 0; first != taken;) {
        const auto run_end = std::ranges::find_if_not(
            requests.first(taken - first),
            [&](const claim_request& request) { return request == requests.front(); });
        const auto count = static_cast<std::size_t>(run_end - requests.begin());
        lease(std::span(messages).subspan(offset + first, count),
              std::span(groups).subspan(first, count), requests.front(), now);
        first += count;
        requests = requests.subspan(count);
    }
    return candidates.size() - groups.size();
}

/// Appends the oldest message of each group to `heads` if that message is free, and returns the
/// rowids of those groups. If the message is missing or still leased, corrects the group's row
/// instead, which another program may have left out of date.
std::vector<std::int64_t> transport::add_free_heads(std::vector<core::claimed_message>& heads,
                                                    const std::vector<group_candidate>& groups,
                                                    double now)
{
    using column = sql::transport::messages::read_heads_columns;
    std::vector<std::int64_t> free_groups;
    if (groups.empty()) {
        return free_groups;
    }
    heads.reserve(heads.size() + groups.size());
    std::vector<std::int64_t> ids;
    ids.reserve(groups.size());
    for (const group_candidate& candidate : groups) {
        ids.push_back(candidate.rowid);
    }
    std::vector<std::int64_t> ghosts;
    std::vector<std::pair<std::int64_t, double>> blocked;
    {
        sqlite::execution row = read_heads_.start(ids, now);
        while (row.step()) {
            const std::int64_t group = row.integer(column::group_rowid);
            const bool is_locked = !row.is_null(column::locked_by);
            if (row.is_null(column::seq)) {
                ghosts.push_back(group);
            } else if (is_locked && !row.is_null(column::blocked_until)) {
                blocked.emplace_back(group, row.real(column::blocked_until));
            } else {
                free_groups.push_back(group);
                core::claimed_message& message = heads.emplace_back();
                message.fence.group_id = row.text(column::group_id);
                message.fence.seq = row.integer(column::seq);
                message.payload = std::string(row.text(column::payload));
                message.had_lapsed =
                    is_locked && row.text(column::locked_by) != core::parked_marker;
            }
        }
    }
    require_changed(remove_groups_.run(ghosts), ghosts.size());
    for (const auto& [group, end] : blocked) {
        groups_->set_blocked(group, end);
    }
    return free_groups;
}

/// Leases the messages of these groups for requests that are equal.
void transport::lease(std::span<core::claimed_message> heads, std::span<const std::int64_t> groups,
                      const claim_request& request, double now)
{
    const double end = now + request.visibility;
    const lease_tokens tokens = tokens_.next(request.worker);
    std::vector<std::int64_t> messages;
    for (core::claimed_message& head : heads) {
        head.expires_at = end;
        head.fence.locked_by = tokens.of(head.fence.seq);
        messages.push_back(head.fence.seq);
    }
    // Update the groups first, because the trigger on the messages relies on that.
    set_claimed(groups, now, end);
    lease_.run(messages, tokens.prefix, end);
    if (!request.counts_attempt && !metadata_.has_table()) {
        return;
    }
    for (core::claimed_message& head : heads) {
        const std::int64_t seq = head.fence.seq;
        head.metadata = request.counts_attempt ? metadata_.count_attempt(seq) : metadata_.read(seq);
    }
}

void transport::set_claimed(std::span<const std::int64_t> groups, double now, double end)
{
    double stamp = largest_stamp();
    while (!groups.empty()) {
        // Groups with the same stamp take turns in the order of their rows.
        const auto next = std::ranges::is_sorted_until(groups);
        stamp = next_stamp(stamp, now);
        groups_->set_claimed({groups.begin(), next}, stamp, end);
        groups = {next, groups.end()};
    }
}

double transport::largest_stamp()
{
    return largest_stamp_.start().single_real().value_or(0);
}

std::vector<bool> transport::ack(std::span<const core::message_fence* const> fences)
{
    using column = sql::transport::messages::read_for_ack_columns;
    std::vector<bool> acked(fences.size());
    std::vector<std::int64_t> ids;
    for (const core::message_fence* const fence : fences) {
        ids.push_back(fence->seq);
    }
    std::vector<std::int64_t> messages;
    std::vector<std::int64_t> drained;
    std::vector<std::int64_t> continuing;
    {
        sqlite::execution row = read_acked_.start(ids);
        while (row.step()) {
            const auto position = static_cast<std::size_t>(row.integer(column::position));
            const core::message_fence& fence = *fences[position];
            if (row.text(column::group_id) != fence.group_id ||
                row.text(column::locked_by) != fence.locked_by) {
                continue;
            }
            acked[position] = true;
            messages.push_back(fence.seq);
            if (!row.is_null(column::group_rowid)) {
                (row.integer(column::has_more_messages) != 0 ? continuing : drained)
                    .push_back(row.integer(column::group_rowid));
            }
        }
    }
    // Update the groups first, so that the trigger on the messages has nothing to do.
    remove_groups_.run(drained);
    groups_->set_free(continuing);
    if (std::cmp_less(remove_messages_.run(messages), messages.size())) {
        // A fence was given twice, or a user's trigger has kept a message.
        std::set<std::int64_t> removed;
        for (std::size_t index = 0; index < fences.size(); ++index) {
            acked[index] =
                acked[index] && !find(*fences[index]) && removed.insert(fences[index]->seq).second;
        }
    }
    return acked;
}

bool transport::ack(const core::message_fence& fence)
{
    const core::message_fence* const pointer = &fence;
    return ack({&pointer, 1}).front();
}

std::optional<core::claimed_message> transport::peek(std::string_view group_id)
{
    using column = sql::transport::messages::peek_columns;
    sqlite::execution row = peek_.start(group_id);
    if (!row.step()) {
        return std::nullopt;
    }
    core::claimed_message first;
    first.fence = {row.integer(column::seq), std::string(group_id), {}};
    first.payload = row.text(column::payload);
    if (metadata_.has_table()) {
        first.metadata = metadata_.read(first.fence.seq);
    }
    return first;
}

std::optional<core::claimed_message> transport::find(const core::message_fence& fence)
{
    using column = sql::transport::messages::read_leased_columns;
    core::claimed_message claimed;
    {
        sqlite::execution row = read_leased_.start(fence.seq, fence.group_id, fence.locked_by);
        if (!row.step()) {
            return std::nullopt;
        }
        claimed.payload = row.text(column::payload);
        claimed.expires_at = row.real(column::expires_at);
    }
    if (metadata_.has_table()) {
        claimed.metadata = metadata_.read(fence.seq);
    }
    claimed.fence = fence;
    return claimed;
}

std::optional<core::claimed_message> transport::take_out(const core::message_fence& fence)
{
    std::optional<core::claimed_message> message = find(fence);
    if (message) {
        ack(fence);
    }
    return message;
}

void transport::forget_attempt(const core::message_fence& fence)
{
    uncount_attempt_.run(fence.seq, fence.group_id, fence.locked_by);
}

bool transport::release(const core::message_fence& fence)
{
    return release_.run(fence.seq, fence.group_id, fence.locked_by) == 1;
}

bool transport::park(const core::message_fence& fence, double end)
{
    return relock_.run(fence.seq, fence.group_id, fence.locked_by, core::parked_marker, end) == 1;
}

bool transport::extend(const core::message_fence& fence, double end)
{
    return relock_.run(fence.seq, fence.group_id, fence.locked_by, fence.locked_by, end) == 1;
}

std::optional<double> transport::leased_until(const core::message_fence& fence)
{
    using column = sql::transport::messages::read_leased_columns;
    sqlite::execution row = read_leased_.start(fence.seq, fence.group_id, fence.locked_by);
    return row.step() ? std::optional(row.real(column::expires_at)) : std::nullopt;
}

std::optional<double> transport::next_lapse(double now)
{
    return groups_->next_lapse(now);
}

bool transport::unpark(std::string_view group_id, double now)
{
    return unpark_.run(group_id, core::parked_marker, now) == 1;
}

} // namespace skein::sqlite::store
