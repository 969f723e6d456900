#pragma once

#include "api/leases.hpp"
#include "backend/transport.hpp"
#include "runtime/await.hpp"
#include "runtime/decision.hpp"
#include "runtime/operation.hpp"

#include <memory>
#include <utility>
#include <vector>

// What the handles of a message and of a batch have in common.

namespace skein::api {

using message_lease_handle = std::shared_ptr<backend::message_lease>;

[[nodiscard]] inline runtime::request<std::vector<bool>>
finish_request(const message_lease_handle& lease, backend::message_action&& action)
{
    lease->note_touch();
    action.is_holders_decision = true;
    backend::message_updates updates;
    updates.emplace_back(lease, std::move(action));
    return lease->transport->finish(std::move(updates));
}

inline void finish_in(runtime::open_transaction& tx, const message_lease_handle& lease,
                      backend::message_action&& action)
{
    const bool is_held =
        runtime::run_in(tx, *lease->transport->engine(), finish_request(lease, std::move(action)))
            .front();
    require_lease(*lease, is_held);
}

template <class MakeAction>
decision<bool> settle(const message_lease_handle& lease, MakeAction make_action)
{
    lease->note_touch();
    return runtime::decision_verb(lease->transport->engine(), [&] {
        backend::message_updates updates;
        updates.emplace_back(lease, make_action());
        return runtime::decide(
            std::make_shared<message_decision>(lease->transport, std::move(updates)),
            runtime::only_one());
    });
}

} // namespace skein::api
