#pragma once

#include "backend/local_state.hpp"
#include "postgres/engine/op.hpp"
#include "runtime/engine.hpp"

#include <memory>
#include <span>
#include <string>
#include <utility>

namespace skein::postgres {

/// A claim of jobs or of messages. The server leases what it finds before the client sees it, so a
/// claim holds the pass of `backend::suspect_gate` for as long as its call is under way.
class claim_waiter : public waiter {
public:
    using waiter::waiter;

protected:
    /// Returns whether the call for `waiters`, of which this is the first, may take a crash
    /// suspect. They share the pass, because any of them may get that suspect.
    [[nodiscard]] bool reserve_pass(runtime::engine& database, const std::string& claimant,
                                    std::span<const std::shared_ptr<waiter>> waiters) const
    {
        // A call that is repeated keeps the pass that it has.
        const backend::suspect_gate::pass pass =
            pass_ ? pass_
                  : backend::local_state::of(database).suspects.try_reserve(claimant,
                                                                            database.steady_now());
        for (const std::shared_ptr<waiter>& member : waiters) {
            static_cast<const claim_waiter&>(*member).pass_ = pass;
        }
        return pass != nullptr;
    }

    /// Call it for each result. Only the lease of a suspect keeps the pass.
    [[nodiscard]] backend::suspect_gate::pass take_pass() noexcept { return std::move(pass_); }

private:
    mutable backend::suspect_gate::pass pass_;
};

} // namespace skein::postgres
