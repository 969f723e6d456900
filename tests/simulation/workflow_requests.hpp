#pragma once

#include "simulation/scenario.hpp"

#include <skein/database.hpp>

namespace skein::simulation {

/// May give a job a script, and jobs to run after.
void add_workflow(const stage& parts, job_order& order);

/// Sends a signal that a job awaits, will await or has awaited, or undoes a mistake as an operator
/// would.
[[nodiscard]] asio::awaitable<void> steer_workflows(stage parts, database db);

/// Ends the waits that have no limit.
[[nodiscard]] asio::awaitable<void> send_all_signals(stage parts, database db);

/// Long enough for the whole run.
[[nodiscard]] time_to_live time_to_live_of_signal(const world& clocks);

} // namespace skein::simulation
