#pragma once

#include "simulation/records.hpp"
#include "simulation/scenario.hpp"

#include <skein/queue.hpp>

#include <string>
#include <vector>

// How producers and parents choose their jobs.

namespace skein::simulation {

[[nodiscard]] std::string choose_queue(const stage& parts);
[[nodiscard]] std::string choose_key(const stage& parts, const std::string& queue);
[[nodiscard]] job_order choose_order(const stage& parts, const std::string& queue, bool is_burst);

/// Returns the keys of such a job, for its payload.
[[nodiscard]] std::vector<std::string> places_of(const job_order& order);

/// Chooses what the ledger need not know, such as the kind of a job that every worker knows.
[[nodiscard]] new_job make_job(world& chance, const job_order& order, const std::string& note);

[[nodiscard]] std::string describe(const job_order& order);

/// Returns the text that gives a payload its size. Most are small, and some fill several pages.
[[nodiscard]] std::string choose_padding(const stage& parts);

} // namespace skein::simulation
