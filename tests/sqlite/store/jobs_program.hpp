#pragma once

#include "core/job.hpp"
#include "core/waiting_list.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/queue/finish.hpp"
#include "sqlite/store/queue/settings.hpp"
#include "support/plain_connection.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// A program that works on the queues of a file, over a connection of its own. Each call is one
/// transaction.
class jobs_program {
public:
    explicit jobs_program(const std::filesystem::path& path) : file_(path)
    {
        file_.sql("PRAGMA synchronous = off");
    }
    jobs_program(const jobs_program&) = delete;
    jobs_program& operator=(const jobs_program&) = delete;
    virtual ~jobs_program() = default;

    virtual std::int64_t enqueue(const core::new_job& job, std::int64_t now) = 0;
    virtual std::vector<core::job_fence> claim(std::string_view queue, std::string_view worker,
                                               std::int64_t visibility, std::int64_t max_count,
                                               std::int64_t now) = 0;
    virtual std::int64_t sweep_expired(std::string_view queue, std::int64_t now) = 0;
    virtual bool ack(const core::job_fence& fence, std::int64_t now) = 0;
    virtual retry_outcome retry(const core::job_fence& fence, std::int64_t delay,
                                std::int64_t now) = 0;
    virtual bool fail(const core::job_fence& fence, std::int64_t now) = 0;
    virtual bool extend(const core::job_fence& fence, std::int64_t seconds, std::int64_t now) = 0;
    virtual bool cancel(std::string_view queue, std::int64_t id) = 0;

    /// Every program may choose this setting.
    void let_triggers_recurse(bool may) const
    {
        file_.sql(may ? "PRAGMA recursive_triggers = 1" : "PRAGMA recursive_triggers = 0");
    }

    [[nodiscard]] const support::plain_connection& file() const noexcept { return file_; }

protected:
    support::plain_connection file_;
};

/// A program that knows only the shared tables, and not skein's additions.
class shared_tables_program final : public jobs_program {
public:
    using jobs_program::jobs_program;

    std::int64_t enqueue(const core::new_job& job, std::int64_t now) override;
    std::vector<core::job_fence> claim(std::string_view queue, std::string_view worker,
                                       std::int64_t visibility, std::int64_t max_count,
                                       std::int64_t now) override;
    std::int64_t sweep_expired(std::string_view queue, std::int64_t now) override;
    bool ack(const core::job_fence& fence, std::int64_t now) override;
    retry_outcome retry(const core::job_fence& fence, std::int64_t delay,
                        std::int64_t now) override;
    bool fail(const core::job_fence& fence, std::int64_t now) override;
    bool extend(const core::job_fence& fence, std::int64_t seconds, std::int64_t now) override;
    bool cancel(std::string_view queue, std::int64_t id) override;

    /// In one statement.
    void change_all_that_wait(std::string_view queue, std::int64_t priority) const;
    void cancel_all(std::string_view queue, std::int64_t priority) const;

private:
    std::vector<std::string> run(std::string_view statements) const;
    [[nodiscard]] bool finds(const std::string& condition) const;
    void dead_letter(const std::string& condition, const std::string& error,
                     std::int64_t now) const;
};

/// A program that uses skein's store.
class keyed_jobs_program final : public jobs_program {
public:
    /// Creates the tables unless they exist.
    explicit keyed_jobs_program(const std::filesystem::path& path);

    enqueued_job enqueue(const core::new_job& job, const core::job_keys& keys, std::int64_t now);
    bool change(std::string_view queue, std::int64_t id, const core::job_change& requested,
                std::int64_t now);
    bool begin(const core::job_fence& fence, std::int64_t now); ///< stores a step
    bool release(const core::job_fence& fence, std::int64_t now);
    bool snooze(const core::job_fence& fence, std::int64_t delay, std::int64_t now);
    bool replace_settings(std::string_view queue, const stored_settings& settings,
                          std::int64_t now);
    bool set_key_limit(std::string_view queue, std::string_view key, std::int64_t limit);
    bool hold(const core::job_fence& fence, const core::permit_wait& wait, std::int64_t now);
    bool pause(std::string_view queue);
    bool resume(std::string_view queue);
    std::int64_t move_slice(std::string_view queue, std::int64_t max_count);
    bool request_stop(std::string_view queue, std::int64_t id, std::int64_t now);
    [[nodiscard]] bool is_stop_requested(std::int64_t id, std::int64_t attempt);
    [[nodiscard]] bool has_work(std::string_view queue, std::int64_t now);
    [[nodiscard]] std::optional<std::int64_t> next_claim_at(std::string_view queue,
                                                            std::int64_t now);
    [[nodiscard]] std::optional<std::int64_t> next_change_at(std::string_view queue,
                                                             std::int64_t now);

    std::int64_t enqueue(const core::new_job& job, std::int64_t now) override;
    std::vector<core::job_fence> claim(std::string_view queue, std::string_view worker,
                                       std::int64_t visibility, std::int64_t max_count,
                                       std::int64_t now) override;
    std::int64_t sweep_expired(std::string_view queue, std::int64_t now) override;
    bool ack(const core::job_fence& fence, std::int64_t now) override;
    retry_outcome retry(const core::job_fence& fence, std::int64_t delay,
                        std::int64_t now) override;
    bool fail(const core::job_fence& fence, std::int64_t now) override;
    bool extend(const core::job_fence& fence, std::int64_t seconds, std::int64_t now) override;
    bool cancel(std::string_view queue, std::int64_t id) override;

private:
    template <class Function>
    auto write(Function&& function);

    session db_;
};

} // namespace skein::sqlite::store
