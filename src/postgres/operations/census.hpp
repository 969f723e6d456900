#pragma once

#include "postgres/engine/engine.hpp"
#include "postgres/engine/query.hpp"
#include "runtime/await.hpp"

#include <skein/asio.hpp>
#include <skein/inspection/inventory.hpp>

#include <memory>
#include <string>
#include <utility>

// The bounded counts of an inventory; see backend/census.hpp. `contents` must outlive the
// coroutines.

namespace skein::postgres {

/// Runs a call that only reads, without creating or upgrading tables, and returns its result.
template <class Result>
[[nodiscard]] auto fetch(const std::shared_ptr<server_engine>& engine, typed_call<Result> request)
{
    return runtime::await_result(engine, make_read(nullptr, std::move(request)));
}

/// Runs a query without parameters that only reads, and returns its result.
template <class Parameters, class Result>
[[nodiscard]] auto fetch(const std::shared_ptr<server_engine>& engine,
                         const query<Parameters, Result>& source)
{
    return fetch(engine, source.unprepared());
}

/// Needs the time and the paused queues of `contents`.
[[nodiscard]] asio::awaitable<void> survey_queues(std::shared_ptr<server_engine> engine,
                                                  inventory* contents);

[[nodiscard]] asio::awaitable<void> survey_channels(std::shared_ptr<server_engine> engine,
                                                    inventory* contents);

[[nodiscard]] asio::awaitable<transport_counts>
survey_transport(std::shared_ptr<server_engine> engine, std::string prefix, clock::wall_time now);

} // namespace skein::postgres
