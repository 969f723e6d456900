#include "crash/killer.hpp"
#include "crash/order_life.hpp"
#include "support/effort.hpp"
#include "support/paths.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>

namespace {

using namespace skein;

/// Kills the shop at one of its system calls, lets it recover, and returns how many calls it made.
long expect_one_shipment_after_kill_at(long fatal_call)
{
    const support::temporary_directory directory;
    const std::filesystem::path file = directory.path() / "shop.db";
    const database db(file, {.clock = crash::clock_of(0)});
    sync_wait(db.transaction(shop::create_tables));
    const shop::order placed{17, {{"wheel"}, {"wool"}}};
    const std::int64_t id = sync_wait(db.queue("orders").enqueue(placed)).id;

    const auto program =
        std::filesystem::path(support::paths::crash_service).replace_filename("crash_order");
    const crash::ending end = crash::run_traced({program.string(), file.string()},
                                                [&](long call) { return call == fatal_call; });
    EXPECT_TRUE(end.is_killed || end.status == 0) << "status " << end.status;
    crash::run_shop(file, 3);
    crash::run_shop(file, 4);

    EXPECT_EQ(sync_wait(db.results().get(id)), "true");
    EXPECT_EQ(sync_wait(db.inspect()).last_job, id + 2) << "each child is enqueued once";
    const auto list_grams = [](read_transaction& tx) {
        return tx.execute("SELECT group_concat(grams) FROM shipments").one().get<std::string>(0);
    };
    EXPECT_EQ(sync_wait(db.read(list_grams)), "500,400");
    return end.calls;
}

TEST(CrashOfAWorkflow, KillAtAnySystemCallShipsTheOrderOnce)
{
    const long calls = expect_one_shipment_after_kill_at(-1);
    const long stride = std::max(1L, calls / support::effort(20));
    for (long call = 0; call < calls && !HasFailure(); call += stride) {
        SCOPED_TRACE(call);
        expect_one_shipment_after_kill_at(call);
    }
    std::cout << "killed at one in " << stride << " of " << calls << " calls\n";
}

} // namespace
