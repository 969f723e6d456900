#include "sqlite/store/queue/waiting_lists.hpp"
#include "backend/bulk.hpp"
#include "runtime/time.hpp"
#include "sqlite/engine/batch.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"

#include <utility>

namespace skein::sqlite::operations {

runtime::request<core::list_standing> file_queue::standing_at_list(std::string list,
                                                                   core::job_fence fence) const
{
    auto read = [queue = self(), list = std::move(list),
                 fence = std::move(fence)](session& db, std::int64_t /*now*/) {
        return store::standing_at_list(db, queue->name(), list, fence);
    };
    return make_read_op(engine(), std::move(read));
}

runtime::request<bool> file_queue::speed_up_lists(core::list_rate rate) const
{
    return make_write_op([queue = self(), rate = std::move(rate)](engine::batch& batch) {
        const std::int64_t changed =
            store::speed_up_lists(batch.tables(), queue->name(), rate, backend::slice_size,
                                  runtime::to_exact_time(batch.now()));
        if (changed != 0) {
            batch.notify_waiters(*queue->source);
        }
        return changed == backend::slice_size;
    });
}

} // namespace skein::sqlite::operations
