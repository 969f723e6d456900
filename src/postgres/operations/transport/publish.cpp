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
          messages_(std::move(messages)), has_key_(has_unique_key(messages_)), clock_(clock)
    {
    }

    /// A publish without a key never waits for the transaction that is taking one.
    const void* kind() const noexcept override { return prepared().get(); }
    std::size_t size() const noexcept override { return messages_.size(); }
    std::size_t bytes() const noexcept override { return payload_bytes(messages_); }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        return has_key_ ? encode_with(sql::transport::publish_once, commands)
                        : encode_with(sql::transport::publish, commands);
    }

    void decode(rows row) override { result = read_published(std::move(row)); }

    void report(runtime::event_sink& sink) const override
    {
        for (std::size_t index = 0; index != result.size(); ++index) {
            if (result[index].is_new) {
                backend::emit_message_published(sink, statements_->prefix, messages_[index].group,
                                                messages_[index].headers);
            }
        }
    }

    std::vector<published_message> result;

private:
    const std::shared_ptr<const statement>& prepared() const noexcept
    {
        return has_key_ ? statements_->publish_once : statements_->publish;
    }

    template <class Parameters, class Result>
    call encode_with(const query<Parameters, Result>& publish,
                     std::span<const std::shared_ptr<command>> commands) const
    {
        Parameters arguments{};
        arguments.clock = clock_;
        for (const std::shared_ptr<command>& member : commands) {
            add_messages(arguments, static_cast<const message_publish&>(*member).messages_);
        }
        return publish.with(prepared(), arguments);
    }

    const std::shared_ptr<const transport_statements> statements_;
    const backend::new_messages messages_;
    const bool has_key_;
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

std::vector<published_message> read_published(rows result)
{
    std::vector<published_message> published;
    for (const auto& row : sql::transport::publish.read(std::move(result))) {
        published.push_back({row.seq, row.is_new});
    }
    return published;
}

runtime::request<std::vector<published_message>>
server_transport::publish(backend::new_messages messages) const
{
    require_room_for_escapes(messages);
    return std::make_shared<message_publish>(statements, std::move(messages), clock_argument());
}

} // namespace skein::postgres
