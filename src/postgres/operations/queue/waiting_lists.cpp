#include "postgres/sql/queue/waiting_lists.hpp"

#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"

#include <optional>

namespace skein::postgres {

runtime::request<core::list_standing> server_queue::standing_at_list(std::string list,
                                                                     core::job_fence fence) const
{
    const auto to_standing = [](std::optional<sql::queue::waiting_lists::find_standing_row> row) {
        if (row && row->is_released) {
            return core::list_standing::released;
        }
        return row && row->has_list ? core::list_standing::behind : core::list_standing::alone;
    };
    return make_read(queue_schema(),
                     sql::queue::waiting_lists::find_standing(
                         {.queue = name_, .list = list, .id = fence.id, .attempt = fence.attempts}),
                     to_standing);
}

runtime::request<bool> server_queue::speed_up_lists(core::list_rate rate) const
{
    return make_query(queue_schema(),
                      sql::queue::waiting_lists::speed_up({.clock = clock_argument(),
                                                           .queue = name_,
                                                           .limit_name = rate.limit,
                                                           .spacing = rate.rule.spacing,
                                                           .batch = rate.rule.batch,
                                                           .slack = rate.rule.slack}));
}

} // namespace skein::postgres
