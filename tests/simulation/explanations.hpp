#pragma once

#include "simulation/records.hpp"
#include "simulation/scenario.hpp"

#include <skein/inspection/job_explanation.hpp>
#include <skein/job_info.hpp>

#include <cstdint>
#include <list>

namespace skein::simulation {

/// Checks that each reason that `explain_job` has just given is true according to the ledger.
void check_explanation(const stage& parts, const std::list<worker>& workers, std::int64_t id,
                       const job_explanation& explanation);

} // namespace skein::simulation
