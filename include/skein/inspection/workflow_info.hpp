#pragma once

/// \file
/// Everything in this header is provisional: a minor release may change it. See COMPATIBILITY.md.

#include <skein/clock.hpp>
#include <skein/detail/enum_formatter.hpp>
#include <skein/export.hpp>
#include <skein/job_state.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace skein::inline v1_0 {

/// Returns the name of the enumerator, such as "sleep".
[[nodiscard]] SKEIN_EXPORT std::string to_string(step_kind kind);

/// A step that a job has finished, or a wait that it has begun. Times count in microseconds.
struct step_info {
    std::int64_t number = 0; ///< rises in the order in which the job has stored its steps
    step_kind kind = step_kind::function;
    /// The name of the step or the signal. For `step_kind::jobs`, it describes the ids.
    std::string name;

    clock::wall_time began_at;
    std::optional<clock::wall_time> ended_at; ///< absent for a wait that has not ended
    /// When a sleep ends, or the time limit of a wait passes. Absent for the other kinds, and
    /// without a limit.
    std::optional<clock::wall_time> deadline;

    /// What a function has returned, or the value of a signal. It is absent for a sleep, for a wait
    /// that has not ended, and for a signal that has not come in time. For children, for a wait
    /// for jobs and for a failure, its format is not specified.
    std::optional<std::string> value;

    /// The message of the exception, if the step has failed and its handler has gone on.
    std::optional<std::string> error;

    /// Whether the job is suspended in this wait now. A wait that a new version of the handler no
    /// longer reaches never ends, and is not awaited.
    bool is_awaited = false;

    /// Set if the job's latest claim has given it back, because its handler did not keep the order
    /// of the steps. It describes, for people, the step that the handler has reached in place of
    /// this one.
    std::optional<std::string> reached_instead = {};
};

/// A job whose end another job needs to know: a child, or one that was named in `job::wait_all` or
/// in `enqueue_options::after`.
struct job_dependency {
    std::int64_t id = 0;
    bool is_child = false;
    /// Whether this job is live, and is among the jobs that the dependent job last asked to wait
    /// for.
    bool is_awaited = false;
    std::optional<job_outcome> outcome; ///< absent while it is live
};

/// The steps of a live job or a dead letter, and how it is related to other jobs; see
/// `database::find_workflow`.
struct workflow_info {
    /// The maximum length of `dependencies` and of `dependents`.
    static constexpr std::size_t max_listed_jobs = 100;

    std::vector<step_info> steps; ///< ordered by their numbers

    /// The jobs that this job depends on. The awaited jobs come first, and both parts are ordered
    /// by id.
    std::vector<job_dependency> dependencies;
    std::size_t dependency_count = 0; ///< including those that are not listed
    std::size_t awaited_count = 0;    ///< all dependencies with `job_dependency::is_awaited`

    /// The job that has created this one as a child, even if that job has ended.
    std::optional<std::int64_t> parent;
    /// The other live jobs and dead letters that have this job as a dependency, by id.
    std::vector<std::int64_t> dependents;
};

/// Which removal `database::preview_removal` examines.
enum class removal_scope {
    jobs,             ///< `queue::cancel` or `dead_letters::purge` of each job
    with_descendants, ///< `database::cancel_with_descendants`, which spares dead letters
};

/// What a removal of jobs destroys besides those jobs.
struct removal_effects {
    /// The other jobs that are cancelled, ordered by id. Empty for `removal_scope::jobs`.
    std::vector<std::int64_t> descendants;
    /// The stored steps of all removed jobs, including waits that have not ended.
    std::size_t steps = 0;
    /// The remaining jobs and dead letters that can then never run, because they need a removed job
    /// to finish, directly or through others; see `enqueue_options::after`.
    std::size_t dependents = 0;
};

/// The jobs of one queue that wait for signals, or those that wait for other jobs.
struct queue_waits {
    std::string queue;
    step_kind kind = step_kind::jobs; ///< `signal` or `jobs`, which includes `after`
    std::size_t count = 0;            ///< at least 1

    /// The job that has waited longest, among those without a time limit if there are any.
    std::int64_t oldest_job = 0;
    clock::wall_time since;       ///< when its wait began
    std::string signal;           ///< the signal that it waits for; otherwise empty
    std::int64_t awaited_job = 0; ///< the first job that it waits for; otherwise 0

    /// Whether there were too many waits to read them all. `count` is then a lower bound, and the
    /// other members describe the oldest wait that was read. If more than 5,000 jobs wait for
    /// signals, the waits of some queues may not be read at all.
    bool is_partial = false;

    bool has_deadline = false; ///< whether the wait of `oldest_job` has a time limit
    /// Whether `oldest_job` waits for a cycle of jobs that wait for each other without a time
    /// limit. This is examined once it has waited for a day, along a chain of at most 20 jobs.
    bool is_deadlocked = false;
};

/// The jobs of one queue that were given back because their handler has not kept the order of their
/// steps; see `step_info::reached_instead`.
struct out_of_order_jobs {
    std::string queue;
    std::size_t count = 0; ///< at least 1. At most 5,000 jobs of all queues are counted.
    std::int64_t first_job = 0;
};

} // namespace skein::inline v1_0
