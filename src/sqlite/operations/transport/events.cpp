#include "sqlite/operations/transport/events.hpp"

#include "backend/events.hpp"

#include <string>

namespace skein::sqlite::operations {

void emit_published(engine::batch& batch, const std::shared_ptr<transport_source>& source,
                    std::string_view group, std::optional<std::string_view> headers)
{
    if (batch.is_observed()) {
        batch.record_event([source, group_name = std::string(group),
                            header_text = headers ? std::optional<std::string>(*headers)
                                                  : std::nullopt](runtime::event_sink& sink) {
            backend::emit_message_published(sink, source->name, group_name, header_text);
        });
    }
}

void emit_lapsed(engine::batch& batch, const file_transport& transport,
                 const std::vector<core::claimed_message>& claimed)
{
    for (const core::claimed_message& message : claimed) {
        if (message.had_lapsed && batch.is_observed()) {
            batch.record_event(
                [source = transport.source, fence = message.fence](runtime::event_sink& sink) {
                    backend::emit_lapsed(sink, source->name, fence);
                });
        }
    }
}

void emit_finished(engine::batch& batch, const held_message& claim,
                   const backend::message_action& action, bool is_ours)
{
    if (action.what == backend::message_action::kind::extend && is_ours) {
        return; // heartbeats are not reported
    }
    batch.record_event([source = claim.transport.source, fence = claim.fence,
                        held = backend::time_since(batch.owner(), claim.since), action,
                        is_ours](runtime::event_sink& sink) {
        backend::emit_outcome(sink, source->name, fence, held, action, is_ours);
    });
}

} // namespace skein::sqlite::operations
