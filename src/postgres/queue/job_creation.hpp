#pragma once

#include "port/new_jobs.hpp"
#include "postgres/queue/server_queue.hpp"
#include "postgres/step.hpp"

#include <skein/job_keys.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::postgres {

/// Adds jobs.
class job_enqueue final : public verb {
public:
    job_enqueue(std::shared_ptr<const server_queue> to, port::new_jobs wanted);

    const void* kind() const noexcept override { return queue_calls::all().enqueue.get(); }
    std::size_t size() const noexcept override { return wanted_.jobs.size(); }
    void touch(waiting_lines& lines) const override { lines.touch(to_->source()); }
    call ask(std::span<const std::shared_ptr<verb>> alike) const override;
    void take(rows found) override;
    void report(runtime::event_sink& to) const override;

    std::vector<enqueued_job> result;

private:
    const std::shared_ptr<const server_queue> to_;
    const port::new_jobs wanted_;
};

/// Makes a job of a dead letter.
class job_redrive final : public verb {
public:
    job_redrive(std::shared_ptr<const server_queue> of, std::int64_t letter);

    const void* kind() const noexcept override { return nullptr; }
    std::size_t size() const noexcept override { return 1; }
    void touch(waiting_lines& lines) const override { lines.touch(of_->source()); }
    call ask(std::span<const std::shared_ptr<verb>> alike) const override;
    void take(rows found) override;
    void report(runtime::event_sink& to) const override;

    std::optional<std::int64_t> result; ///< the new job, if there was such a letter

private:
    const std::shared_ptr<const server_queue> of_;
    const std::int64_t letter_;
    std::optional<std::string> headers_; ///< as stored
};

} // namespace skein::postgres
