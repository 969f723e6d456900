#pragma once

#include <skein/asio.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/export.hpp>
#include <skein/job_keys.hpp>
#include <skein/list_page.hpp>
#include <skein/payload.hpp>
#include <skein/schedule.hpp>
#include <skein/transaction.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <vector>

namespace skein::backend {
class scheduler;
}

namespace skein::inline v1_0 {

/// Enqueues jobs at set times. The database stores the schedules, and all processes that call `run`
/// serve them together. Each occurrence of a schedule gets its job exactly once, since one commit
/// writes the job and the schedule's next occurrence.
///
///     const skein::scheduler scheduler = db.scheduler();
///     co_await scheduler.add("report", "reports", "CRON_TZ=Europe/Berlin 0 3 * * MON-FRI",
///                            R"({"full":true})");
///     co_await scheduler.run(); // until it is stopped
///
/// **Expressions** are cron expressions, in any time zone:
///
///     minute hour day-of-month month day-of-week        30 9 * * 1-5
///     second minute hour day-of-month month day-of-week 0,30 * * * * *
///     @every <number><s, m, h or d>                     @every 90s
///     @yearly (@annually) @monthly @weekly @daily (@midnight) @hourly
///
/// Each field is a comma-separated list of `*`, numbers, and ranges `first-last`; `*` and ranges
/// may have an increment, such as `/2`. Months and days of the week may be three-letter names in
/// any case; Sunday is 0 and 7. "@every" counts from the previous occurrence, or from now for the
/// first one, and has no zone. The error for an invalid expression gives the reason and the
/// position in the text. An expression without any occurrence in the next 100 years is invalid,
/// too.
///
/// **Zones.** The prefix `CRON_TZ=<zone> `, as in `CRON_TZ=Europe/Berlin 0 3 * * *`, names a zone
/// of the system's time zone database. Without it, the zone is that of the process that serves the
/// schedule (TZ, or else the system's). On PostgreSQL, a new expression that restricts hours, days
/// or months therefore needs a zone, unless `schedule_options::match_both_days` applies to it.
///
/// When clocks go forward, a skipped local time fires once, at the first instant after the gap.
/// When clocks go back, a repeated local time fires only the first time. But an expression whose
/// hours begin with `*` is an interval: it follows real time, and fires both times. A process uses
/// a new version of the time zone database only after a restart.
///
/// **Days.** If both the day of the month and the day of the week are restricted, an expression
/// with a zone fires when either matches, as in crontab(5); a field that begins with `*` restricts
/// nothing. Without a zone both must match. Since that is rarely intended,
/// `schedule_options::match_both_days` must confirm it.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::scheduler`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations but `run`
/// - copy their arguments during the call;
/// - throw `errc::invalid_argument`, `errc::invalid_payload` and `errc::payload_too_large`, like
///   the errors of `database`, when they are awaited;
/// - resume and can be cancelled like those of `queue`.
class SKEIN_EXPORT scheduler : public database_handle {
public:
    /// Adds a schedule, or changes the existing one with this name, so a program can add its
    /// schedules at each start. Its jobs get `payload` and go to `queue`.
    ///
    /// If the expression is unchanged, the next occurrence and the number of runs left stay. So
    /// missed occurrences are caught up, and `runs = 1` means one job however often you add the
    /// schedule. `add` can lower the number of runs left, but only `change` can raise it. A new
    /// expression starts afresh from now. A paused schedule stays paused. A schedule that has ended
    /// continues only with a different end or without a limit.
    ///
    /// Throws: `errc::invalid_argument` also for a zone that the system does not have, and for a
    /// schedule that ends before its next occurrence.
    [[nodiscard]] asio::awaitable<void> add(std::string_view name, std::string_view queue,
                                            std::string_view expression, const new_payload& payload,
                                            schedule_options options = {}) const;

    /// Adds or changes a schedule if and when the transaction commits.
    ///
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    void add(transaction& tx, std::string_view name, std::string_view queue,
             std::string_view expression, const new_payload& payload,
             schedule_options options = {}) const;

    /// Changes the given properties of a schedule. A schedule that has ended, and gets a later end
    /// or more runs, continues with the first occurrence after now.
    ///
    /// Returns: false when there is no such schedule, or nothing to change.
    /// Throws: the same errors as `add`, and `errc::invalid_argument` for an end before its next
    /// occurrence. Nothing has changed then.
    [[nodiscard]] asio::awaitable<bool> change(std::string_view name,
                                               const schedule_change& changes) const;
    bool change(transaction& tx, std::string_view name, const schedule_change& changes) const;

    /// Removes a schedule. Its jobs stay.
    ///
    /// Returns: false when no schedule has this name.
    [[nodiscard]] asio::awaitable<bool> remove(std::string_view name) const;
    bool remove(transaction& tx, std::string_view name) const;

