#pragma once

#include "simulation/scenario.hpp"

#include <skein/database.hpp>

namespace skein::simulation {

/// Does something that a producer or an operator might do: it enqueues, publishes, pauses, changes,
/// cancels, redrives or stores settings.
[[nodiscard]] asio::awaitable<void> make_request(stage parts, database db);

/// Creates the tables, and the schedule if the scenario has one.
[[nodiscard]] asio::awaitable<void> set_up(stage parts, database db);

/// Undoes the requests that would keep a run from ending: pauses, bursts, the schedule, and the
/// settings of queues. Those of keys stay.
[[nodiscard]] asio::awaitable<void> wind_down(stage parts, database db);

/// The interval of the schedule.
inline constexpr std::chrono::seconds schedule_interval{2};

} // namespace skein::simulation
