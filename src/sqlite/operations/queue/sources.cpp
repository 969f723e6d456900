#include "sqlite/operations/queue/sources.hpp"

#include "backend/local_state.hpp"
#include "runtime/time.hpp"
#include "sqlite/store/queue/forecast.hpp"

namespace skein::sqlite::operations {

std::string job_end_source::end_key(std::int64_t job_id)
{
    return "end of " + std::to_string(job_id) + '.'; // so that job 1 is not a prefix of job 12
}

std::string job_end_source::progress_key(std::int64_t job_id)
{
    return end_key(job_id) + "progress ";
}

void job_end_source::notify_end(engine::batch& batch, std::int64_t job_id)
{
    batch.notify_waiters_by_prefix(end_key(job_id));
}

void job_end_source::notify_progress(engine::batch& batch, std::int64_t job_id)
{
    batch.notify_waiters_by_prefix(progress_key(job_id));
}

std::optional<clock::wall_time> queue_source::next_due(store::file_tables& file,
                                                       clock::wall_time since)
{
    const store::queue_forecast forecast = store::forecast_queue(
        file.to_read(), name, runtime::to_exact_time(since), suspects_->is_in_use());
    is_full = forecast.is_full;
    return forecast.next_change.transform(runtime::from_exact_time);
}

std::shared_ptr<job_end_source> job_end_source_of(engine::file_engine& engine)
{
    return engine.registry().share<job_end_source>({});
}

std::shared_ptr<queue_source> queue_source_of(engine::file_engine& engine, const std::string& name)
{
    std::shared_ptr<queue_source> existing = engine.registry().find<queue_source>(name);
    return existing
               ? existing
               : engine.registry().share<queue_source>(name, job_end_source_of(engine), name,
                                                       &backend::local_state::of(engine).suspects);
}

} // namespace skein::sqlite::operations
