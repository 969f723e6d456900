#pragma once

#include "backend/queue.hpp"
#include "backend/transport.hpp"
#include "runtime/decision.hpp"
#include "runtime/errors.hpp"

#include <cstddef>
#include <exception>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

// How the holder of jobs and messages ends their leases.

namespace skein::api {

/// The holder's decision about some jobs or messages. A lease for which an earlier decision is
/// under way is left out, and reported as `if_stale`.
template <class Source, class Update, auto if_stale>
class lease_decision final : public runtime::decision {
public:
    /// `warning` is logged if the first update takes effect, unless it is empty.
    lease_decision(std::shared_ptr<const Source> source, runtime::small_vector<Update>&& updates,
                   std::string warning = {});
    lease_decision(const lease_decision&) = delete;
    lease_decision& operator=(const lease_decision&) = delete;
    ~lease_decision() override { forget_leases(); }

    std::vector<decltype(if_stale)> result; ///< for each update

private:
    std::shared_ptr<runtime::operation> make_attempt() override;
    std::shared_ptr<runtime::operation> make_prerequisite() override;
    [[nodiscard]] bool outlasts(const std::exception_ptr& failure) const override;
    void on_end(bool is_committed) noexcept override;
    [[nodiscard]] std::string subject() const override;
    void warn_of_late_decisions() const noexcept;
    void forget_leases() noexcept;

    const std::shared_ptr<const Source> source_;
    runtime::small_vector<Update> updates_; ///< one that is left out has no lease
    std::string warning_;
    bool has_worker_ = false;
    bool has_suspect_ = false; ///< see `backend::suspect_decisions`
    const std::vector<decltype(if_stale)>* attempt_result_ = nullptr;
};

using job_decision = lease_decision<backend::queue, backend::job_update, retry_outcome::stale>;
using message_decision = lease_decision<backend::transport, backend::message_update, false>;

extern template class lease_decision<backend::queue, backend::job_update, retry_outcome::stale>;
extern template class lease_decision<backend::transport, backend::message_update, false>;

/// Throws `errc::lease_lost`, unless a call in a transaction has found its lease.
void require_lease(const backend::job_lease& lease, bool is_held);
void require_lease(const backend::message_lease& lease, bool is_held);

template <class Lease, class Handle>
void require_leases(std::span<const Handle> handles, const std::vector<bool>& are_held)
{
    for (std::size_t index = 0; index != handles.size(); ++index) {
        require_lease(*Lease::of(handles[index]), are_held[index]);
    }
}

/// Called when a handle is moved. One that leaves a worker may outlive it, and is renewed by
/// itself.
void take_over(const std::shared_ptr<backend::job_lease>& lease) noexcept;
void take_over(const std::shared_ptr<backend::message_lease>& lease) noexcept;

/// Gives back the unsettled job or message of a dropped handle; `skein::job` has the rules. If that
/// write cannot be submitted, the item returns when its lease lapses.
void drop(const std::shared_ptr<backend::job_lease>& lease) noexcept;
void drop(const std::shared_ptr<backend::message_lease>& lease) noexcept;

} // namespace skein::api
