#include "postgres/operations/queue/results.hpp"

#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/queue/results.hpp"

#include <span>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

/// The source that is notified when any result is saved.
constexpr const char* results_source = "results";

/// Waits until a job has ended or, optionally, until it has new progress.
class job_wait final : public waiter {
public:
    job_wait(std::shared_ptr<server_engine> engine, std::int64_t job_id, runtime::timeout timeout)
        : waiter(queue_schema(), timeout), engine_(std::move(engine)), job_id_(job_id)
    {
    }

    /// Also waits for progress that differs from `known_progress`.
    job_wait(std::shared_ptr<server_engine> engine, std::int64_t job_id,
             std::optional<job_progress> known_progress)
        : waiter(queue_schema(), runtime::timeout()), engine_(std::move(engine)), job_id_(job_id),
          wants_progress_(true), known_progress_(std::move(known_progress))
    {
    }

    std::vector<std::string> sources() const override
    {
        return queue_.empty() ? std::vector<std::string>{results_source}
                              : std::vector{std::string(results_source), "jobs of " + queue_};
    }

    const std::string& wait_key() const noexcept override { return wait_key_; }
    std::size_t size() const noexcept override { return 1; }

    bool can_share_call() const noexcept override { return true; }

    bool can_join(std::span<const std::shared_ptr<waiter>> others) const noexcept override
    {
        return dynamic_cast<const job_wait*>(others.front().get()) != nullptr;
    }

    call encode(std::span<const std::shared_ptr<waiter>> waiters) const override
    {
        sql::queue::results::find_ends_parameters arguments{};
        arguments.clock = engine_->clock_argument();
        for (const std::shared_ptr<waiter>& member : waiters) {
            arguments.ids.add(static_cast<const job_wait&>(*member).job_id_);
        }
        return sql::queue::results::find_ends(arguments);
    }

    bool decode(rows answer) override
    {
        auto row = sql::queue::results::find_ends.read(std::move(answer)).value();
        if (row.outcome) {
            result = to_job_end(std::move(row));
            return true;
        }
        queue_ = std::move(row.queue).value_or("");
        const std::optional<job_progress> current =
            to_job_progress(row.progress, std::move(row.progress_text));
        if (wants_progress_ && current != known_progress_) {
            progress = current;
        }
        return progress.has_value();
    }

    std::optional<job_end> result;
    std::optional<job_progress> progress;

private:
    const std::shared_ptr<server_engine> engine_;
    const std::int64_t job_id_;
    const bool wants_progress_ = false;
    const std::optional<job_progress> known_progress_;
    /// Each wait has its own queue: what ends one of them need not end another for the same job.
    const std::string wait_key_ = unique_wait_key();
    std::string queue_; ///< empty until the first result
};

/// Saves a result, in a call that all such operations share.
class result_save final : public command {
public:
    result_save(const server_engine& engine, std::int64_t job_id, std::string text,
                std::int64_t ttl)
        : command(queue_schema()), engine_(engine), job_id_(job_id), text_(std::move(text)),
          ttl_(ttl)
    {
    }

    const void* kind() const noexcept override { return &sql::queue::results::save; }
    std::size_t size() const noexcept override { return 1; }
    std::size_t bytes() const noexcept override { return text_.size(); }

    call encode(std::span<const std::shared_ptr<command>> commands) const override
    {
        sql::queue::results::save_parameters arguments{};
        arguments.clock = engine_.clock_argument();
        for (const std::shared_ptr<command>& member : commands) {
            const auto& save = static_cast<const result_save&>(*member);
            arguments.ids.add(save.job_id_);
            arguments.results.add(save.text_);
            arguments.ttls.add(save.ttl_);
        }
        return sql::queue::results::save(arguments);
    }

    void decode(rows /*none*/) override {}

private:
    const server_engine& engine_; ///< used only by `encode`, which the engine itself calls
    const std::int64_t job_id_;
    const std::string text_;
    const std::int64_t ttl_;
};

} // namespace

job_outcome state_of_outcome(std::int64_t outcome)
{
    switch (outcome) {
    case sql::constants::outcome_finished:
        return job_outcome::finished;
    case sql::constants::outcome_dead:
        return job_outcome::dead;
    case sql::constants::outcome_cancelled:
        return job_outcome::cancelled;
    case sql::constants::outcome_dropped:
        return job_outcome::dropped;
    case sql::constants::outcome_gone:
        return job_outcome::gone;
    default:
        return job_outcome::unknown;
    }
}

runtime::request<void> server_results::save(std::int64_t job_id, std::string text,
                                            std::int64_t ttl) const
{
    return std::make_shared<result_save>(*server(), job_id, std::move(text), ttl);
}

runtime::request<std::optional<std::string>> server_results::get(std::int64_t job_id) const
{
    return make_read(queue_schema(),
                     sql::queue::results::get({.id = job_id, .clock = server()->clock_argument()}));
}

runtime::request<std::optional<job_end>> server_results::wait(std::int64_t job_id,
                                                              runtime::timeout timeout) const
{
    return std::make_shared<job_wait>(server(), job_id, timeout);
}

runtime::request<std::optional<job_end>> server_results::find_end(std::int64_t job_id) const
{
    sql::queue::results::find_ends_parameters arguments{};
    arguments.clock = server()->clock_argument();
    arguments.ids.add(job_id);
    return make_read(queue_schema(), sql::queue::results::find_ends.unprepared(arguments),
                     [](auto row) { return to_job_end(std::move(row).value()); });
}

runtime::request<std::optional<job_progress>>
server_results::next_progress(std::int64_t job_id, std::optional<job_progress> last) const
{
    const auto progress_wait = std::make_shared<job_wait>(server(), job_id, std::move(last));
    return {progress_wait, progress_wait->progress};
}

backend::bulk_operation server_results::prune(std::optional<std::int64_t> older_than,
                                              std::optional<std::int64_t> keep) const
{
    const auto run_slice = [engine = server(), older_than,
                            keep](const backend::slice_range& /*range*/) {
        return make_slice(queue_schema(),
                          sql::queue::results::prune_slice({.clock = engine->clock_argument(),
                                                            .older_than = older_than,
                                                            .keep = keep,
                                                            .limit = backend::slice_size}));
    };
    return {{.run_slice = run_slice}};
}

} // namespace skein::postgres
