#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/job_info.hpp>
#include <skein/maintenance.hpp>
#include <skein/payload.hpp>
#include <skein/transaction.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::backend {
class results;
}

namespace skein::inline v1_0 {

/// The end of a job, with its result or its last error.
struct SKEIN_EXPORT job_end {
    /// How the job has ended. A finished job may have a result, unless that was removed or has
    /// expired.
    job_outcome outcome = job_outcome::unknown;

    /// The result as it was saved, byte for byte. A job that has a result counts as finished,
    /// without a check for a dead letter. Results are JSON, so if a handler returns a string that
    /// is not JSON text, it is saved as `{"skein_text":"…"}`, or in base64 as
    /// `{"skein_bytes":"…"}`.
    std::optional<std::string> result;

    /// Why a dead job died: the message of its handler's exception, the text given to `job::fail`
    /// or `job::retry`, or a reason of skein's own, such as "expired" or "max attempts exceeded".
    /// Absent if there is none, or the dead letter was removed.
    std::optional<std::string> last_error;

    /// When the job died. Present if the outcome is `dead`.
    std::optional<clock::wall_time> died_at;

    /// Decodes the result; see `decode_payload`. `std::string` gives the string that the handler
    /// has returned, or else the stored text.
    ///
    /// Throws: what the codec throws; `errc::invalid_payload` when there is no result. The error's
    /// message gives the outcome, with the last error of a dead job.
    template <class Value>
    [[nodiscard]] Value value() const
    {
        if constexpr (std::same_as<Value, std::string>) {
            return result_as_string();
        } else {
            return decode_payload<Value>(required_result());
        }
    }

private:
    [[nodiscard]] const std::string& required_result() const;
    [[nodiscard]] std::string result_as_string() const;
};

/// Results of jobs, stored in the database by job id. A worker saves the result; the program that
/// enqueued the job reads it or waits for it. One object serves all queues of a database.
///
///     auto finish = [&](skein::transaction& tx) {
///         job.ack(tx);
///         results.save(tx, job.id(), R"({"pages":3})", 1h);
///     };
///     co_await db.transaction(finish);
///
/// Times are whole seconds of the wall clock. A result is kept for 7 days unless the `ttl` of
/// `save` says otherwise. Each save also removes up to two expired results, so the database does
/// not grow forever; `prune` and `database::maintain` remove more at once.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::results`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations copy their arguments. For errors, executors and cancellation, they follow the
/// same rules as the operations of `queue`.
class SKEIN_EXPORT results : public database_handle {
public:
    /// Saves a job's result, replacing an earlier one. Callers that wait for the job get it.
    ///
    /// `job_id`: any number, even without such a job. Nothing checks who holds the job: a worker
    /// that may have overrun its lease should save the result in the transaction that acknowledges
    /// the job, as in the example of `results`.
    /// `text`: a value, or JSON text of any kind, as for `queue::enqueue`.
    /// `ttl`: how long the result is kept; more than zero. It is rounded up to whole seconds, and
    /// counts from the start of the current second. By default 7 days; `skein::forever`: until the
    /// result is removed.
    /// Throws: `errc::invalid_payload`, `errc::payload_too_large`, and `errc::invalid_argument` for
    /// a `ttl` of zero or less.
    [[nodiscard]] asio::awaitable<void> save(std::int64_t job_id, const new_payload& text,
                                             time_to_live ttl = {}) const;

    /// Saves a result if and when the transaction commits.
    ///
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    void save(transaction& tx, std::int64_t job_id, const new_payload& text,
              time_to_live ttl = {}) const;

    /// Reads the current result of a job. It only reads, and creates no tables. Does not check
    /// whether the job still runs; see `wait`.
    ///
    /// Returns: the text as it was saved; nothing when there is none, or it has expired.
    [[nodiscard]] asio::awaitable<std::optional<std::string>> get(std::int64_t job_id) const;

    /// Reads the current result of a job inside a transaction.
    ///
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] std::optional<std::string> get(transaction& tx, std::int64_t job_id) const;

