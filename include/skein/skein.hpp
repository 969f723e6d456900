#pragma once

// Includes everything except the opt-in parts: <skein/json.hpp>, <skein/postgres/…>, <skein/web/…>,
// and <skein/testing/…> for tests.

// Databases and transactions
#include <skein/database.hpp>         // a SQLite file or a PostgreSQL server; makes all handles
#include <skein/database_handle.hpp>  // the base class of all handles
#include <skein/database_options.hpp> // durability, timeouts and the settings of each engine
#include <skein/error.hpp>            // the exception that skein throws, and its codes
#include <skein/open.hpp>             // opens a file or a server, depending on the name
#include <skein/outbox.hpp>           // enqueues and publishes on your own SQLite connection
#include <skein/read_transaction.hpp> // reads your own tables
#include <skein/schema.hpp>           // the tables as SQL, for your own migrations
#include <skein/sql_result.hpp>       // the rows that your own SQL returns
#include <skein/sql_value.hpp>        // the values that your own SQL takes
#include <skein/transaction.hpp>      // commits your own writes together with skein's

// Queues and jobs
#include <skein/claim_options.hpp>  // who claims a job, and for how long
#include <skein/dead_letters.hpp>   // lists, redrives and purges jobs that have failed
#include <skein/fence.hpp>          // identifies a claim, to pass it to another process
#include <skein/job.hpp>            // a claimed job: ack, retry, fail, steps and waits
#include <skein/job_filter.hpp>     // selects jobs for lists and bulk operations
#include <skein/job_info.hpp>       // a job as the database holds it
#include <skein/job_keys.hpp>       // due times, unique keys and concurrency keys
#include <skein/job_progress.hpp>   // the progress that a worker reports
#include <skein/job_search.hpp>     // searches the jobs of all queues and states
#include <skein/job_state.hpp>      // the states of a job, and the outcomes of its changes
#include <skein/queue.hpp>          // enqueues, claims, lists and changes jobs
#include <skein/queue_choice.hpp>   // claims from several queues, in order of preference
#include <skein/queue_settings.hpp> // stored limits and rates of a queue and its keys
#include <skein/results.hpp>        // stores the results of jobs, and waits for them
#include <skein/time_to_live.hpp>   // how long a result or a signal is kept
#include <skein/workflow_info.hpp>  // the steps of a job, and what it waits for

// Workers and handlers
#include <skein/backoff.hpp>         // pauses between attempts, with jitter
#include <skein/batch.hpp>           // a handler for many jobs at once
#include <skein/batch_options.hpp>   // the size of a batch, and how long it waits to fill
#include <skein/blocking.hpp>        // runs a plain function as a handler
#include <skein/handler_outcome.hpp> // what a handler throws to fail or snooze its job
#include <skein/handlers.hpp>        // one handler for each kind of job
#include <skein/middleware.hpp>      // code that runs around a handler
#include <skein/moved.hpp>           // passes a handler that cannot be copied
#include <skein/task_group.hpp>      // runs and stops workers and other tasks together
#include <skein/throttled.hpp>       // puts a handler under a rate limit
#include <skein/worker.hpp>          // `run`, which calls a handler for each job or message
#include <skein/worker_options.hpp>  // concurrency, time limits and the graceful stop

// Payloads
#include <skein/headers.hpp>       // named strings that travel with a payload
#include <skein/job_kind.hpp>      // gives a type a name and default options
#include <skein/payload.hpp>       // what the verbs accept as a payload
#include <skein/payload_codec.hpp> // encodes and decodes your own types
#include <skein/payload_ref.hpp>   // the payload in a change of a job or a schedule

// Ordered groups
#include <skein/message.hpp>              // a claimed message: ack, nack, fail, snooze
#include <skein/message_destination.hpp>  // where a failed message goes
#include <skein/transport.hpp>            // delivers each group's messages one at a time, in order
#include <skein/transport_inspection.hpp> // counts and lists of messages and groups

// Streams and notifications
#include <skein/channel.hpp>        // sends notifications to all current listeners
#include <skein/consumer.hpp>       // follows a stream, and saves its offset
#include <skein/listener.hpp>       // receives the notifications of a channel
#include <skein/notification.hpp>   // a notification that was received
#include <skein/relay.hpp>          // forwards a stream to another system
#include <skein/stream.hpp>         // a durable log of events, for fan-out
#include <skein/stream_backlog.hpp> // how far a consumer is behind
#include <skein/stream_event.hpp>   // an event that was read from a stream

// Schedules
#include <skein/schedule.hpp>        // a stored schedule, and its options
#include <skein/schedule_policy.hpp> // missed occurrences, and jobs that overlap
#include <skein/scheduler.hpp>       // enqueues jobs at the times of cron expressions

// Locks and rate limits
#include <skein/lock_guard.hpp> // holds a lock, and renews it
#include <skein/named_lock.hpp> // a lock that processes share
#include <skein/rate_limit.hpp> // a rate limit that processes share

// Monitoring and maintenance
#include <skein/examination.hpp>     // the findings of a check, with their inventory
#include <skein/finding.hpp>         // a problem that `database::check` has found
#include <skein/inventory.hpp>       // everything that a database holds
#include <skein/job_explanation.hpp> // why a job runs, or does not
#include <skein/log.hpp>             // log levels, and the function that receives log lines
#include <skein/maintenance.hpp>     // what `database::maintain` removes
#include <skein/observer.hpp>        // hooks for metrics and tracing
#include <skein/observer_events.hpp> // the events that an observer receives
#include <skein/retention.hpp>       // what is kept when old rows are removed
#include <skein/vitals.hpp>          // the size, the age and the crashes of stored work
#include <skein/work_history.hpp>    // throughput, backlog and durations over time
#include <skein/worker_info.hpp>     // a running worker, as it has reported itself

// Utilities
#include <skein/asio.hpp>              // selects standalone Asio or Boost.Asio
#include <skein/clock.hpp>             // durations, and the clock that tests can replace
#include <skein/list_page.hpp>         // one page of a list
#include <skein/progress_callback.hpp> // follows a bulk operation
#include <skein/range_of.hpp>          // a parameter that accepts any range
#include <skein/required.hpp>          // an option that must not be left out
#include <skein/sync_wait.hpp>         // waits for an operation without a coroutine
#include <skein/text_ref.hpp>          // a string option that refuses temporaries
#include <skein/version.hpp>           // the version of these headers
