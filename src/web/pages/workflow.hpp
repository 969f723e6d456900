#pragma once

#include "web/html/markup.hpp"
#include "web/pages/page.hpp"

#include <skein/inspection/workflow_info.hpp>

namespace skein::web {

/// Returns the sections of a job's page about its steps and its dependencies; empty without those.
[[nodiscard]] markup workflow_sections(const page_context& ctx, const workflow_info& workflow);

/// Returns links to the jobs that depend on a job; empty if there are none.
[[nodiscard]] markup dependent_links(const workflow_info& workflow);

} // namespace skein::web
