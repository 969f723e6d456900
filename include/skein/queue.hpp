#pragma once

#include <skein/asio.hpp>
#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/decision.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/job.hpp>
#include <skein/job_filter.hpp>
#include <skein/job_info.hpp>
#include <skein/job_keys.hpp>
#include <skein/list_page.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/queue_choice.hpp>
#include <skein/queue_settings.hpp>
#include <skein/range_of.hpp>
#include <skein/transaction.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {
class queue;
}

namespace skein::inline v1_0 {

class dead_letters;

/// How a queue treats its jobs. These options belong to the handle; for those that the database
/// stores, see `queue::replace_settings`.
struct queue_options {
    /// The visibility timeout: how long a claimed job is leased unless the claim says otherwise.
    /// Zero or more. A claim loop gets exactly this lease, so it is a deadline for the work.
    /// Absent: 5 minutes, and skein renews the lease while the job is held. `run` always renews;
    /// see `worker_options::visibility`.
    std::optional<duration> visibility = {};

    /// How many attempts a job gets unless `enqueue` or its `job_kind` says otherwise; at least 1.
    /// With the default `backoff`, ten attempts outlast at least 21 minutes of failures. A job that
    /// crashes its process does so once for each attempt.
    std::int64_t max_attempts = 10;
};

/// Options of a new job.
struct enqueue_options {
    /// When the job is due: after a delay (`5min`) or at a wall-clock time; see `due_time`. Absent:
    /// at once.
    std::optional<due_time> due = {};

    /// The highest priority is claimed first; among equals, the job that was due first, then the
    /// one that was enqueued first. If many delayed jobs fall due together, each claim makes only
    /// the first 1,000 of them pending. Absent: the priority of the payload's `job_kind`, or else
    /// 0.
    std::optional<std::int64_t> priority = {};

    /// How long after the enqueue the job expires, rounded up to a second. An expired job becomes a
    /// dead letter unless a worker holds it at that moment, or it has stored a step. Absent: never.
    /// Zero or negative: it expires at once.
    std::optional<duration> expires_in = {};

    /// How many attempts the job gets before it becomes a dead letter; at least 1. Absent: the
    /// `max_attempts` of the payload's `job_kind`, or else `queue_options::max_attempts`.
    std::optional<std::int64_t> max_attempts = {};

    /// Allows one job per key, to deduplicate or debounce jobs. See <skein/job_keys.hpp>.
    unique_options unique = {.key = detail::left_out};

    /// Limits how many jobs with a key run at once: `{.key = "tenant-7", .limit = 2}`.
    concurrency_options concurrency = {.key = detail::left_out};

    /// Named strings that travel with the payload, see <skein/payload.hpp>. Workers read them in
    /// `job::headers`, others in `job_info::headers`. They stay with a dead letter, and through its
    /// redrive. If another job holds the unique key and gets this payload, it gets these headers,
    /// too.
    skein::headers headers = {};

    /// Holds the job until the jobs with these ids have finished. They may be in any queues. If one
    /// of them dies, expires, or is cancelled or dropped, the job becomes a dead letter that names
    /// the cause: at the latest with the next claim or `sweep_expired` of its queue. Redrive the
    /// cause first, and then this job. An id whose outcome is `job_outcome::gone` counts as failed,
    /// and an id that no committed job has had is refused with `errc::invalid_argument`.
    ///
    /// `due` and `expires_in` still count from the enqueue, and changing the job does not end the
    /// wait. If another job holds the unique key, that job does not get these ids. An open
    /// transaction on PostgreSQL does not keep those jobs from being claimed or finished.
    std::vector<std::int64_t> after = {};

    /// Runs the job once all jobs of `after` have ended, however they ended. `job::wait_all` of the
    /// same ids then tells its handler how they ended. Use it for compensation.
    bool even_if_failed = false;
};

/// One of the jobs of `enqueue_many`. It owns its payload and its options:
///
///     std::vector<skein::new_job> jobs;
///     jobs.push_back({mail, {.priority = 1}});
class new_job {
public:
    /// Encodes a value or copies JSON text. The payload and the options are checked when the job is
    /// enqueued.
    ///
    /// Throws: what the codec throws.
    // NOLINTNEXTLINE(google-explicit-constructor)
    new_job(const new_payload& payload, enqueue_options options = {})
        : payload_(payload.text()), options_(std::move(options))
    {
        detail::apply_defaults(payload.kind(), options_);
    }

