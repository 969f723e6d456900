// An observer's event has only the members that are set, so reading another does not compile.

#include <skein/observer.hpp>

#include <variant>

namespace {

namespace observer_event_mistakes {

using skein::job_event;
using skein::message_event;
using skein::storage_event;

template <class Event>
concept has_error = requires(Event event) { event.error; };
static_assert(has_error<job_event::retried> && has_error<message_event::failed>);
static_assert(!has_error<job_event> && !has_error<job_event::acked>);

template <class Event>
concept has_attempt = requires(Event event) { event.attempt; };
static_assert(has_attempt<job_event::claimed>);
static_assert(!has_attempt<job_event::expired> && !has_attempt<message_event::claimed>);

template <class Event>
concept has_seq = requires(Event event) { event.seq; };
static_assert(has_seq<message_event::claimed> && !has_seq<message_event::published>);

template <class Event>
concept has_duration = requires(Event event) { event.duration; };
static_assert(has_duration<storage_event::commit_finished>);
static_assert(!has_duration<storage_event::commit_failed>);

template <class Event, class Details>
concept can_be = requires(Event event, Details details) { event.what = details; };
static_assert(can_be<message_event, message_event::nacked>);
static_assert(!can_be<job_event, message_event::nacked> &&
              !can_be<job_event, message_event::acked>);

} // namespace observer_event_mistakes

} // namespace
