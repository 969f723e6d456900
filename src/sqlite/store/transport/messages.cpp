#include "sqlite/store/transport/messages.hpp"

#include "core/error.hpp"
#include "core/page_size.hpp"
#include "sqlite/sql/lapsed_leases.hpp"
#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/sql/workers.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/transport/listed_rows.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace skein::sqlite::store {

namespace {

namespace message_sql = sql::transport::messages;

/// Extends a lease, or turns it into a park. Returns false if the fence does not hold.
bool relock_message(session& db, const core::message_fence& fence, std::string_view locked_by,
                    double end)
{
    const bool is_held = message_sql::relock(db, {.seq = fence.seq,
                                                  .group_id = fence.group_id,
                                                  .locked_by = fence.locked_by,
                                                  .new_locked_by = locked_by,
                                                  .expires_at = end}) == 1;
    if (is_held) {
        sql::lapsed_leases::forget_message_grace(db, {.seq = fence.seq});
    }
    return is_held;
}

void record_nack(session& db, std::int64_t seq, const message_failure& failure, double now)
{
    record_attempts(db, seq, 1, failure.error, now + std::max(failure.delay, 0.0));
    if (!failure.error.empty()) { // a program need not have a worker that reports
        sql::workers::prune_errors(db, {.now = static_cast<std::int64_t>(now)});
    }
}

} // namespace

std::vector<bool> ack_messages(session& db, std::span<const core::message_fence* const> fences)
{
    std::vector<bool> acked(fences.size());
    std::vector<std::int64_t> ids;
    for (const core::message_fence* const fence : fences) {
        ids.push_back(fence->seq);
    }
    std::vector<std::int64_t> messages;
    std::vector<std::int64_t> drained;
    std::vector<std::int64_t> continuing;
    for (auto rows = read_locked_messages(db, ids); const auto row = rows.next();) {
        const auto position = static_cast<std::size_t>(row->position);
        const core::message_fence& fence = *fences[position];
        if (row->group_id != fence.group_id || row->locked_by != fence.locked_by) {
            continue;
        }
        acked[position] = true;
        messages.push_back(fence.seq);
        if (row->group_rowid) {
            (row->has_more_messages ? continuing : drained).push_back(*row->group_rowid);
        }
    }
    // Update the groups first, so that the trigger on the messages has nothing to do.
    message_sql::delete_groups(db, {.ids = drained});
    sql::transport::groups::set_free(db, {.ids = continuing});
    if (std::cmp_less(message_sql::delete_messages(db, {.ids = messages}), messages.size())) {
        // A fence was given twice, or a user's trigger has kept a message.
        std::set<std::int64_t> removed;
        for (std::size_t index = 0; index < fences.size(); ++index) {
            acked[index] = acked[index] && !find_message(db, *fences[index]) &&
                           removed.insert(fences[index]->seq).second;
        }
    }
    return acked;
}

bool ack_message(session& db, const core::message_fence& fence)
{
    const core::message_fence* const pointer = &fence;
    return ack_messages(db, {&pointer, 1}).front();
}

bool ack_batch(session& db, const core::message_fence& fence,
               std::span<const std::int64_t> followers)
{
    if (!followers.empty() &&
        message_sql::is_held(
            db, {.seq = fence.seq, .group_id = fence.group_id, .locked_by = fence.locked_by})) {
        message_sql::delete_followers(
            db, {.group_id = fence.group_id, .first_seq = fence.seq, .ids = followers});
    }
    return ack_message(db, fence);
}

std::vector<core::claimed_message> list_followers(session& db, const core::claimed_message& first,
                                                  std::size_t batch_size)
{
    if (batch_size <= 1 || first.metadata.attempts > 1) {
        return {};
    }
    std::vector<core::claimed_message> followers = list_messages(
        db, first.fence.group_id, first.fence.seq, static_cast<std::int64_t>(batch_size) - 1);
    std::size_t bytes = first.payload.size();
    const auto excess = std::ranges::find_if(followers, [&](const core::claimed_message& next) {
        bytes += next.payload.size();
        return bytes > core::max_message_batch_bytes;
    });
    followers.erase(excess, followers.end());
    return followers;
}

