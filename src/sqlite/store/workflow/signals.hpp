#pragma once

#include "core/exact_time.hpp"
#include "core/workflow.hpp"
#include "sqlite/c_api/session.hpp"

namespace skein::sqlite::store {

struct signal_outcome {
    bool is_stored = false; ///< false if a signal of that name is kept
    bool has_woken_jobs = false;
};

/// Stores a signal, ends the waits for it, and makes the jobs due that are suspended in those. It
/// also prunes up to two expired signals. Needs a write transaction with a savepoint.
signal_outcome send_signal(session& db, const core::new_signal& signal, core::exact_time now);

} // namespace skein::sqlite::store
