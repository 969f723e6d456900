#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/inspection/error_group.hpp>
#include <skein/job_info.hpp>
#include <skein/list_page.hpp>
#include <skein/maintenance.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace skein::backend {
class queue;
}

namespace skein::inline v1_0 {

/// Selects the dead letters of a queue that meet every given condition.
struct dead_letter_filter {
    /// Selects all dead letters. It cannot be combined with a condition. `redrive_many` and
    /// `purge_many` need either this or a condition, so that a forgotten filter does no harm.
    bool all = false;

    /// Matches jobs that died before this time.
    std::optional<clamped_time> died_before = {};

    /// Matches jobs that died at this time or later.
    std::optional<clamped_time> died_since = {};

    /// Matches exactly this error, as stored (see `job::retry`).
    std::optional<std::string> last_error = {};

    /// Matches a substring of the error. It must not be empty.
    std::optional<std::string> error_contains = {};

    /// Matches a substring of the payload; see `job_filter::payload_contains`.
    std::optional<std::string> payload_contains = {};

    /// Matches exactly this kind; see `job_info::kind`. It must not be empty.
    std::optional<std::string> kind = {};

    /// Matches the key that the job had when it died.
    std::optional<std::string> unique_key = {};
    std::optional<std::string> concurrency_key = {};

    /// Matches the dead letters of one error group, by its `error_group::id`. It must not be empty.
    ///
    /// Stability: provisional.
    std::optional<std::string> error_group = {};

    /// Matches only these ids; an empty list selects no dead letter. Pass the ids from an earlier
    /// `dead_letters::list` to keep an operation from affecting jobs that have died since.
    std::optional<std::vector<std::int64_t>> ids = {};
};

/// The order of a list of dead letters, by their time of death.
enum class dead_letter_order { oldest_first, newest_first };

/// The dead letters of one queue: jobs that will not run again, because they were tried too often,
/// failed, or expired. They are kept in the order in which they died. Nothing is deleted
/// automatically, unless the queue has `queue_settings::max_dead_letters`.
///
/// Operations on many dead letters start with the oldest, and work in slices that check at
/// most 500. Each slice is committed separately, so other operations and processes can run in
/// between. An operation ends at the dead letter that was the newest when it began. It may also
/// include later dead letters from that same second.
///
/// Cancelling, closing the database, or an error may end such an operation between two slices: it
/// throws `asio::error::operation_aborted`, `errc::closed` or the error. Finished slices stay
/// committed, and only `on_progress` has reported them; repeating the operation does the rest.
///
/// A dead letter has the id of its job, and a redrive keeps that id.
///
/// This class is a handle like `queue`, made by `queue::dead_letters`. What `queue` says of all
/// operations also applies here.
class SKEIN_EXPORT dead_letters : public database_handle {
public:
    /// Finds a dead letter. Unlike `queue::find`, it also finds a dead letter whose id also belongs
    /// to a live job.
    ///
    /// Returns: nothing when the queue has no such dead letter, even if there is such a job.
    [[nodiscard]] asio::awaitable<std::optional<job_info>> find(std::int64_t id) const;

    /// Lists a page of the dead letters that match a filter; by default all, the oldest first.
    ///
    /// Returns: a page; see `list_page` for reading all of them. A dead letter that exists
    /// throughout the listing appears exactly once.
    /// Throws: `errc::invalid_argument` for a limit of zero, for an empty search string, and for
    /// `all` together with a condition.
    [[nodiscard]] asio::awaitable<list_page<job_info>>
    list(const dead_letter_filter& filter = {}, const list_options& options = {},
         dead_letter_order order = dead_letter_order::oldest_first) const;

    /// Counts the dead letters that match a filter, such as those that `purge_many` would remove.
    ///
    /// Throws: the same errors as `list`.
    /// Cost: the same as `queue::counts` without a condition; otherwise the same as listing them.
    [[nodiscard]] asio::awaitable<std::size_t> count(const dead_letter_filter& filter) const;

    /// Groups the dead letters that match a filter by their errors. To list, redrive or remove a
    /// group, pass its id as `dead_letter_filter::error_group`.
    ///
    /// Returns: the largest group first; none if there are no such dead letters.
    /// Throws: the same errors as `list`.
    /// Cost: the same as listing the newest 5,000 of them. It reads no more; see
    /// `error_group::is_partial`. `dead_letter_filter::died_before` reaches the older ones.
    /// Stability: provisional.
    [[nodiscard]] asio::awaitable<std::vector<error_group>>
    errors(const dead_letter_filter& filter = {}) const;

