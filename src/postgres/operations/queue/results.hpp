#pragma once

#include "backend/results.hpp"
#include "postgres/engine/engine.hpp"
#include "runtime/time.hpp"

#include <skein/results.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace skein::postgres {

/// The results of the jobs of all queues.
class server_results final : public backend::results {
public:
    explicit server_results(const std::shared_ptr<server_engine>& engine) : results(engine) {}

    runtime::request<void> save(std::int64_t job_id, std::string text,
                                std::int64_t ttl) const override;
    runtime::request<std::optional<std::string>> get(std::int64_t job_id) const override;
    runtime::request<std::optional<job_end>> wait(std::int64_t job_id,
                                                  runtime::timeout timeout) const override;
    runtime::request<std::optional<job_end>> find_end(std::int64_t job_id) const override;
    runtime::request<std::optional<job_progress>>
    next_progress(std::int64_t job_id, std::optional<job_progress> last) const override;
    backend::bulk_operation prune(std::optional<std::int64_t> older_than,
                                  std::optional<std::int64_t> keep) const override;

private:
    [[nodiscard]] std::shared_ptr<server_engine> server() const
    {
        return std::static_pointer_cast<server_engine>(engine());
    }
};

/// Converts the result `outcome` of `_skein_find_end`.
[[nodiscard]] job_outcome state_of_outcome(std::int64_t outcome);

/// How a job has ended, or nothing if it is live. `row` has the first four results of
/// `_skein_find_end`.
template <class Row>
[[nodiscard]] std::optional<job_end> to_job_end(Row row)
{
    if (!row.outcome) {
        return std::nullopt;
    }
    job_end end;
    end.outcome = state_of_outcome(*row.outcome);
    end.result = std::move(row.result);
    if (end.outcome == job_outcome::dead) {
        end.last_error = std::move(row.last_error);
        end.died_at = runtime::from_seconds(row.died_at.value_or(0));
    }
    return end;
}

} // namespace skein::postgres