    /// Waits indefinitely until the job has ended, in any process: until its result is saved, or it
    /// is no longer live. While the job is live and has no result, this waits through all its
    /// attempts.
    ///
    /// A job that expires, or whose last lease lapses, ends at that moment, even if nobody claims
    /// from its queue: if necessary, the wait itself makes the dead letter.
    /// Returns: how the job ended. For an id that no job has had yet, `unknown` at once: wait only
    /// for jobs whose `enqueue` has returned.
    /// Throws: `errc::closed` when the database is closed during the wait.
    /// Cost: waiting costs no query. When this database object ends a job, it wakes only the
    /// callers that wait for that job. After a commit of another process, or a transaction of your
    /// own, each awaited job is looked up: to wait for many jobs, use `wait_many`. Only making a
    /// dead letter takes the write lock.
    [[nodiscard]] asio::awaitable<job_end> wait(std::int64_t job_id) const;

    /// Waits for the end of a job for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: nothing when the limit passes and the job is still live.
    [[nodiscard]] asio::awaitable<std::optional<job_end>> wait_within(duration limit,
                                                                      std::int64_t job_id) const;

    /// Waits indefinitely until all of these jobs have ended, each as defined by `wait`. A job that
    /// dies, expires or is cancelled has ended, too.
    ///
    /// This is for callers that are not jobs, such as the handler of a request. A job would hold a
    /// slot of its worker meanwhile, which the other jobs may need, so a job should use
    /// `job::wait_all` instead.
    ///
    /// `job_ids`: any number of ids, of any queues; copied. An id may occur more than once.
    /// Returns: how each job ended, in the order of the ids; empty for no ids. A job's result may
    /// be read only once the jobs before it have ended, so its `ttl` must outlast the whole wait.
    /// Throws: the same errors as `wait`.
    /// Cancellation: possible at any time.
    /// Cost: a few lookups for each job. Only one job is watched at a time, so a commit meanwhile
    /// costs what it costs a single `wait`, however many jobs there are.
    [[nodiscard]] asio::awaitable<std::vector<job_end>>
    wait_many(std::span<const std::int64_t> job_ids) const;
    [[nodiscard]] asio::awaitable<std::vector<job_end>>
    wait_many(std::initializer_list<std::int64_t> job_ids) const
    {
        return wait_many(std::span(job_ids));
    }

    /// Waits until all of these jobs have ended, but for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: one element for each id, which is empty if the job is still live when the limit
    /// passes.
    [[nodiscard]] asio::awaitable<std::vector<std::optional<job_end>>>
    wait_many_within(duration limit, std::span<const std::int64_t> job_ids) const;
    [[nodiscard]] asio::awaitable<std::vector<std::optional<job_end>>>
    wait_many_within(duration limit, std::initializer_list<std::int64_t> job_ids) const
    {
        return wait_many_within(limit, std::span(job_ids));
    }

    /// Waits until a job's progress differs from `last`, or the job has ended, in any process (see
    /// `job::set_progress`):
    ///
    ///     std::optional<skein::job_progress> shown;
    ///     while (const auto progress = co_await results.next_progress(id, shown)) {
    ///         show(*progress);
    ///         shown = progress;
    ///     }
    ///
    /// `last`: the progress that the caller knows. Absent: returns any progress.
    /// Returns: the current progress, skipping intermediate values; nothing once the job has ended,
    /// as defined by `wait`, or when no job has had this id.
    /// Throws, cost: the same as for `wait`.
    [[nodiscard]] asio::awaitable<std::optional<job_progress>>
    next_progress(std::int64_t job_id, const std::optional<job_progress>& last = {}) const;

    /// Removes expired results, which `get` no longer returns, and those outside `limits`.
    ///
    /// `limits`: age and order count from the first save, even if a later one replaced the text.
    /// Returns: how many were removed.
    /// Throws: `errc::invalid_argument` for a negative age.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, but their count is not returned.
    /// Cost: works in slices of at most 500 results. Each slice is committed separately, so other
    /// operations do not wait long. With `keep`, each slice first scans past the results that are
    /// kept.
    [[nodiscard]] asio::awaitable<std::size_t> prune(retention limits = {}) const;

    /// Handles are equal when they belong to the same database object.
    [[nodiscard]] bool operator==(const results& other) const noexcept;

private:
    friend class database;

    explicit results(std::shared_ptr<const backend::results> state) noexcept;

    std::shared_ptr<const backend::results> state_;
};

} // namespace skein::inline v1_0
