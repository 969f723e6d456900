#include "sqlite/store/transport/failed_messages.hpp"

#include "core/error.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "sqlite/store/transport/publish.hpp"

#include <algorithm>
#include <string>

namespace skein::sqlite::store {

namespace {

/// Removes a message and returns it, to store it elsewhere.
std::optional<core::claimed_message> take_out_message(session& db, const core::message_fence& fence)
{
    std::optional<core::claimed_message> message = find_message(db, fence);
    if (message) {
        ack_message(db, fence);
    }
    return message;
}

} // namespace

/// The message is first enqueued as a job, so that its dead letter gets an unused job id.
std::optional<std::int64_t> dead_letter_message(session& db, const core::message_fence& fence,
                                                const failure_queue& queue, std::string_view error,
                                                std::int64_t now)
{
    // The group's row is removed with its last message.
    const auto group = sql::transport::messages::find_group(db, {.seq = fence.seq})
                           .value_or(sql::transport::messages::find_group_row());
    const std::optional<core::claimed_message> failed = take_out_message(db, fence);
    if (!failed) {
        return std::nullopt;
    }
    const core::moved_message moved = core::as_job(*failed);
    core::job_keys keys;
    keys.headers = moved.headers;
    const std::int64_t id = deferring_capacity(db, queue.name, now, [&] {
        const std::int64_t job =
            enqueue_job(db, {.queue = queue.name, .payload = moved.payload}, keys, now).id;
        // The first attempt is not stored while it lasts. A parked message has none under way.
        const std::int64_t least = fence.locked_by == core::parked_marker ? 0 : 1;
        sql::transport::messages::set_job_attempts(
            db, {.job = job, .attempts = std::max(failed->metadata.attempts, least)});
        dead_letter_jobs(db, std::span(&job, 1), storable_last_error(db, error), now);
        return job;
    });
    const std::string_view payload = failed->payload;
    install_triggers(db, optional_triggers::side_rows);
    sql::queue::dead_letters::add_message(
        db, {.id = id,
             .transport = queue.origin,
             .group_id = fence.group_id,
             .priority = group.priority,
             .routing_key = group.routing_key,
             .payload = payload != moved.payload ? std::optional(payload) : std::nullopt,
             .headers = failed->metadata.headers});
    return id;
}

std::optional<core::moved_message> move_message(session& db, const core::message_fence& fence,
                                                const failure_group& target, std::string_view error,
                                                double now)
{
    const std::optional<core::claimed_message> failed = take_out_message(db, fence);
    if (!failed) {
        return std::nullopt;
    }
    core::moved_message moved = core::as_message(*failed, storable_last_error(db, error));
    publish_message(db,
                    {.group_id = target.group_id,
                     .payload = moved.payload,
                     .routing_key = target.routing_key,
                     .headers = moved.headers},
                    now);
    return moved;
}

bool skip_message(session& db, const core::message_fence& fence, double now,
                  const std::function<void(const core::message_fence&)>& move)
{
    namespace message_sql = sql::transport::messages;
    constexpr std::string_view parked = core::parked_marker;
    const auto find_first = [&] {
        return message_sql::find_first(db,
                                       {.group_id = fence.group_id, .parked = parked, .now = now});
    };
    const auto first = find_first();
    if (!first || first->seq != fence.seq ||
        (first->lease_end && fence.locked_by != core::any_marker)) {
        return false;
    }
    const auto group =
        message_sql::find_group(db, {.seq = fence.seq}).value_or(message_sql::find_group_row());
    message_sql::park(db, {.seq = fence.seq, .parked = parked, .until = now});
    move({fence.seq, fence.group_id, std::string(parked)});
    if (!first->lease_end) {
        return true;
    }
    if (const auto next = find_first()) {
        message_sql::park(db, {.seq = next->seq, .parked = parked, .until = *first->lease_end});
    } else { // a message may be published before that lease would have ended
        message_sql::block_empty_group(db, {.group_id = fence.group_id,
                                            .priority = group.priority,
                                            .routing_key = group.routing_key,
                                            .until = *first->lease_end});
    }
    return true;
}

} // namespace skein::sqlite::store