    /// Pauses or resumes a schedule. If a pause has missed any occurrences, the schedule enqueues
    /// one job when it is resumed, unless its `missed_occurrences` says to skip them.
    ///
    /// Returns: whether this changed the schedule.
    [[nodiscard]] asio::awaitable<bool> pause(std::string_view name) const;
    bool pause(transaction& tx, std::string_view name) const;
    [[nodiscard]] asio::awaitable<bool> resume(std::string_view name) const;
    bool resume(transaction& tx, std::string_view name) const;

    /// Enqueues a schedule's job at once, even if the schedule is paused or has ended. Its next
    /// occurrence and its count of runs stay as they are.
    ///
    /// Returns: what `queue::enqueue` returns; nothing when there is no such schedule. With
    /// `overlap_policy::skip`, if the last job still waits or runs, no job is created or changed,
    /// and the id is that job's.
    /// Throws: `errc::invalid_payload` and `errc::invalid_argument` when another program has stored
    /// a payload that is not JSON, or less than one attempt.
    [[nodiscard]] asio::awaitable<std::optional<enqueued_job>> run_now(std::string_view name) const;
    /// Enqueues a schedule's job at once, if and when the transaction commits.
    ///
    /// Returns: what `queue::enqueue` returns; nothing when there is no such schedule.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    std::optional<enqueued_job> run_now(transaction& tx, std::string_view name) const;

    /// Lists all schedules, ordered by the bytes of their names, including those that other
    /// programs added and those that have ended. It only reads, and creates no tables.
    [[nodiscard]] asio::awaitable<std::vector<schedule>> list() const;

    /// Lists a page of the schedules that match a filter, ordered by name; `{}` matches all.
    ///
    /// Returns: a page; see `list_page` for reading all of them. A schedule that exists throughout
    /// the listing appears exactly once, even if it changes meanwhile.
    /// Throws: `errc::invalid_argument` for a limit of zero, and for an empty search string.
    /// Cost: depends on the size of the page, however many schedules there are.
    [[nodiscard]] asio::awaitable<list_page<schedule>> list(const schedule_filter& filter,
                                                            const list_options& options = {}) const;

    /// Finds a schedule by name. It only reads, and creates no tables.
    ///
    /// Returns: nothing when there is no such schedule.
    [[nodiscard]] asio::awaitable<std::optional<schedule>> find(std::string_view name) const;

    /// Returns when the next job is to be enqueued. It only reads, and creates no tables.
    ///
    /// Returns: nothing when all schedules have ended or are paused.
    [[nodiscard]] asio::awaitable<std::optional<clock::wall_time>> next_due() const;

    /// Returns the first occurrences of an expression after `after`. Needs no database.
    ///
    ///     for (const auto time : skein::scheduler::occurrences("0 3 * * MON-FRI", 5)) { … }
    ///
    /// Returns: up to `count` occurrences, in order; fewer if the expression has no further one
    /// within 100 years, or within the range of the clock.
    /// Throws: `errc::invalid_argument` for an invalid expression, or an unknown zone.
    [[nodiscard]] static std::vector<clock::wall_time>
    occurrences(std::string_view expression, std::size_t count,
                clamped_time after = std::chrono::system_clock::now());

    /// Enqueues the jobs of all schedules as they come due, until it is stopped. Run it in as many
    /// processes as you like, so that others continue when one dies. There is no leader: the first
    /// process to serve an occurrence enqueues its job.
    ///
    /// It sleeps until the next occurrence, or until any process changes the schedules. Occurrences
    /// missed while nothing ran come first; see `missed_occurrences`. An occurrence fires as soon
    /// as the wall clock reaches it, or within a minute if the clock is set forward. It does not
    /// fire again if the clock is set back. When a clock that showed a time before 2026 is set, no
    /// occurrence counts as missed.
    ///
    /// A database failure (locked for too long, disk full, I/O errors, missing tables) does not end
    /// the scheduler: the failure is logged as a warning (see `database_options::log`) and retried
    /// after 1 s, then 2 s, up to 60 s. The same applies to a schedule that cannot be served,
    /// because another program stored an invalid expression or its zone is unknown here; other
    /// schedules continue. Jobs whose stored payload is not JSON become dead letters of their
    /// queue.
    ///
    /// A schedule whose queue is full under `overflow_policy::wait` stays due, and is tried again
    /// after the same pauses, while other schedules continue. It then catches up as its
    /// `missed_occurrences` say. After about a minute without room, the log gets a warning.
    ///
    /// `stop`: requests a stop, from any thread. Cancelling `run` does the same; both work as for
    /// `skein::run`.
    /// Returns: nothing, at once after a stop; each occurrence then either has its job, or is left
    /// for the next scheduler.
    /// Throws: `errc::closed`, `errc::file_replaced`, `errc::forked`, `errc::schema_too_new` and
    /// `errc::damaged` for a corrupt file, which are final.
    [[nodiscard]] asio::awaitable<void> run(std::stop_token stop = {}) const;

    /// Handles are equal when they belong to the same database object.
    [[nodiscard]] bool operator==(const scheduler& other) const noexcept;

private:
    friend class database;

    explicit scheduler(std::shared_ptr<const backend::scheduler> state) noexcept;

    std::shared_ptr<const backend::scheduler> state_;
};

} // namespace skein::inline v1_0
