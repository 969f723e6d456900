#pragma once

#include "core/job.hpp"
#include "extension/options.hpp"

namespace skein::extension {

/// Reads the options that begin with `unique_` and `concurrency_`. The result views the options.
/// Throws `bad_argument`.
[[nodiscard]] core::job_keys read_keys(const json_options& options);

} // namespace skein::extension
