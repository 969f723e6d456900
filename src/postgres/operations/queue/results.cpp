#include "postgres/operations/queue/results.hpp"

#include "postgres/operations/bulk.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/sql/constants.hpp"
#include "postgres/sql/queue/results.hpp"
#include "runtime/time.hpp"

#include <span>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

/// The source that is notified when any result is saved.
constexpr const char* results_source = "results";

job_outcome state_of_outcome(std::int64_t outcome)
{
    switch (outcome) {
    case sql::constants::outcome_finished:
        return job_outcome::finished;
    case sql::constants::outcome_dead:
        return job_outcome::dead;
    case sql::constants::outcome_cancelled:
        return job_outcome::cancelled;
    case sql::constants::outcome_gone:
        return job_outcome::gone;
    default:
        return job_outcome::unknown;
    }
}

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

    call encode(std::span<const std::shared_ptr<waiter>> /*waiters*/) const override
    {
        static const auto prepared =
            make_statement("skein_results_find_end", sql::queue::results::find_end);
        return {prepared, {engine_->now_parameter(), value_of(job_id_)}};
    }

    bool decode(rows row) override
    {
        using column = sql::queue::results::find_end_columns;
        row.next();
        result = read_job_end(row, column::outcome);
        if (result) {
            return true;
        }
        queue_ = row.text(column::queue);
        const std::optional<job_progress> current =
            read_progress(row, column::progress, column::progress_text);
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
    /// Waits share no call: what ends one of them need not end another for the same job.
    const std::string wait_key_ = unique_wait_key();
    std::string queue_; ///< empty until the first result
};

} // namespace

std::optional<job_end> read_job_end(const rows& row, int outcome_column)
{
    using column = sql::queue::results::find_end_columns;
    const int offset = outcome_column - column::outcome;
    if (row.is_null(outcome_column)) {
        return std::nullopt;
    }
    job_end end;
    end.state = state_of_outcome(row.integer(outcome_column));
    end.result = row.optional_text(offset + column::result);
    if (end.state == job_outcome::dead) {
        end.last_error = row.optional_text(offset + column::last_error);
        end.died_at = runtime::from_seconds(row.integer(offset + column::died_at));
    }
    return end;
}

runtime::request<void> server_results::save(std::int64_t job_id, std::string text,
                                            std::int64_t ttl) const
{
    static const auto prepared = make_statement("skein_results_save", sql::queue::results::save);
    return make_query(queue_schema(),
                      {prepared,
                       {server()->now_parameter(), value_of(job_id),
                        value_of(std::string_view(text)), value_of(ttl)}},
                      read_has_row);
}

runtime::request<std::optional<std::string>> server_results::get(std::int64_t job_id) const
{
    static const auto prepared = make_statement("skein_results_get", sql::queue::results::get);
    return make_read(queue_schema(), {prepared, {value_of(job_id), server()->now_parameter()}},
                     [](rows row) { return row.next() ? row.optional_text(0) : std::nullopt; });
}

runtime::request<std::optional<job_end>> server_results::wait(std::int64_t job_id,
                                                              runtime::timeout timeout) const
{
    return std::make_shared<job_wait>(server(), job_id, timeout);
}

runtime::request<std::optional<job_end>> server_results::find_end(std::int64_t job_id) const
{
    call request =
        make_call(sql::queue::results::find_end, {server()->now_parameter(), value_of(job_id)});
    return make_read(queue_schema(), std::move(request), [](rows row) {
        row.next();
        return read_job_end(row, sql::queue::results::find_end_columns::outcome);
    });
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
    static const auto prepared =
        make_statement("skein_results_prune_slice", sql::queue::results::prune_slice);
    return {
        {.run_slice = [engine = server(), older_than, keep](const backend::slice_range& /*range*/) {
            return make_slice(queue_schema(), {prepared,
                                               {engine->now_parameter(), value_of(older_than),
                                                value_of(keep), value_of(backend::slice_size)}});
        }}};
}

} // namespace skein::postgres
