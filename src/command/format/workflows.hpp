#pragma once

#include "command/terminal/output.hpp"

#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>

namespace skein::command {

/// Prints all that is known of a job: its facts, its steps, and the jobs that it is related to.
void print_job(const output& out, const job_info& job, const workflow_info& workflow);

} // namespace skein::command