    /// Returns the payload as it will be stored.
    [[nodiscard]] const std::string& payload() const noexcept { return payload_; }

    /// Returns the options, with the defaults of the payload's `job_kind`.
    [[nodiscard]] const enqueue_options& options() const noexcept { return options_; }

private:
    std::string payload_;
    enqueue_options options_;
};

/// A queue of jobs. One worker at a time claims a job. The job is retried until it is acknowledged,
/// or becomes a dead letter after too many attempts. Delivery is at least once, and not in order
/// across workers. If messages of one subject must stay in order, use a `transport`.
///
/// A claim leases a job; `ack` removes it, or keeps it for a while if
/// `queue_settings::keep_finished` says so. Attempts are counted at the claim, so a poison job,
/// which kills its worker each time, becomes a dead letter, too. Jobs whose lease has lapsed are
/// claimed again.
///
/// To claim from several queues at once, see `queue_choice`. Terms such as lease and group commit
/// are defined in examples/reference/glossary.md.
///
/// Delays and due times count in milliseconds. Leases and all other durations are stored in whole
/// seconds of the wall clock, and are rounded up: `500ms` to one second.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::queue`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations
/// - copy their arguments during the call, so nothing passed needs to live longer;
/// - throw `errc::invalid_argument`, `errc::invalid_payload` and `errc::payload_too_large`, like
///   the errors of `database`, when they are awaited;
/// - resume on the caller's executor;
/// - can be cancelled, with every type of cancellation, until their group commit begins: they end
///   with `asio::error::operation_aborted` and have done nothing. After that they run to their end
///   and return their result. There are two exceptions. A cancelled claim always gives its jobs
///   back and throws. Settling a job cannot be cancelled; see `job`.
class SKEIN_EXPORT queue : public database_handle {
public:
    /// Returns the queue's name; valid as long as any handle of this queue.
    [[nodiscard]] std::string_view name() const noexcept;

    /// Adds a job.
    ///
    /// If the queue is full and its `queue_settings::when_full` is `wait`, the call suspends until
    /// there is room, and can be cancelled meanwhile. The waiting calls of one database object are
    /// served in the order in which they began to wait. Transactions and other processes may take
    /// the room first, and if they leave only part of it, a call that needs less room may go first.
    ///
    /// A handler's own job takes room, too, so a handler should enqueue into its own queue in the
    /// transaction that acknowledges its job. If no job leaves a full queue for 10 s while calls
    /// wait, the log gets a warning.
    ///
    /// `payload`: a value (see `new_payload` and <skein/json.hpp>), or JSON text of any kind (`{}`,
    /// `[]`, `"text"`, `42`, `null`) that every program can decode: no lone surrogates, no number
    /// beyond a double, nested at most 128 deep. It is stored and delivered byte for byte. For
    /// binary data, pass a value whose `payload_codec` has `payload_format::bytes`.
    /// Returns: the job's id, once committed (see `database_options::durability`). For a unique job
    /// also whether it is new; if not, the id is that of the job that holds the key.
    /// Throws: `errc::invalid_argument` for invalid options, `errc::invalid_payload`,
    /// `errc::payload_too_large`, the errors of `database`, and `errc::queue_full` if the queue's
    /// capacity refuses the job. After `errc::storage_failure` you can enqueue it again at once;
    /// but if the program or the machine dies before that, the job may exist anyway (see
    /// `database`).
    [[nodiscard]] asio::awaitable<enqueued_job> enqueue(const new_payload& payload,
                                                        enqueue_options options = {}) const;

    /// Adds a job if and when the transaction commits.
    ///
    /// Returns: the job's id, and whether the job is new.
    /// Throws: `errc::invalid_argument` for a transaction of another database;
    /// `errc::queue_full` where the awaited form would wait or refuse.
    enqueued_job enqueue(transaction& tx, const new_payload& payload,
                         enqueue_options options = {}) const;

