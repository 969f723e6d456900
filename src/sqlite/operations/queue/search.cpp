// The step of a search through all queues. It only reads.

#include "sqlite/sql/queue/search.hpp"
#include "backend/job.hpp"
#include "core/page_size.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"

#include <utility>
#include <vector>

namespace skein::sqlite::operations {

runtime::request<std::vector<backend::job_texts>>
read_job_texts(engine::file_engine& engine, std::int64_t highest_id, std::int64_t limit)
{
    const auto read = [highest_id, limit](session& db, std::int64_t /*now*/) {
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
            jobs.push_back(backend::job_texts::from(*std::move(row)));
            if (bytes >= core::max_page_bytes) {
                break;
            }
        }
        return jobs;
    };
    return make_scan_op(engine.shared_from_this(), read);
}

} // namespace skein::sqlite::operations
