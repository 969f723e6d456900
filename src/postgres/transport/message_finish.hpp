#pragma once

#include "port/lease_book.hpp"
#include "postgres/lease_keeper.hpp"
#include "postgres/step.hpp"
#include "postgres/transport/server_transport.hpp"
#include "runtime/small_vector.hpp"

#include <asio/awaitable.hpp>

#include <memory>
#include <vector>

namespace skein::postgres {

/// Records what the holders of messages do with them.
class message_finish final : public verb {
public:
    /// `of`: the transport of the messages, or any other of the same name.
    message_finish(std::shared_ptr<const server_transport> of, port::ended_messages ended);

    void awaited() noexcept override;
    const void* kind() const noexcept override;
    std::size_t size() const noexcept override { return ended_.size(); }
    call ask(std::span<const std::shared_ptr<verb>> alike) const override;
    void take(rows found) override;
    void set_in_transaction(bool is_inside) noexcept override;
    void committed() noexcept override;
    void touch(waiting_lines& lines) const override { lines.touch(of_->calls->source); }
    void report(runtime::event_sink& to) const override;

    std::vector<bool> result;

private:
    const std::shared_ptr<const server_transport> of_;
    const port::ended_messages ended_;
    runtime::small_vector<double> lease_ends_; ///< of those that were extended, in epoch seconds
};

/// For `lease_keeper`.
[[nodiscard]] asio::awaitable<std::vector<port::heartbeat>>
extend_messages(std::shared_ptr<const server_transport> of, lease_keeper::leases held);

} // namespace skein::postgres
