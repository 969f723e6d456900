#pragma once

#include "backend/transport.hpp"
#include "worker/parking_plan.hpp"
#include "worker/run_settings.hpp"
#include "worker/task.hpp"

#include <skein/message.hpp>
#include <skein/worker_options.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace skein::worker {

/// Counts how often this run has given each message back without using an attempt.
/// Other workers may finish these messages, so the oldest entries are evicted.
class refusal_counts {
public:
    [[nodiscard]] std::int64_t of(std::int64_t seq) const
    {
        const auto entry = counts_.find(seq);
        return entry == counts_.end() ? 0 : entry->second;
    }

    void increment(std::int64_t seq)
    {
        ++counts_[seq];
        if (counts_.size() > max_entries) {
            counts_.erase(counts_.begin());
        }
    }

private:
    static constexpr std::size_t max_entries = 10'000;

    std::map<std::int64_t, std::int64_t> counts_; ///< by message number
};

/// A message that a worker holds.
class message_task final : public held_task<message, backend::message_lease> {
public:
    /// `attempt` counts from 1. `max_attempts` is 0
    /// for no limit. `destination` is null if the message cannot be moved when it fails
    /// permanently.
    message_task(message claimed, std::int64_t attempt, std::int64_t max_attempts,
                 std::shared_ptr<const backend::failure_destination> destination)
        : held_task(std::move(claimed)), attempt_(attempt), max_attempts_(max_attempts),
          destination_(std::move(destination))
    {
    }

    std::string name() const override { return "message " + std::to_string(seq()); }
    const std::string& source_name() const noexcept override { return held()->transport->prefix(); }
    testing::failed_attempt identity() const override
    {
        return {.source = held()->fence.group_id, .id = seq(), .attempt = attempt_};
    }
    bool is_crash_suspect() const noexcept override
    {
        return held()->is_crash_suspect(max_attempts_);
    }
    std::int64_t attempt() const noexcept override { return attempt_; }

    [[nodiscard]] std::int64_t seq() const noexcept { return held()->fence.seq; }
    [[nodiscard]] bool can_be_moved() const noexcept { return destination_ != nullptr; }

    /// Whether the message had used up its attempts before this claim.
    [[nodiscard]] bool is_exhausted() const noexcept
    {
        return max_attempts_ != 0 && attempt_ > max_attempts_;
    }

    /// Whether this verdict moves the message to its failure destination.
    [[nodiscard]] bool should_move(const verdict& decision) const noexcept;
    [[nodiscard]] backend::message_action action_for(const verdict& decision) const;

private:
    const std::int64_t attempt_;
    const std::int64_t max_attempts_; ///< 0: no limit
    const std::shared_ptr<const backend::failure_destination> destination_;
};

/// Supplies the messages of a transport.
class message_source final : public task_source {
public:
    /// Throws `errc::invalid_argument`.
    message_source(std::shared_ptr<const backend::transport> source, run_settings settings,
                   const message_worker_options& options, handler_function<message> handler);

    const std::shared_ptr<runtime::engine>& engine() const noexcept override
    {
        return source_->engine();
    }
    const char* item_name() const noexcept override { return "messages"; }
    duration shortest_lease() const noexcept override { return duration(request_.visibility); }
    std::shared_ptr<const backend::worker_registry> make_registry() const override
    {
        return source_->make_registry();
    }
    worker_info describe() const override
    {
        worker_info worker;
        worker.transport = source_->prefix();
        worker.kinds = handler_.kinds.names;
        return worker;
    }
    task_claim make_claim(const claim_size& size, claim_kind kind) override;
    asio::awaitable<handled> handle(task& claimed) override;
    asio::awaitable<bool> has_backlog() const override;
    std::int64_t count_refusal(const task& refused) override;
    finish_request finish(const std::vector<ended_task>& ended,
                          backend::lock_wait waiting) const override;
    duration delay_for(const core::permit_wait& wait, double random) override
    {
        return parking_.book(wait, engine()->steady_now().time_since_epoch(), random);
    }
    void on_recorded(const task& ended, const verdict& decision, task_end end) override;

private:
    [[nodiscard]] std::shared_ptr<task> make_task(message claimed) const;

    const std::shared_ptr<const backend::transport> source_;
    const handler_function<message> handler_;
    const std::int64_t max_attempts_; ///< 0: no limit
    const std::shared_ptr<const backend::failure_destination>
        destination_;                              ///< null if there is none
    const backend::message_claim_request request_; ///< each claim sets its own `max_count`
    refusal_counts refusals_;                      ///< see `count_refusal`
    parking_plan parking_;
};

} // namespace skein::worker
