#pragma once

#include "rethrow.hpp"

#include <skein/skein.hpp>

#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>

#include <string>

namespace benchmarks {

inline asio::awaitable<void> claim_nothing_and_close(skein::database db)
{
    const skein::queue jobs = db.queue("unused");
    const skein::transport messages = db.transport();
    [[maybe_unused]] const auto job = co_await jobs.try_claim();
    [[maybe_unused]] const auto message = co_await messages.try_claim();
    co_await db.close();
}

/// Lets skein create its tables. The statements of `skein::schema` would also install the optional
/// triggers, which slow down every job.
inline void create_skein_tables(const std::string& path)
{
    asio::io_context io;
    const skein::database db(io.get_executor(), path);
    asio::co_spawn(io, claim_nothing_and_close(db), rethrow);
    io.run();
}

} // namespace benchmarks
