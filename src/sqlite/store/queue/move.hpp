#pragma once

#include "sqlite/c_api/session.hpp"

#include <cstdint>
#include <string_view>

namespace skein::sqlite::store {

struct job_move {
    std::string_view source;
    std::string_view target;
    std::int64_t min_bytes = 0; ///< the room that the job needs, if its payload is about to grow
};

/// Moves a job that can still be claimed to another queue. Returns false, and changes nothing, if
/// the source has no such job, or if the target has no room for it or its unique key.
///
/// `now` is in epoch seconds. Needs a write transaction with a savepoint.
bool move_job(session& db, const job_move& route, std::int64_t id, std::int64_t now);

} // namespace skein::sqlite::store
