#pragma once

#include "backend/transport.hpp"
#include "core/message.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/operations/transport/transport.hpp"

#include <skein/clock.hpp>

#include <optional>
#include <string_view>
#include <vector>

namespace skein::sqlite::operations {

/// A claim of a message that is to be finished.
struct held_message {
    const file_transport& transport;
    const core::message_fence& fence;
    std::optional<runtime::steady_time> since; ///< see `backend::lease`
};

// These functions report the batch's message events to the observer, if there is one.

/// `headers` is the text stored in the file.
void emit_published(engine::batch& batch, const std::shared_ptr<transport_source>& source,
                    std::string_view group, std::optional<std::string_view> headers);

/// Reports the claimed messages whose previous lease had lapsed.
void emit_lapsed(engine::batch& batch, const file_transport& transport,
                 const std::vector<core::claimed_message>& claimed);

/// Reports what the holder of a claim has done. `is_ours` is false if its fence was stale.
void emit_finished(engine::batch& batch, const held_message& claim,
                   const backend::message_action& action, bool is_ours);

} // namespace skein::sqlite::operations
