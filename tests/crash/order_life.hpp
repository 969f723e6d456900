#pragma once

#include "../../examples/jobs/order_workflow.hpp"
#include "crash/life.hpp"

#include <skein/testing/drain.hpp>

#include <filesystem>

namespace skein::crash {

/// One life of a shop: it approves order 17, and runs the guide's workflow as far as it can.
inline void run_shop(const std::filesystem::path& file, int life)
{
    const database db(file, {.clock = clock_of(life)});
    const queue packing = db.queue("packing");
    const auto on_order = [&](job& held, shop::order placed) {
        return shop::fulfil(held, std::move(placed), packing);
    };
    sync_wait(testing::drain(db.queue("orders"), on_order));
    sync_wait(testing::drain(packing, shop::pack));
    sync_wait(testing::drain(db.queue("orders"), on_order));
    sync_wait(db.signal("approval of job 1", shop::decision{.is_approved = true}));
    sync_wait(testing::drain(db.queue("orders"), on_order));
}

} // namespace skein::crash
