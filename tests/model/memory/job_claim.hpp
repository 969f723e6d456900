#pragma once

#include "backend/queue.hpp"
#include "model/memory/plain_queue.hpp"
#include "model/memory/step.hpp"

#include <skein/job.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <vector>

namespace skein::memory {

using queue_handles = std::vector<std::shared_ptr<const plain_queue>>;

/// Claims from queues in their order, until there are enough jobs.
class job_claim final : public step {
public:
    job_claim(queue_handles from, backend::job_claim_request wish, runtime::timeout timeout);

    tried attempt(plain_engine& engine) override;

    std::vector<job> result;

private:
    bool claim_from(const std::shared_ptr<const plain_queue>& queue);

    const queue_handles from_;
    const backend::job_claim_request wish_;
    std::optional<core::prefetch_limits> prefetch_ = wish_.prefetch; ///< less `result`
};

/// A claim from several queues.
class plain_choice final : public backend::claim_source {
public:
    explicit plain_choice(const std::vector<std::shared_ptr<const backend::queue>>& all);

    std::vector<const backend::queue*> queues() const override;
    runtime::request<std::vector<job>> claim(backend::job_claim_request wish,
                                             runtime::timeout timeout) const override;

private:
    queue_handles queues_;
};

} // namespace skein::memory
