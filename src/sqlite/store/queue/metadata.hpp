#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/session.hpp"
#include "sqlite/sql/queue/dead_letters.hpp"
#include "sqlite/sql/queue/metadata.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

// What is stored beside the rows of live jobs and dead letters: headers, the errors of earlier
// attempts, progress and a checkpoint. Times are epoch seconds. Changes need a write transaction.

namespace skein::sqlite::store {

/// The metadata of a job that inspection shows, as stored: `headers` is a JSON object, and `errors`
/// is a JSON array. It excludes the checkpoint.
using stored_metadata = sql::queue::metadata::find_row;

/// Empty if the job has none.
[[nodiscard]] stored_metadata find_job_metadata(session& db, std::int64_t id);

/// The metadata of a dead letter. Its errors end with the one that killed it, unless it expired.
[[nodiscard]] stored_metadata
find_dead_job_metadata(session& db, const sql::queue::dead_letters::dead_job_row& job);

/// What a worker receives with a job.
[[nodiscard]] core::claim_metadata find_claim_metadata(session& db, std::int64_t id);

/// `nullopt` removes the headers.
void set_job_headers(session& db, std::int64_t id, std::optional<std::string_view> headers);

/// Records why the current attempt of a live job failed, cutting `text` to
/// `core::max_attempt_error_bytes`. A job keeps its last `core::max_attempt_errors` errors. An
/// empty text is not recorded.
void add_job_error(session& db, std::int64_t id, std::string_view text, std::int64_t now);

void set_job_progress(session& db, std::int64_t id, double fraction, std::string_view text);

/// Removes the progress and the checkpoint of a job that starts over.
void clear_job_progress(session& db, std::int64_t id);

/// Prepares the metadata of a dead job for its redrive: adds its last error, and removes its
/// progress.
void restore_job_metadata(session& db, const sql::queue::dead_letters::dead_job_row& dead);

} // namespace skein::sqlite::store
