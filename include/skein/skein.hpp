#pragma once

// The map of the library. This header includes everything except the optional parts at its end.
// Start with `database`, `queue` and `run`.
//
// The interface is stable throughout 1.x, except for the headers in inspection/ and whatever a
// docstring calls provisional. A minor release may change those; see COMPATIBILITY.md.

// Databases and transactions
#include <skein/database.hpp>         // a SQLite file or a PostgreSQL server; makes all handles
#include <skein/database_handle.hpp>  // the base class of all handles
#include <skein/database_options.hpp> // durability, timeouts and the settings of each engine
#include <skein/error.hpp>            // the exception that skein throws, and its codes
#include <skein/open.hpp>             // opens a file or a server, depending on the name
#include <skein/outbox.hpp>           // enqueues and publishes on your own SQLite connection
#include <skein/schema.hpp>           // the tables as SQL, for your own migrations
#include <skein/sql.hpp>              // the values and the rows of your own SQL
#include <skein/transaction.hpp>      // reads your own tables, and commits your writes with skein's

// Queues and jobs
#include <skein/claim_options.hpp>  // who claims a job, and for how long
#include <skein/dead_letters.hpp>   // lists, redrives and purges jobs that have failed
#include <skein/death_notice.hpp>   // tells a handler that another job has died
#include <skein/decision.hpp>       // the result of an ack, which need not be awaited
#include <skein/fence.hpp>          // identifies a claim, to pass it to another process
#include <skein/job.hpp>            // a claimed job: ack, retry, fail, steps and waits
#include <skein/job_filter.hpp>     // selects jobs for lists and bulk operations
#include <skein/job_info.hpp>       // a stored job, its progress, and the counts of a queue
#include <skein/job_keys.hpp>       // due times, unique keys and concurrency keys
#include <skein/job_state.hpp>      // the states of a job, and the outcomes of its changes
#include <skein/queue.hpp>          // enqueues, claims, lists and changes jobs
#include <skein/queue_choice.hpp>   // claims from several queues, in order of preference
#include <skein/queue_settings.hpp> // stored limits and rates of a queue and its keys
#include <skein/results.hpp>        // stores the results of jobs, and waits for them

// Workers and handlers
#include <skein/batch.hpp>          // a handler for many jobs at once
#include <skein/blocking.hpp>       // runs a plain function as a handler
#include <skein/handlers.hpp>       // one handler for each kind of job
#include <skein/middleware.hpp>     // code that runs around a handler
#include <skein/retry.hpp>          // backoff with jitter, and how a handler fails or snoozes
#include <skein/task_group.hpp>     // runs and stops workers and other tasks together
#include <skein/throttled.hpp>      // puts a handler under a rate limit
#include <skein/until.hpp>          // ends any wait when a stop is requested
#include <skein/worker.hpp>         // `run`, which calls a handler for each job or message
#include <skein/worker_options.hpp> // concurrency, time limits, batch sizes and graceful stop

// Payloads
#include <skein/job_kind.hpp>      // gives a type a name and default options
#include <skein/payload.hpp>       // what you can pass as a payload, and its headers
#include <skein/payload_codec.hpp> // encodes and decodes your own types

// Ordered groups
#include <skein/message.hpp>       // a claimed message: ack, nack, fail, snooze
#include <skein/message_batch.hpp> // several claimed messages of one group
#include <skein/message_info.hpp>  // a stored message, and the result of a publish
#include <skein/transport.hpp>     // delivers each group's messages one at a time, in order

// Streams and notifications
#include <skein/channel.hpp>      // sends notifications, and listens for them
#include <skein/consumer.hpp>     // follows a stream, and saves its offset
#include <skein/stream.hpp>       // a durable log of events for fan-out, and its relay
#include <skein/stream_event.hpp> // an event that was read from a stream

// Schedules
#include <skein/schedule.hpp>        // a stored schedule, and its options
#include <skein/schedule_policy.hpp> // missed occurrences, and jobs that overlap
#include <skein/scheduler.hpp>       // enqueues jobs at the times of cron expressions

// Locks and rate limits
#include <skein/named_lock.hpp> // a lock that processes share, and the guard that holds it
#include <skein/rate_limit.hpp> // a rate limit that processes share

// Monitoring and maintenance
#include <skein/log.hpp>             // log levels, and the function that receives log lines
#include <skein/maintenance.hpp>     // retention: what `database::maintain` keeps and removes
#include <skein/observer.hpp>        // hooks for metrics and tracing
#include <skein/observer_events.hpp> // the events that an observer receives

// Utilities
#include <skein/asio.hpp>       // selects standalone Asio or Boost.Asio
#include <skein/clock.hpp>      // durations, times to live, and the clock that tests replace
#include <skein/expected.hpp>   // the failure of an operation as a value
#include <skein/list_page.hpp>  // one page of a list
#include <skein/parameters.hpp> // options that cannot be left out, and progress callbacks
#include <skein/range_of.hpp>   // a parameter that accepts any range
#include <skein/sync_wait.hpp>  // waits for an operation without a coroutine
#include <skein/version.hpp>    // the version of these headers

// Inspection (provisional): what the command and the dashboard show
#include <skein/inspection/error_group.hpp>     // dead letters with similar errors
#include <skein/inspection/finding.hpp>         // a problem that `database::check` has found
#include <skein/inspection/inventory.hpp>       // counts and sizes of everything in a database
#include <skein/inspection/job_explanation.hpp> // why a job is not running
#include <skein/inspection/job_search.hpp>      // searches the jobs of all queues
#include <skein/inspection/storage_event.hpp>   // commits, checkpoints and waits for locks
#include <skein/inspection/worker_info.hpp>     // running workers, and the history of their work
#include <skein/inspection/workflow_info.hpp>   // the steps of a job, and what it waits for

// Optional parts, which you include yourself
//
// JSON
//   <skein/json.hpp>                     makes payloads of the types that nlohmann/json converts
//
// Tests of your own code
//   <skein/testing/drain.hpp>            runs a handler until no job is due
//   <skein/testing/manual_clock.hpp>     a clock that the test advances
//   <skein/testing/memory_database.hpp>  a database without a file
//
// PostgreSQL, with the CMake target skein::postgres
//   <skein/postgres/open.hpp>            connects to a server
//   <skein/postgres/outbox.hpp>          enqueues and publishes on your own libpq connection
//   <skein/postgres/schema_text.hpp>     the schema as SQL, for your own migrations
//   <skein/postgres/transfer.hpp>        moves a database between a file and a server
//
// The dashboard, with the CMake target skein::web
//   <skein/web/dashboard_options.hpp>    who may look, and who may make changes
//   <skein/web/server.hpp>               serves the dashboard on its own port
