#pragma once

#include "worker/task.hpp"

#include <skein/asio.hpp>
#include <skein/detail/batch.hpp>

#include <memory>
#include <vector>

namespace skein::worker {

/// The jobs of one call of a batch handler. It decides what the end of the call means for each.
///
/// The `handler_state` of the first job's lease serves the whole call.
class batch_call {
public:
    /// `jobs` has at least one task, and each is a `job_task`.
    explicit batch_call(std::vector<std::shared_ptr<task>> jobs);

    /// How the call has ended for one job.
    struct ending {
        std::shared_ptr<task> claimed;
        handled outcome;
        cancel_reason reason = cancel_reason::none;
    };

    /// Calls the handler, which must outlive the call, as must this object. Throws nothing.
    [[nodiscard]] asio::awaitable<handled> handle(const detail::batch_function* handler);

    /// Notes that the call is cancelled because of this lease. Returns false if no job has it.
    bool blame(const backend::lease& lease, cancel_reason reason);

    /// Call this once, after the handler has ended. `reason` is that of its first cancellation.
    [[nodiscard]] std::vector<ending> take_endings(handled outcome, cancel_reason reason);

    const std::vector<std::shared_ptr<task>> tasks;

private:
    [[nodiscard]] bool prepare_next_call();
    [[nodiscard]] bool is_interrupted() const;

    std::vector<detail::batch_entry> entries_; ///< belong to the handler while it runs
    std::vector<cancel_reason> own_reasons_;
};

} // namespace skein::worker
