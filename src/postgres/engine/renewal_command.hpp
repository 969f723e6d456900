#pragma once

#include "postgres/engine/op.hpp"
#include "runtime/lease_grace.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace skein::postgres {

/// Renews the lapsed leases of one module, as `runtime::lease_grace` asks.
class renewal_command final : public command {
public:
    /// `grace` must live until the command is complete. `clock`: see
    /// `server_engine::clock_argument`.
    renewal_command(shared_module schema, runtime::lease_grace& grace,
                    const runtime::lease_renewal& renewal, std::optional<double> clock)
        : command(std::move(schema)), grace_(grace), renewal_(renewal), clock_(clock)
    {
    }

    [[nodiscard]] const runtime::lease_renewal& renewal() const noexcept { return renewal_; }

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }

    /// A blocked renewal is not retried, because the next batch begins with a new one.
    on_lock lock_policy() const noexcept override { return on_lock::withdraw; }

    call encode(std::span<const std::shared_ptr<command>> /*commands*/) const override
    {
        return required_schema()->encode_renewal(*required_schema(), clock_, renewal_);
    }

    void decode(rows /*row*/) override {}

    void committed() noexcept override { grace_.note_renewed(required_schema()->name, renewal_); }

private:
    runtime::lease_grace& grace_;
    const runtime::lease_renewal renewal_;
    const std::optional<double> clock_;
};

} // namespace skein::postgres
