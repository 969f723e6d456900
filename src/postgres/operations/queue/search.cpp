// Reads one page of jobs for a search through all queues.

#include "postgres/sql/queue/search.hpp"
#include "postgres/engine/engine.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/inspect.hpp"
#include "postgres/operations/schema.hpp"
#include "postgres/wire/escaped_text.hpp"

#include <utility>
#include <vector>

namespace skein::postgres {

runtime::request<std::vector<backend::job_texts>> read_job_texts(const server_engine& engine,
                                                                 std::int64_t highest_id,
                                                                 std::int64_t limit,
                                                                 std::optional<job_state> state)
{
    const auto to_texts = [](std::vector<sql::queue::search::read_texts_row> found) {
        std::vector<backend::job_texts> jobs;
        jobs.reserve(found.size());
        for (auto& row : found) {
            if (row.errors) {
                row.errors = unescaped_json(*row.errors);
            }
            const bool is_in_state = row.is_in_state;
            jobs.push_back(backend::job_texts::from(std::move(row)));
            jobs.back().is_in_state = is_in_state;
        }
        return jobs;
    };
    const auto state_name = state ? std::optional(to_string(*state)) : std::nullopt;
    return make_read(queue_schema(),
                     sql::queue::search::read_texts({.highest_id = highest_id,
                                                     .limit = limit,
                                                     .state = optional_view(state_name),
                                                     .clock = engine.clock_argument()}),
                     to_texts);
}

} // namespace skein::postgres
