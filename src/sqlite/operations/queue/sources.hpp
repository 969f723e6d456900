#pragma once

#include "backend/suspect_gate.hpp"
#include "sqlite/engine/engine.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

// What the waiters for jobs sleep on. Except for constant members, it is used on the strand only.

namespace skein::sqlite::operations {

/// The source of the waiters for the end of a job, with one wait queue for each job.
class job_end_source final : public engine::wait_source {
public:
    /// The wait key of the waiters for the end of a job. The keys of the waiters for its progress
    /// begin with `progress_key`, which in turn begins with this.
    [[nodiscard]] static std::string end_key(std::int64_t job_id);
    [[nodiscard]] static std::string progress_key(std::int64_t job_id);

    /// Wakes both kinds of waiters, because the job has ended or has a result.
    static void notify_end(engine::batch& batch, std::int64_t job_id);

    /// Wakes only the waiters for the job's progress.
    static void notify_progress(engine::batch& batch, std::int64_t job_id);
};

/// One queue of the file, shared by all its handles. It is the source of the claims that wait for
/// its jobs.
class queue_source final : public engine::wait_source {
public:
    queue_source(std::shared_ptr<job_end_source> job_ends, std::string queue_name,
                 const backend::suspect_gate* suspects)
        : ends(std::move(job_ends)), name(std::move(queue_name)),
          wait_key("queue " + std::to_string(name.size()) + ':' + name), suspects_(suspects)
    {
    }

    const std::shared_ptr<job_end_source> ends;
    const std::string name;
    /// The wait key of the queue's claims. It includes the length of the name, so that keys can be
    /// concatenated.
    const std::string wait_key;
    /// Whether the queue was at its stored limit when its claims last went to sleep. Only then does
    /// every ack wake them.
    bool is_full = false;

    std::optional<clock::wall_time> next_due(store::file_tables& file,
                                             clock::wall_time since) override;

private:
    const backend::suspect_gate* const suspects_; ///< of its engine
};

// Each of these returns the engine's one instance, and creates it if necessary.
[[nodiscard]] std::shared_ptr<job_end_source> job_end_source_of(engine::file_engine& engine);
[[nodiscard]] std::shared_ptr<queue_source> queue_source_of(engine::file_engine& engine,
                                                            const std::string& name);

} // namespace skein::sqlite::operations