std::vector<core::claimed_message> list_messages(session& db, std::string_view group_id,
                                                 std::int64_t after_seq, std::int64_t limit)
{
    std::vector<core::claimed_message> page;
    std::size_t bytes = 0;
    auto rows =
        message_sql::list.open(db, {.group_id = group_id, .after_seq = after_seq, .limit = limit});
    for (auto row = rows.next(); row && bytes < core::max_page_bytes; row = rows.next()) {
        bytes += row->payload.size();
        core::claimed_message& stored = page.emplace_back();
        stored.fence = {row->seq, std::string(group_id), {}};
        stored.payload = std::move(row->payload);
        stored.metadata = {std::move(row->headers), row->attempts};
        stored.published_at = row->published_at;
    }
    return page;
}

std::int64_t purge_messages(session& db, std::string_view group_id, std::int64_t first,
                            std::int64_t last, std::int64_t limit, double now)
{
    const int removed = message_sql::purge(db, {.group_id = group_id,
                                                .first = first,
                                                .last = last,
                                                .parked = core::parked_marker,
                                                .now = now,
                                                .limit = limit});
    if (removed != 0) {
        message_sql::delete_group_if_empty(db, {.group_id = group_id});
    }
    return removed;
}

std::optional<core::claimed_message> find_message(session& db, const core::message_fence& fence)
{
    auto row = message_sql::read_leased(
        db, {.seq = fence.seq, .group_id = fence.group_id, .locked_by = fence.locked_by});
    if (!row) {
        return std::nullopt;
    }
    core::claimed_message claimed;
    claimed.payload = std::move(row->payload);
    claimed.expires_at = row->expires_at;
    claimed.metadata = {std::move(row->headers), row->attempts};
    claimed.routing_key = std::move(row->routing_key);
    claimed.published_at = row->published_at;
    claimed.fence = fence;
    return claimed;
}

void forget_message_attempt(session& db, const core::message_fence& fence)
{
    message_sql::uncount_attempt(
        db, {.seq = fence.seq, .group_id = fence.group_id, .locked_by = fence.locked_by});
}

void record_attempts(session& db, std::int64_t seq, std::int64_t attempts, std::string_view error,
                     double pause_end)
{
    install_triggers(db, optional_triggers::message_notes);
    message_sql::count_attempts(db, {.seq = seq, .attempts = attempts});
    if (!error.empty()) {
        const std::string text = core::storable_error_text(storable_last_error(db, error),
                                                           core::max_attempt_error_bytes);
        message_sql::write_error(db, {.seq = seq,
                                      .error = text,
                                      .pause_end = pause_end,
                                      .margin = core::message_error_margin});
    }
}

bool nack_message(session& db, const core::message_fence& fence, const message_failure& failure,
                  double now)
{
    const bool is_held = release_message(db, fence, failure.delay, now);
    if (is_held) {
        record_nack(db, fence.seq, failure, now);
    }
    return is_held;
}

bool nack_in_batch(session& db, const core::message_fence& fence,
                   std::span<const std::int64_t> followers, std::int64_t failed_seq,
                   const message_failure& failure, double now)
{
    if (!ack_batch(db, fence, followers)) {
        return false;
    }
    const auto next = message_sql::find_first(
        db, {.group_id = fence.group_id, .parked = core::parked_marker, .now = now});
    if (next && next->seq == failed_seq) {
        if (failure.delay > 0) {
            message_sql::park(
                db,
                {.seq = failed_seq, .parked = core::parked_marker, .until = now + failure.delay});
        }
        record_nack(db, failed_seq, failure, now);
    }
    return true;
}

bool release_message(session& db, const core::message_fence& fence, double delay, double now)
{
    if (delay > 0) {
        return relock_message(db, fence, core::parked_marker, now + delay);
    }
    const int released = message_sql::release(
        db, {.seq = fence.seq, .group_id = fence.group_id, .locked_by = fence.locked_by});
    return released == 1;
}

bool extend_message(session& db, const core::message_fence& fence, double end)
{
    return relock_message(db, fence, fence.locked_by, end);
}

bool unpark_group(session& db, std::string_view group_id, double now)
{
    return message_sql::unpark(
               db, {.group_id = group_id, .parked = core::parked_marker, .now = now}) == 1;
}

} // namespace skein::sqlite::store
