#pragma once

#include "extension/options.hpp"
#include "sqlite/store/queue/enqueue.hpp"

#include <string_view>

namespace skein::extension {

/// Reads the keys of a job from the options `unique_key`, `unique_scope`, `unique_period_s`,
/// `on_conflict`, `concurrency_key` and `concurrency_limit`. A null key counts as absent. The
/// result views the options. Throws `bad_argument`.
[[nodiscard]] core::job_keys read_keys(const json_options& options);

[[nodiscard]] std::string_view outcome_text(enqueue_outcome outcome);

/// The outcome of an enqueue: `{"id":7,"outcome":"created"}`.
[[nodiscard]] json outcome_json(const enqueued_job& job);

/// The value of `unique_scope`.
[[nodiscard]] std::string_view scope_text(bool while_running);

} // namespace skein::extension