    /// Adds jobs, in this order and in one commit: all of them or none.
    ///
    /// `jobs`: a range of values or strings of JSON, or of `new_job` if they need options.
    /// Returns: for each job, in the same order, what `enqueue` returns.
    /// Throws: `errc::queue_full` instead of waiting if the jobs exceed the whole capacity of the
    /// queue. Under `overflow_policy::drop_oldest`, the later jobs push out the earlier ones,
    /// whose outcome is then `enqueue_outcome::dropped`.
    /// Cost: other operations, and other processes that want to write, wait until all of the jobs
    /// are written.
    [[nodiscard]] asio::awaitable<std::vector<enqueued_job>>
    enqueue_many(range_of<new_job> jobs) const;
    std::vector<enqueued_job> enqueue_many(transaction& tx, range_of<new_job> jobs) const;

    /// Leases the first job that is due, and waits for one indefinitely. To stop waiting, use
    /// `until` or `claim_within`, cancel the call, or close the database.
    ///
    /// While thousands of expired jobs are being removed, the jobs behind them do not wait, and may
    /// overtake an unexpired job that is queued between the expired ones.
    ///
    /// A job that has lost a lease and has one attempt left may have crashed its process. If skein
    /// renews their leases, it keeps such crash suspects apart, as under `run`: while one is held,
    /// the claims of this database object pass over the others, for up to a minute. `claim_many`
    /// ends with its first suspect.
    ///
    /// Returns: a job, leased to the caller from the second in which the write lock was held.
    /// Throws: `errc::closed` when the database is closed before there is a job, and the other
    /// errors of `database` that are not transient. A claim may have to write even without a job:
    /// it creates the tables, and turns expired jobs into dead letters.
    /// Cost: waiting costs no query. Waiters of one queue are served in order of arrival.
    [[nodiscard]] asio::awaitable<job> claim(const claim_options& options = {}) const;
    /// Short for `claim({.worker = worker})`.
    [[nodiscard]] asio::awaitable<job> claim(std::string_view worker) const;

    /// Leases a job if one is due now.
    ///
    /// Returns: nothing if no job is due, or only a crash suspect that must wait; see `claim`.
    [[nodiscard]] asio::awaitable<std::optional<job>>
    try_claim(const claim_options& options = {}) const;

    /// Leases a job; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<job>>
    claim_within(duration limit, const claim_options& options = {}) const;

