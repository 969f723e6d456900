#pragma once

#include "backend/transport.hpp"
#include "runtime/event_sink.hpp"
#include "runtime/operation.hpp"
#include "sqlite/engine/operation.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/transport/transport.hpp"
#include "sqlite/store/transport/claim.hpp"

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace skein::sqlite::operations {

/// A claim of at least one message.
class claim_waiter final : public engine::waiter {
public:
    claim_waiter(std::shared_ptr<const file_transport> transport,
                 backend::message_claim_request&& request, runtime::timeout timeout);

    engine::wait_source& origin() const noexcept override { return *transport_->source; }
    const std::string& wait_key() const noexcept override { return wait_key_; }
    engine::poll_result poll(store::file_tables& file, clock::wall_time now) override;
    engine::serve_result serve(std::span<waiter* const> waiters, engine::batch* tx) override;
    bool is_claim() const noexcept override { return true; }
    void committed() noexcept override;

    std::vector<message> result;

private:
    void emit_claimed(runtime::event_sink& sink) const;
    void add_requests(std::size_t share, std::vector<store::claim_request>& requests) const;
    std::span<core::claimed_message> take_share(session& db, std::size_t share,
                                                std::span<core::claimed_message> claimed);

    std::shared_ptr<const file_transport> transport_;
    backend::message_claim_request request_;
    std::string wait_key_;
    lease_allocator<backend::message_lease> leases_;
    runtime::small_vector<std::shared_ptr<backend::message_lease>> claimed_;
};

} // namespace skein::sqlite::operations
