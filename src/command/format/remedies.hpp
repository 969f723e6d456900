#pragma once

#include <skein/inspection/finding.hpp>
#include <skein/inspection/job_explanation.hpp>
#include <skein/inspection/workflow_info.hpp>

#include <string>

// The commands that follow a piece of advice, ready to be pasted into a shell. Words in capitals
// are for the operator to fill in. The result is empty if no command helps.

namespace skein::command {

[[nodiscard]] std::string remedy_for(const finding& problem);
[[nodiscard]] std::string remedy_for(const job_reason& reason, const job_info& job,
                                     const workflow_info& workflow);

} // namespace skein::command
