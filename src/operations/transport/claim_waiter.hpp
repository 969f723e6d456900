#pragma once

#include "engine/waiter.hpp"
#include "operations/lease_maker.hpp"
#include "operations/transport/file_transport.hpp"
#include "port/message_lease.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/small_vector.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace skein::operations {

/// A claim of at least one message.
class claim_waiter final : public engine::waiter {
public:
    claim_waiter(std::shared_ptr<const file_transport> where, port::message_wish&& wish,
                 runtime::patience how_long);

    engine::source& origin() const noexcept override { return *where_->store; }
    const std::string& accepts() const noexcept override { return accepts_; }
    engine::finding look(sqlite::connection connection, clock::wall_time now) override;
    engine::serving serve(std::span<waiter* const> line, engine::batch* tx) override;
    void committed() noexcept override;

    std::vector<message> result;

private:
    void tell_claims(runtime::event_sink& told) const;
    void ask(std::size_t share, std::vector<store::claim_request>& requests) const;
    std::span<rules::claimed_message> take(std::size_t share,
                                           std::span<rules::claimed_message> claimed);

    std::shared_ptr<const file_transport> where_;
    port::message_wish wish_;
    std::string accepts_;
    lease_maker<port::message_lease> leases_;
    runtime::small_vector<std::shared_ptr<port::message_lease>> claimed_;
};

} // namespace skein::operations
