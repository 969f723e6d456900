#pragma once

#include "simulation/scenario.hpp"

#include <skein/database.hpp>

namespace skein::simulation {

/// Does something that a producer or an operator might do: it enqueues, publishes, pauses, changes,
/// cancels, redrives or sets a limit.
[[nodiscard]] asio::awaitable<void> make_request(stage parts, database db);

/// Creates the tables, and the schedule if the scenario has one.
[[nodiscard]] asio::awaitable<void> set_up(stage parts, database db);

/// Undoes the requests that would keep a run from ending: pauses, bursts and the schedule.
[[nodiscard]] asio::awaitable<void> wind_down(database db);

/// The interval of the schedule.
inline constexpr std::chrono::seconds schedule_interval{2};

} // namespace skein::simulation
