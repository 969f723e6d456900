#include "sqlite/store/transport/failed_messages.hpp"

#include "core/error.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/queue/dead_letters.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/transport/messages.hpp"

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
                                                std::string_view queue, std::string_view error,
                                                std::int64_t now)
{
    const std::optional<core::claimed_message> failed = take_out_message(db, fence);
    if (!failed) {
        return std::nullopt;
    }
    const core::moved_message moved = core::as_job(*failed);
    core::job_keys keys;
    keys.headers = moved.headers;
    const std::int64_t id =
        enqueue_job(db, {.queue = queue, .payload = moved.payload}, keys, now).id;
    sql::transport::messages::set_job_attempts(db,
                                               {.job = id, .attempts = failed->metadata.attempts});
    dead_letter_jobs(db, std::span(&id, 1), core::storable_error_text(error), now);
    return id;
}

std::optional<core::moved_message> move_message(session& db, const core::message_fence& fence,
                                                const failure_group& target, std::string_view error)
{
    const std::optional<core::claimed_message> failed = take_out_message(db, fence);
    if (!failed) {
        return std::nullopt;
    }
    core::moved_message moved = core::as_message(*failed, core::storable_error_text(error));
    publish_message(db, {.group_id = target.group_id,
                         .payload = moved.payload,
                         .routing_key = target.routing_key,
                         .headers = moved.headers});
    return moved;
}

} // namespace skein::sqlite::store
