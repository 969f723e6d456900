#include "postgres/postgres_fixture.hpp"
#include "support/asio.hpp"
#include "support/effort.hpp"
#include "support/run_coroutine.hpp"
#include "support/temporary_directory.hpp"

#include <malloc.h>

#include <filesystem>
#include <iostream>
#include <iterator>
#include <stop_token>

namespace {

std::ptrdiff_t open_descriptors()
{
    return std::distance(std::filesystem::directory_iterator("/proc/self/fd"), {});
}

/// Stops with a claim that still waits.
void serve_once(const auto& db)
{
    namespace support = skein::support;
    asio::io_context context;
    std::stop_source end;
    const auto handler = [&](std::string_view) -> asio::awaitable<void> {
        end.request_stop();
        co_return;
    };
    support::operation waiting(context, db.transport().claim());
    support::run_coroutine(context, db.queue("q").enqueue("1"));
    support::run_coroutine(context, skein::run(db.queue("q"), handler, {}, end.get_token()));
    EXPECT_EQ(support::run_coroutine(context, db.queue("q").counts()).pending, 0U);
}

template <class Open>
void expect_flat(Open open, unsigned starts)
{
    const auto serve = [&](unsigned times) {
        for (unsigned iteration = 0; iteration != times; ++iteration) {
            serve_once(open());
        }
    };
    serve(10);
    const std::ptrdiff_t descriptors = open_descriptors();
    const std::size_t bytes = mallinfo2().uordblks;
    serve(starts);
    std::cout << starts << " starts: " << bytes << " to " << mallinfo2().uordblks << " bytes\n";
    EXPECT_LE(open_descriptors(), descriptors);
    // What a thread keeps for its next allocations counts as used.
    EXPECT_LE(mallinfo2().uordblks, bytes + 256 * 1024);
}

TEST(StartsAndStops, LeakNoMemoryOrDescriptorOnAFile)
{
    const skein::support::temporary_directory directory;
    const skein::database_options quick{.durability = skein::durability::off};
    expect_flat([&] { return skein::database(directory / "test.db", quick); },
                skein::support::effort(100));
}

TEST(StartsAndStops, LeakNoMemoryOrDescriptorOnAServer)
{
    const skein::database_options own{.postgres = {.schema = skein::support::new_schema_name()}};
    expect_flat([&] { return skein::postgres::open(skein::support::postgres_connection(), own); },
                skein::support::effort(20));
}

} // namespace
