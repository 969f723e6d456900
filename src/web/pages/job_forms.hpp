#pragma once

#include "web/pages/page.hpp"

#include <skein/inspection/workflow_info.hpp>
#include <skein/job_info.hpp>

#include <cstdint>

// The forms of a job's page, which `change_job` handles. Each is empty for a reader, and for a job
// to which it does not apply.

namespace skein::web {

/// Throws: `errc::invalid_argument` if the address has no valid id.
[[nodiscard]] std::int64_t requested_job_id(const page_context& ctx);

[[nodiscard]] markup job_buttons(const page_context& ctx, const job_info& job,
                                 const workflow_info& workflow);

/// Sends the signal that the job waits for, or replaces one that it could not decode.
[[nodiscard]] markup signal_form(const page_context& ctx, const job_info& job,
                                 const workflow_info& workflow);

/// Changes a job that waits, or corrects and redrives a dead letter.
[[nodiscard]] markup change_form(const page_context& ctx, const job_info& job,
                                 const workflow_info& workflow);

} // namespace skein::web
