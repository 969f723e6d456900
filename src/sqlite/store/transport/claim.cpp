#include "sqlite/store/transport/claim.hpp"

#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/slices.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/listed_rows.hpp"
#include "sqlite/store/transport/messages.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace skein::sqlite::store {

namespace {

namespace group_sql = sql::transport::groups;
namespace message_sql = sql::transport::messages;

// How many groups one claim frees or corrects at most. Other programs may leave any number of them,
// and the claim holds the write lock.
constexpr std::size_t max_corrected_groups = 256;

/// For how many seconds a claim blocks the group of a crash suspect that it may not take.
constexpr double suspect_pause = 1;

/// The stamps of claims must rise strictly, even if the clock stands still or steps back; otherwise
/// the same group would always be first. They then rise by the smallest step of a double.
double next_stamp(double largest, double now)
{
    return std::max(now, std::nextafter(largest, std::numeric_limits<double>::infinity()));
}

void mark_groups_claimed(session& db, std::span<const std::int64_t> groups, double now, double end)
{
    double stamp = largest_stamp(db);
    while (!groups.empty()) {
        // Groups with the same stamp take turns in the order of their rows.
        const auto next = std::ranges::is_sorted_until(groups);
        stamp = next_stamp(stamp, now);
        group_sql::set_claimed(
            db, {.stamp = stamp, .now = now, .blocked_until = end, .ids = {groups.begin(), next}});
        groups = {next, groups.end()};
    }
}

/// Leases the messages of these groups for requests that are equal.
void lease_messages(session& db, std::span<core::claimed_message> heads,
                    std::span<const std::int64_t> groups, const claim_request& request, double now)
{
    const double end = now + request.visibility;
    const lease_tokens tokens = make_lease_tokens(request.worker);
    std::vector<std::int64_t> messages;
    for (core::claimed_message& head : heads) {
        head.expires_at = end;
        head.fence.locked_by = tokens.of(head.fence.seq);
        messages.push_back(head.fence.seq);
    }
    // Update the groups first, because the trigger on the messages relies on that.
    mark_groups_claimed(db, groups, now, end);
    message_sql::lease(db, {.token_prefix = tokens.prefix, .expires_at = end, .ids = messages});
    for (const core::claimed_message& head : heads) {
        if (head.metadata.attempts > 1) {
            record_attempts(db, head.fence.seq, head.metadata.attempts,
                            head.had_lapsed ? core::lapsed_message_error : "", end);
        }
    }
}

/// Appends the oldest message of each group to `heads` if that message is free, and returns the
/// rowids of those groups. If the message is missing or still leased, corrects the group's row
/// instead, which another program may have left out of date.
std::vector<std::int64_t> add_free_heads(session& db, std::vector<core::claimed_message>& heads,
                                         const std::vector<group_candidate>& groups,
                                         suspect_allowance& suspects, double now)
{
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
    for (auto rows = read_heads(db, ids, now); auto head = rows.next();) {
        const bool had_lapsed = head->locked_by && *head->locked_by != core::parked_marker;
        const std::int64_t attempt = core::next_message_attempt(head->attempts, had_lapsed);
        if (!head->seq) {
            ghosts.push_back(head->group_rowid);
        } else if (head->blocked_until) {
            blocked.emplace_back(head->group_rowid, *head->blocked_until);
        } else if (core::is_suspect_message(attempt, suspects.max_attempts, had_lapsed) &&
                   !std::exchange(suspects.may_take_one, false)) {
            blocked.emplace_back(head->group_rowid, now + suspect_pause);
        } else {
            free_groups.push_back(head->group_rowid);
            core::claimed_message& message = heads.emplace_back();
            message.fence.group_id = std::move(head->group_id);
            message.fence.seq = *head->seq;
            message.payload = std::move(head->payload);
            message.metadata = {std::move(head->headers), attempt};
            message.published_at = head->published_at;
            message.routing_key = std::move(head->routing_key);
            message.had_lapsed = had_lapsed;
        }
    }
    require_changed(message_sql::delete_groups(db, {.ids = ghosts}), ghosts.size());
    for (const auto& [group, end] : blocked) {
        require_changed(group_sql::set_blocked(db, {.rowid = group, .blocked_until = end}), 1);
    }
    return free_groups;
}

/// Leases the oldest messages of the first free candidates, appends them to `messages`, and removes
/// the requests that they serve. Returns how many candidates were not free.
std::size_t lease_heads(session& db, std::vector<core::claimed_message>& messages,
                        const std::vector<group_candidate>& candidates,
                        std::span<const claim_request>& requests, suspect_allowance& suspects,
                        double now)
{
    const std::size_t offset = messages.size();
    const std::vector<std::int64_t> groups =
        add_free_heads(db, messages, candidates, suspects, now);
    const std::size_t taken = std::min(groups.size(), requests.size());
    messages.resize(offset + taken);
    for (std::size_t first = 0; first != taken;) {
        const auto run_end = std::ranges::find_if_not(
            requests.first(taken - first),
            [&](const claim_request& request) { return request == requests.front(); });
        const auto count = static_cast<std::size_t>(run_end - requests.begin());
        lease_messages(db, std::span(messages).subspan(offset + first, count),
                       std::span(groups).subspan(first, count), requests.front(), now);
        first += count;
        requests = requests.subspan(count);
    }
    return candidates.size() - groups.size();
}

} // namespace

claim_result claim_messages(session& db, const core::claim_filter& filter,
                            std::span<const claim_request> requests, double now,
                            suspect_allowance suspects)
{
    claim_result result;
    const bool is_cut = std::cmp_greater(requests.size(), db.limits.max_rows);
    if (is_cut) {
        requests = requests.first(static_cast<std::size_t>(db.limits.max_rows));
    }
    std::size_t corrected = 0;
    std::size_t outdated = 0; // those of them that were not merely freed
    bool may_find_more = true;
    while (may_find_more && !requests.empty()) {
        if (corrected >= max_corrected_groups) {
            if (outdated >= max_corrected_groups) {
                // Messages need not wait until all groups are corrected.
                lease_heads(db, result.messages,
                            next_groups_by_message(db, filter, now, requests.size()), requests,
                            suspects, now);
            }
            result.is_finished = requests.empty() && !is_cut;
            return result;
        }
        const std::size_t freed = free_lapsed_groups(db, now);
        // Where one group had to be corrected, there may be many.
        const auto candidates = next_groups(db, filter, requests.size() + corrected);
        const std::size_t not_free =
            lease_heads(db, result.messages, candidates, requests, suspects, now);
        outdated += not_free;
        corrected += freed + not_free;
        result.has_freed = result.has_freed || freed != 0;
        may_find_more = freed != 0 || !candidates.empty();
    }
    result.is_finished = !is_cut || !requests.empty();
    return result;
}

} // namespace skein::sqlite::store
