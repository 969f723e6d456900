#include "postgres/operations/transport/publish.hpp"

#include "backend/events.hpp"
#include "postgres/operations/transport/transport.hpp"

#include <skein/error.hpp>

#include <optional>
#include <string>
#include <utility>

namespace skein::postgres {

namespace {

/// Appends messages to their groups, all or none.
class message_publish final : public command {
public:
    message_publish(std::shared_ptr<const transport_statements> statements,
                    backend::new_messages messages, std::optional<double> clock)
        : command(statements->schema), statements_(std::move(statements)),
          messages_(std::move(messages)), clock_(clock)
    {
    }

    const void* kind() const noexcept override { return statements_->publish.get(); }
    std::size_t size() const noexcept override { return messages_.size(); }
    std::size_t bytes() const noexcept override { return payload_bytes(messages_); }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        sql::transport::publish_parameters arguments{};
        arguments.clock = clock_;
        for (const std::shared_ptr<command>& member : commands) {
            add_messages(arguments, static_cast<const message_publish&>(*member).messages_);
        }
        return sql::transport::publish.with(statements_->publish, arguments);
    }

    void decode(rows /*row*/) override {}

    void report(runtime::event_sink& sink) const override
    {
        for (const backend::new_message& message : messages_) {
            backend::emit_message_published(sink, statements_->prefix, message.group,
                                            message.headers);
        }
    }

private:
    const std::shared_ptr<const transport_statements> statements_;
    const backend::new_messages messages_;
    const std::optional<double> clock_;
};

} // namespace

void require_room_for_escapes(const backend::new_messages& messages)
{
    for (const backend::new_message& message : messages) {
        if (escaped_length(message.payload) > max_text_bytes) {
            throw error(errc::payload_too_large,
                        "payload: PostgreSQL needs 4 bytes for each NUL and each byte that is not "
                        "UTF-8; at most " +
                            std::to_string(max_text_bytes) + " bytes are accepted");
        }
    }
}

runtime::request<void> server_transport::publish(backend::new_messages messages) const
{
    require_room_for_escapes(messages);
    return std::make_shared<message_publish>(statements, std::move(messages), clock_argument());
}

} // namespace skein::postgres