    /// Leases up to `max_count` jobs in one commit. Waits until there is one, but not for more. In
    /// all other respects, it works like `claim` and `claim_within`.
    ///
    /// `limit`: as for `claim_within`. With `duration::zero()` it takes what is available now,
    /// exactly as `try_claim` does.
    /// `max_count`: 1 to 1000. Claims that wait together share the available jobs.
    /// Returns: the jobs in the order of their claim: at least one from `claim_many`; none from
    /// `claim_many_within` when the limit passes.
    [[nodiscard]] asio::awaitable<std::vector<job>>
    claim_many(std::size_t max_count, const claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<std::vector<job>>
    claim_many_within(duration limit, std::size_t max_count,
                      const claim_options& options = {}) const;

    /// Acknowledges several jobs in one commit, each as `job::ack` does. The jobs may be from any
    /// queues of this database. To settle several jobs in other ways, call their own functions
    /// concurrently or in one transaction: those calls share a commit, too.
    ///
    /// `jobs`: the handles may be dropped once the call has returned. After an error, remaining
    /// handles are unchanged, except that dropping them keeps their leases, as after a failed
    /// `job::ack`.
    /// Returns: for each job what `job::ack` would have returned.
    /// Throws: `errc::invalid_argument` for an empty handle, or one of another database.
    decision<std::vector<bool>> ack_many(std::span<const job> jobs) const;

    /// Acknowledges several jobs if and when the transaction commits.
    ///
    /// Throws: `errc::lease_lost` if any of them is no longer yours, as `job::ack` does in a
    /// transaction. `errc::invalid_argument` for a transaction of another database.
    void ack_many(transaction& tx, std::span<const job> jobs) const;

    /// Resumes a claim that was detached, here or in another process (see `job::detach`). It only
    /// reads: the lease is not extended.
    ///
    /// Dropping the handle fails the attempt, even if the handle is untouched.
    /// `fence`: from `job::detach`, from `job_fence::parse`, or of a claim that was made in SQL.
    /// Returns: the job as it was claimed, with the latest checkpoint. Nothing when the job belongs
    /// to another queue, or the claim is over: the job was claimed by another worker, finished or
    /// cancelled. A lapsed lease can still be attached until another worker claims the job.
    /// Cancellation, errors: after either, nothing has changed, and the claim can still be
    /// attached.
    [[nodiscard]] asio::awaitable<std::optional<job>> attach(const job_fence& fence) const;

    /// Finds a job, whether live, finished or dead. Finished jobs are found as long as they are
    /// kept; see `queue_settings::keep_finished`.
    ///
    /// Returns: nothing when the queue has no such job.
    [[nodiscard]] asio::awaitable<std::optional<job_info>> find(std::int64_t id) const;

    /// Lists a page of the live jobs that match a filter; by default all. Scheduled jobs come
    /// first, in the order they fall due, together with those that have become due since the last
    /// claim. The other pending jobs follow, in claim order. Processing jobs come last, in the
    /// order in which their leases end. The order of held and suspended jobs depends on the engine.
    ///
    /// Returns: a page; see `list_page` for reading all of them. A job that keeps its state appears
    /// once; a job that changes state meanwhile may appear again.
    /// Throws: `errc::invalid_argument` for a limit of zero, for an empty search string, and for
    /// `all` together with a condition.
    /// Cost: depends on the size of the page, however many jobs there are. PostgreSQL also sorts
    /// the processing jobs.
    [[nodiscard]] asio::awaitable<list_page<job_info>> list(const job_filter& filter = {},
                                                            const list_options& options = {}) const;

    /// Lists a page of the finished jobs that are still kept (see `queue_settings::keep_finished`),
    /// the oldest acknowledgement first. `dead_letters` lists the dead ones.
    ///
    /// Returns: a page; see `list_page` for reading all of them.
    /// Throws: `errc::invalid_argument` for a limit of zero.
    /// Cost: depends on the size of the page, however many jobs there are.
    [[nodiscard]] asio::awaitable<list_page<job_info>>
    list_finished(const list_options& options = {}) const;

    /// Counts the queue's jobs by state.
    ///
    /// Cost: reads an index entry of each job, including finished jobs and dead letters, and the
    /// wait of each suspended job. Other operations continue meanwhile; see `database`.
    [[nodiscard]] asio::awaitable<queue_counts> counts() const;

    /// Counts the live jobs that match a filter, such as those that `cancel_many` would cancel.
    ///
    /// Throws: the same errors as `list`.
    /// Cost: the same as `counts` if only the state is given; otherwise the same as listing them.
    [[nodiscard]] asio::awaitable<std::size_t> count(const job_filter& filter) const;

    /// Counts the live jobs of each concurrency key, to find the tenants with the largest backlogs.
    ///
    /// `limit`: how many keys to return; at least 1.
    /// Returns: the keys with the most jobs, the largest first. If more than 100,000 jobs of the
    /// queue have a key, the counts are estimated from a sample, which may miss small keys.
    /// Cost: bounded, however many jobs there are. Other operations continue meanwhile; see
    /// `database`.
    [[nodiscard]] asio::awaitable<std::vector<key_count>> key_counts(std::size_t limit = 100) const;

    /// Predicts when a claim will find a job if nothing else happens: the current second if one is
    /// due now, otherwise the end of a delay or of a lease. The prediction is never too late. It
    /// can be too early if dozens of jobs that have expired, or have no attempts left, come first.
    ///
    /// Returns: nothing when there is nothing to wait for.
    [[nodiscard]] asio::awaitable<std::optional<clock::wall_time>> next_due() const;

    /// Cancels a live job in any state; no dead letter is left. `run` cancels its handler within
    /// about a second, in any process. A claim loop finds out from `job::stop_requested`, and its
    /// `ack` returns false. The job's place under a concurrency key is free at once; to keep it
    /// until the handler has ended, use `request_stop`. If you know only the id,
    /// `database::find_job` tells you the queue.
    ///
    /// Returns: false when the queue has no such live job. Nothing has changed then.
    [[nodiscard]] asio::awaitable<bool> cancel(std::int64_t id) const;
    /// Cancels a job if and when the transaction commits.
    ///
    /// Returns: false if the queue has no such live job.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool cancel(transaction& tx, std::int64_t id) const;

    /// Cancels the jobs that match a filter, whatever their state. Jobs that are enqueued meanwhile
    /// are left alone.
    ///
    /// Returns: how many were cancelled.
    /// Throws: `errc::invalid_argument` in the same cases as `list`, and for a filter without any
    /// condition. To select everything, write `{.all = true}`.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, and `on_progress` has received their count.
    /// Cost: checks each live job of the database, in slices of at most 500. Each slice is
    /// committed separately, so other operations and processes can run in between.
    [[nodiscard]] asio::awaitable<std::size_t>
    cancel_many(const job_filter& filter, const progress_callback& on_progress = {}) const;

    /// Changes a job that waits to be claimed, whether due or not, held or not. A job whose lease
    /// has lapsed counts as waiting: its late worker can then no longer finish it.
    ///
    /// A job that has stored a step keeps its steps and its wait, unless
    /// `job_change::starts_over` is set. Another payload makes a suspended job due, since its
    /// handler may now wait for another signal. A wait that is not over suspends the job again. A
    /// job without steps starts over when it gets another payload.
    ///
    /// While a handler's wait suspends a job, that wait decides when the job is due; to end it, use
    /// `database::end_wait`. A job that waits for its `enqueue_options::after` takes a new due
    /// time, and still waits for those jobs.
    ///
    /// Returns: false when no such job of the queue waits, because a worker holds it or it is dead.
    /// Also false if `job_change::due` is given for a job in a handler's wait, unless the job
    /// starts over, if the job has not stored the step `job_change::starts_over_from`, and if it
    /// cannot move to `job_change::queue`. Nothing has changed then. To start a dead letter over,
    /// redrive and change it in one transaction.
    /// Throws: `errc::invalid_payload` and `errc::payload_too_large`. A larger payload needs room
    /// under `queue_settings::max_bytes`: without that room, the call drops other jobs or throws
    /// `errc::queue_full`, and never waits.
    [[nodiscard]] asio::awaitable<bool> change(std::int64_t id, const job_change& changes) const;
    [[nodiscard]] bool change(transaction& tx, std::int64_t id, const job_change& changes) const;

    /// Changes the waiting jobs that match a filter, as `change` does. A delay counts from the
    /// commit of each slice.
    ///
    /// Returns: how many were changed.
    /// Throws: the same errors as `cancel_many` and `change`, and `errc::invalid_argument` for an
    /// empty change.
    /// Cancellation, errors, cost: the same as for `cancel_many`.
    [[nodiscard]] asio::awaitable<std::size_t>
    change_many(const job_filter& filter, const job_change& changes,
                const progress_callback& on_progress = {}) const;

    /// Asks the worker that holds a job to stop. `run` cancels the handler within about a second,
    /// in any process. A claim loop finds out from `job::stop_requested`. The worker may still
    /// finish the job as it likes. The request applies to this claim only, not to later ones. Under
    /// `run`, a handler that then throws makes the job a dead letter.
    ///
    /// Returns: false when no worker holds the job, because it waits, its lease has lapsed, or it
    /// is gone; see `cancel`.
    [[nodiscard]] asio::awaitable<bool> request_stop(std::int64_t id) const;
    [[nodiscard]] bool request_stop(transaction& tx, std::int64_t id) const;

    /// Pauses the queue for all processes and programs: after the commit none of its jobs is
    /// claimed, not even after a lapsed lease. Claimed jobs continue. Jobs can still be enqueued,
    /// changed and cancelled, and they expire.
    ///
    /// A paused queue's jobs are held: stored as `scheduled` for a time in the far future.
    /// `job_info` reports when they are really due.
    /// Returns: false if the queue was already paused. The call still holds any jobs that are not
    /// held yet.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. The queue is paused
    /// then, and claims hold the remaining jobs as they find them.
    /// Cost: works in slices of at most 500 jobs. Each slice is committed separately, so other
    /// operations do not wait long.
    [[nodiscard]] asio::awaitable<bool> pause() const;

    /// Resumes a paused queue. Its held jobs are released in slices, in the order of their due
    /// times. Until all are released, a job with a higher priority may be claimed late.
    ///
    /// Returns: false if the queue was not paused. The call still releases any jobs that an earlier
    /// pause has left held.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. The queue is not
    /// paused then, and each claim, and each end of a job, releases some more of the held jobs.
    [[nodiscard]] asio::awaitable<bool> resume() const;

    /// Returns whether the queue is paused.
    [[nodiscard]] asio::awaitable<bool> is_paused() const;

    /// Replaces all stored settings of the queue. An absent member removes its setting, so
    /// `replace_settings({})` removes all. To change only one, start from the result of `settings`.
    /// They apply to the next claim or ack of every process, and claims that wait are woken. Jobs
    /// that are running continue, even if they exceed the new limit. A rate that differs from the
    /// stored one starts with a full burst.
    ///
    /// A lower capacity removes nothing by itself. Under `overflow_policy::drop_oldest`, each later
    /// enqueue drops up to about 500 of the excess jobs; excess dead letters are removed in the
    /// same gradual way. `count_excess` says beforehand how many these are.
    ///
    /// Returns: false when the queue had these settings already.
    /// Throws: `errc::invalid_argument` for a limit, a rate or a duration that is not positive, and
    /// for a `when_full` without `max_jobs` or `max_bytes`.
    /// Cancellation, errors: when a queue first gets a capacity, the call reads all jobs of the
    /// database in slices, to count those of the queue. If that is interrupted, the settings stay,
    /// but the remaining jobs do not count until you call `replace_settings` again.
    /// Cost: a new `key_concurrency` is applied to 500 keys at once, and claims apply it to the
    /// others. Meanwhile no claim of skein exceeds the new limit, but a key may stay below it.
    [[nodiscard]] asio::awaitable<bool> replace_settings(queue_settings settings) const;

    /// Counts the jobs and dead letters that the queue would have to drop to fit these settings. It
    /// changes nothing. Once the settings are stored, the next enqueues and deaths drop that many,
    /// in addition to the room that they need themselves. Jobs that are never dropped do not count;
    /// see `overflow_policy::drop_oldest`.
    ///
    /// Throws: `errc::invalid_argument` in the same cases as `replace_settings`.
    /// Cost: reads all live jobs if the policy is `drop_oldest`, and counts the dead letters if
    /// they are limited. Other operations continue meanwhile; see `database`.
    [[nodiscard]] asio::awaitable<queue_excess> count_excess(queue_settings settings) const;

    /// Replaces the stored settings of one concurrency key, whether or not the key has jobs. They
    /// apply to the next claim of every process. They take precedence over
    /// `queue_settings::key_concurrency`, and over `concurrency_options::limit`.
    ///
    /// `key`: up to 1,000 bytes.
    /// Cost: a higher limit releases up to 500 jobs at once, and claims release the others. A lower
    /// limit holds the key's ready jobs in one commit.
    [[nodiscard]] asio::awaitable<bool> replace_settings(std::string_view key,
                                                         key_settings settings) const;

    /// Returns the stored settings of the queue. All members are absent if it has none.
    [[nodiscard]] asio::awaitable<queue_settings> settings() const;

    /// Returns how much of its capacity the queue uses, and how many jobs it has dropped.
    ///
    /// Returns: zeros for a queue without a capacity, whose usage is not tracked; see `counts`.
    /// Cost: one lookup, however many jobs there are.
    [[nodiscard]] asio::awaitable<queue_usage> usage() const;

    /// Returns the settings that are stored for one key itself, without the queue's default.
    [[nodiscard]] asio::awaitable<key_settings> settings(std::string_view key) const;

    /// Lists the keys that have settings, in the order of their names.
    ///
    /// Throws: `errc::invalid_argument` for a limit of zero.
    [[nodiscard]] asio::awaitable<list_page<configured_key>>
    configured_keys(const list_options& options = {}) const;

    /// Turns jobs into dead letters if they have expired, if their last lease has lapsed, or if a
    /// job in their `enqueue_options::after` has failed. Jobs that a worker still holds are left
    /// alone. Claims do this too, even while they wait, so you need it only for queues that nobody
    /// claims from.
    ///
    /// Returns: how many jobs became dead letters.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed.
    /// Cost: works in slices of at most 500 jobs. Each slice is committed separately, so other
    /// operations do not wait long.
    [[nodiscard]] asio::awaitable<std::size_t> sweep_expired() const;

    /// Returns the queue's dead letters: jobs that will not run again. See
    /// <skein/dead_letters.hpp>.
    [[nodiscard]] skein::dead_letters dead_letters() const;

    /// Handles are equal when they refer to the same queue of the same database object.
    [[nodiscard]] bool operator==(const queue& other) const noexcept;

private:
    friend class database;
    friend class queue_choice;

    explicit queue(std::shared_ptr<const backend::queue> state) noexcept;

    std::shared_ptr<const backend::queue> state_;
};

} // namespace skein::inline v1_0
