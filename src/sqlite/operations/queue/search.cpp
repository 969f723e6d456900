// Reads one page of jobs for a search through all queues.

#include "sqlite/sql/queue/search.hpp"
#include "backend/job.hpp"
#include "core/page_size.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/store/queue/inspect.hpp"

#include <utility>
#include <vector>

namespace skein::sqlite::operations {

namespace {

job_state state_of_searched(session& db, const sql::queue::search::read_texts_row& row,
                            core::exact_time now)
{
    if (row.ending) {
        return *row.ending == "dead" ? job_state::dead : job_state::finished;
    }
    const std::optional<live_state> state = store::find_live_state(db, row.id, now);
    return state ? core::to_job_state(*state) : job_state::other;
}

} // namespace

runtime::request<std::vector<backend::job_texts>> read_job_texts(engine::file_engine& engine,
                                                                 std::int64_t highest_id,
                                                                 std::int64_t limit,
                                                                 std::optional<job_state> state)
{
    const auto read = [highest_id, limit, state](session& db, core::exact_time now) {
        const auto length = [](const std::optional<std::string>& text) {
            return text ? text->size() : 0;
        };
        std::vector<backend::job_texts> jobs;
        std::size_t bytes = 0;
        auto rows =
            sql::queue::search::read_texts.open(db, {.highest_id = highest_id, .limit = limit});
        while (auto row = rows.next()) {
            bytes += row->payload.size() + length(row->headers) + length(row->errors) +
                     length(row->last_error);
            const bool is_in_state = !state || state_of_searched(db, *row, now) == *state;
            jobs.push_back(backend::job_texts::from(*std::move(row)));
            jobs.back().is_in_state = is_in_state;
            if (bytes >= core::max_page_bytes) {
                break;
            }
        }
        return jobs;
    };
    return make_scan_op(engine.shared_from_this(), read);
}

} // namespace skein::sqlite::operations
