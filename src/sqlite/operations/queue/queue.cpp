#include "sqlite/operations/queue/queue.hpp"

#include "sqlite/operations/workflows.hpp"

namespace skein::sqlite::operations {

file_queue::file_queue(const std::shared_ptr<engine::file_engine>& engine, std::string_view name,
                       backend::queue_defaults settings)
    : queue(engine, settings), source(queue_source_of(*engine, std::string(name))),
      target_{{this}, source, source->wait_key}
{
}

bool file_queue::is_same_as(const backend::queue& other) const noexcept
{
    return engine() == other.engine() && source == static_cast<const file_queue&>(other).source;
}

std::shared_ptr<const backend::workflows> file_queue::make_workflows() const
{
    return make_file_workflows(engine());
}

} // namespace skein::sqlite::operations
