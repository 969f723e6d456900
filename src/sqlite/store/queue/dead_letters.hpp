#pragma once

#include "core/job.hpp"
#include "sqlite/c_api/connection.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/multi_row.hpp"
#include "sqlite/store/queue/held_jobs.hpp"
#include "sqlite/store/queue/metadata.hpp"
#include "sqlite/store/queue/time_order.hpp"
#include "sqlite/store/queue/unique_keys.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// Moves live jobs to the dead letters. Needs a write transaction with a savepoint.
class dead_letter_writer {
public:
    explicit dead_letter_writer(sqlite::connection connection);

    /// Stores `error` unchanged. Does nothing if there is no such job.
    void dead_letter(std::int64_t id, std::string_view error, std::int64_t now)
    {
        dead_letter(std::span(&id, 1), error, now);
    }

    /// The same for many jobs. `ids` must be sorted.
    void dead_letter(std::span<const std::int64_t> ids, std::string_view error, std::int64_t now);

    /// If a dead job has the id of this live job, gives the dead one an id that was never used. The
    /// live job must be able to die under its own id, by which others wait for it; a job that
    /// cannot die would make every claim of its queue fail.
    void resolve_id_collision(std::int64_t id);

private:
    rows_statement select_used_ids_;
    rows_statement copy_from_live_;
    rows_statement delete_live_;
    sqlite::statement has_id_collision_;
    sqlite::statement renumber_;
    sqlite::statement reserve_dead_ids_;
};

/// A dead letter: a job that will not run again, kept for inspection. Times are epoch seconds.
struct dead_job {
    std::int64_t id = 0;
    std::string queue;
    std::string payload;
    std::int64_t priority = 0;
    std::int64_t run_at = 0;
    std::int64_t attempts = 0;
    std::int64_t max_attempts = 0;
    std::optional<std::string> last_error;
    std::int64_t created_at = 0;
    std::int64_t died_at = 0;
    double died_at_fraction = 0; ///< of a second, if another program stored one

    [[nodiscard]] time_cursor cursor() const noexcept { return {died_at, died_at_fraction, id}; }
};

struct dead_letter_page {
    std::vector<dead_job> jobs;
    std::optional<time_cursor> next; ///< where the next page begins; `nullopt` after the last one
};

/// A walk through the dead jobs that a filter selects, oldest first.
struct dead_letter_walk {
    core::dead_letter_filter filter;
    time_cursor after; ///< exclusive
    time_cursor last;  ///< inclusive
};

struct dead_letter_slice {
    std::vector<std::int64_t> ids; ///< of the selected jobs
    time_cursor end;               ///< where the next slice begins
    bool is_last = true;
};

/// The dead letters of queues, in the order in which they died. Nothing is deleted automatically.
/// To remove many, walk through them in slices, each in its own transaction, so that the write lock
/// is never held for long. Changes need a write transaction.
///
/// The jobs of other queues, and those that died outside a filter's times, cost nothing. Jobs that
/// do not match a filter's texts are read and skipped.
class dead_letters {
public:
    explicit dead_letters(sqlite::connection connection);

    [[nodiscard]] std::optional<dead_job> find(std::int64_t id);

    /// At most `limit` selected jobs after `after`, oldest or newest first.
    [[nodiscard]] dead_letter_page list(const core::dead_letter_filter& filter,
                                        time_direction direction,
                                        const std::optional<time_cursor>& after,
                                        std::int64_t limit);

    /// The position of the newest dead job that is not among the `kept` newest; `nullopt` if there
    /// is none. The cost grows with `kept`, which must not be negative.
    [[nodiscard]] std::optional<time_cursor> newest_but(std::string_view queue, std::int64_t kept);

    /// Where a walk must end to visit exactly the dead jobs that `limits` do not keep.
    [[nodiscard]] time_cursor last_to_prune(std::string_view queue,
                                            const core::retention_limits& limits, std::int64_t now);

    /// The next slice of a walk. Reads at most `limit` jobs, whether selected or not.
    [[nodiscard]] dead_letter_slice next_slice(const dead_letter_walk& walk, std::int64_t limit);

    /// Replaces a dead job with a new one that is due at once and has used no attempt. It keeps the
    /// payload, the priority, `max_attempts` (at least one), the concurrency key and the metadata,
    /// and also the unique key unless another job holds it. It gets a new id, because workers may
    /// still hold fences of the old one.
    ///
    /// Returns the new id; `nullopt` if the queue has no such dead job. Needs a savepoint.
    std::optional<std::int64_t> redrive(std::string_view queue, std::int64_t id, std::int64_t now);

    void remove(std::int64_t id);

private:
    [[nodiscard]] bool matches(std::int64_t id, const core::dead_letter_filter& filter);

    held_jobs held_;
    concurrency_limits limits_;
    unique_keys unique_keys_;
    job_metadata_table metadata_;
    time_order oldest_first_;
    time_order newest_first_;
    sqlite::statement find_;
    sqlite::statement matches_texts_;
    sqlite::statement count_undated_;
    sqlite::statement find_nth_newest_;
    sqlite::statement copy_to_live_;
    sqlite::statement remove_;
};

} // namespace skein::sqlite::store