    /// Makes a dead letter a live job again, under the same id: `results` and
    /// `database::explain_job` follow it. The job is due at once and never expires. It has as many
    /// attempts as it was enqueued with, and keeps its payload, priority, headers, checkpoint,
    /// steps, errors and concurrency key. It also gets its unique key back, unless another job
    /// holds that key by now. No earlier claim can finish it, because no `job_fence` repeats. If it
    /// was waiting for other jobs, it does so again.
    ///
    /// A dead letter with a `job_info::origin` becomes a message again instead: it is appended to
    /// its group, with its payload and headers as they were, a new sequence number and no attempts.
    /// If the group has become empty meanwhile, it gets the priority and the routing key that it
    /// had.
    ///
    /// Other programs may requeue a dead job without removing its dead letter. If a live job has
    /// the dead letter's id for that reason, the live job keeps the id, and the redriven job gets a
    /// new one.
    ///
    /// Returns: false when the queue has no such dead letter.
    /// Throws: `errc::queue_full` if the queue's capacity has no room for the job, and
    /// `errc::key_taken` if a live job holds its unique key with
    /// `unique_options::holds_while_running`. The dead letter stays.
    [[nodiscard]] asio::awaitable<bool> redrive(std::int64_t id) const;
    /// Redrives a dead letter if and when the transaction commits.
    ///
    /// Returns: false if the queue has no such dead letter.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool redrive(transaction& tx, std::int64_t id) const;

    /// Redrives a dead letter with a corrected payload, in one commit. As with `queue::change`, a
    /// job that has stored a step keeps its steps, and any other job loses its checkpoint if the
    /// payload differs. A message gets the JSON text as its payload.
    ///
    /// `payload`: as for `queue::enqueue`.
    /// Returns: false when the queue has no such dead letter.
    /// Throws: also `errc::invalid_payload` and `errc::payload_too_large`. The dead letter then
    /// stays as it was.
    [[nodiscard]] asio::awaitable<bool> redrive(std::int64_t id, const new_payload& payload) const;

    /// Redrives the dead letters that match a filter, in slices. Messages return to their groups in
    /// the order of their deaths. Jobs that die meanwhile are left alone, and so are the dead
    /// letters that `redrive` would refuse with `errc::key_taken`.
    ///
    /// Returns: how many were redriven.
    /// Throws: `errc::invalid_argument` in the same cases as `list`, and for a filter without any
    /// condition. To select everything, write `{.all = true}`. It throws `errc::queue_full` once
    /// the redriven jobs have filled the queue.
    [[nodiscard]] asio::awaitable<std::size_t>
    redrive_many(const dead_letter_filter& filter, const progress_callback& on_progress = {}) const;

    /// Removes a dead letter permanently.
    ///
    /// Returns: false when the queue has no such dead letter.
    [[nodiscard]] asio::awaitable<bool> purge(std::int64_t id) const;

    /// Permanently removes the dead letters that match a filter, in slices.
    ///
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` in the same cases as `list`, and for a filter without any
    /// condition. To select everything, write `{.all = true}`.
    [[nodiscard]] asio::awaitable<std::size_t>
    purge_many(const dead_letter_filter& filter, const progress_callback& on_progress = {}) const;

    /// Removes dead letters that exceed a limit on their age or number, in slices. Call it now and
    /// then, or use `database::maintain`.
    ///
    /// `limits`: age counts from the time of death.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` when neither limit is given, and for a negative time.
    /// Cost: grows with the number of removed dead letters. With `keep`, the call also scans once
    /// past those that are kept.
    [[nodiscard]] asio::awaitable<std::size_t> prune(retention limits) const;

    /// Handles are equal when they refer to the same queue of the same database object.
    [[nodiscard]] bool operator==(const dead_letters& other) const noexcept;

private:
    friend class queue;

    explicit dead_letters(std::shared_ptr<const backend::queue> state) noexcept;

    std::shared_ptr<const backend::queue> state_;
};

} // namespace skein::inline v1_0
