// The text forms of an observer's events.

#include "core/workflow.hpp"
#include "runtime/errors.hpp"

#include <skein/inspection/storage_event.hpp>
#include <skein/observer_events.hpp>

#include <array>
#include <concepts>
#include <iomanip>
#include <locale>
#include <sstream>

namespace skein::inline v1_0 {

namespace {

/// Builds a line of words and `name=value` pairs.
class event_line {
public:
    event_line(std::string_view subject, std::string_view name)
    {
        text_.imbue(std::locale::classic());
        text_ << std::boolalpha << subject << ' ' << name;
    }

    void add(std::string_view name, std::integral auto value)
    {
        text_ << ' ' << name << '=' << value;
    }

    void add(std::string_view name, std::string_view value)
    {
        text_ << ' ' << name << '=' << std::quoted(runtime::in_one_line(std::string(value)));
    }

    void add(std::string_view name, duration value)
    {
        text_ << ' ' << name << '=' << value.count() << 's';
    }

    void add_if_present(std::string_view name, const std::optional<duration>& value)
    {
        if (value) {
            add(name, *value);
        }
    }

    [[nodiscard]] std::string text() const { return text_.str(); }

private:
    std::ostringstream text_;
};

/// Adds the members that an alternative of a `job_event` or a `message_event` has.
template <class Details>
void add_details(event_line& line, const Details& details)
{
    if constexpr (requires { details.seq; }) {
        line.add("seq", details.seq);
    }
    if constexpr (requires { details.attempt; }) {
        line.add("attempt", details.attempt);
    }
    if constexpr (requires { details.max_attempts; }) {
        line.add("max_attempts", details.max_attempts);
    }
    if constexpr (requires { details.worker; }) {
        line.add("worker", details.worker);
    }
    if constexpr (requires { details.waited; }) {
        line.add("waited", details.waited);
    }
    if constexpr (requires { details.held; }) {
        line.add_if_present("held", details.held);
    }
    if constexpr (requires { details.delay; }) {
        line.add("delay", details.delay);
    }
    if constexpr (requires { details.wait; }) {
        line.add("wait", core::text_of(details.wait));
        line.add("name", details.name);
        line.add_if_present("time_left", details.time_left);
    }
    if constexpr (requires { details.rate_limit; }) {
        line.add("rate_limit", details.rate_limit);
    }
    if constexpr (requires { details.error; }) {
        line.add("error", details.error);
    }
    if constexpr (requires { details.verb; }) {
        line.add("verb", details.verb);
    }
}

void add_details(event_line& line, const storage_event::commit_finished& batch)
{
    line.add("duration", batch.duration);
    line.add("operations", batch.operations);
    line.add("failed", batch.failed);
    line.add_if_present("commit", batch.commit);
}

void add_details(event_line& line, const storage_event::commit_failed& batch)
{
    line.add("operations", batch.operations);
    line.add("failure", batch.failure.what());
}

void add_details(event_line& line, const storage_event::lock_awaited& wait)
{
    line.add("duration", wait.duration);
    line.add("timed_out", wait.timed_out);
}

void add_details(event_line& line, const storage_event::read_finished& read)
{
    line.add("duration", read.duration);
    line.add("has_failed", read.has_failed);
}

void add_details(event_line& line, const storage_event::checkpoint_finished& checkpoint)
{
    line.add("duration", checkpoint.duration);
    line.add("pages", checkpoint.pages);
    line.add("is_complete", checkpoint.is_complete);
}

void add_details(event_line& line, const storage_event::schema_upgraded& upgrade)
{
    line.add("duration", upgrade.duration);
    line.add("tables", upgrade.tables);
}

template <class Details>
std::string finish_line(event_line& line, const Details& what)
{
    std::visit([&](const auto& details) { add_details(line, details); }, what);
    return line.text();
}

/// `names` are in the order of the alternatives.
template <class Details, class... Names>
std::string name_of(const Details& what, Names... names)
{
    static_assert(sizeof...(names) == std::variant_size_v<Details>);
    return std::array{names...}[what.index()];
}

} // namespace

std::string to_string(const job_event::details& what)
{
    return name_of(what, "enqueued", "fired", "redriven", "claimed", "acked", "retried", "released",
                   "failed", "exhausted", "abandoned", "expired", "lease_lapsed", "lease_lost",
                   "cancelled", "dependency_failed", "suspended", "held", "dropped");
}

std::string to_string(const message_event::details& what)
{
    return name_of(what, "published", "claimed", "acked", "nacked", "failed", "lease_lapsed",
                   "lease_lost");
}

std::string to_string(const storage_event::details& what)
{
    return name_of(what, "commit_failed", "commit_finished", "lock_awaited", "read_finished",
                   "checkpoint_finished", "schema_upgraded");
}

std::string to_string(const job_event& event)
{
    event_line line("job", to_string(event.what));
    line.add("queue", event.queue);
    line.add("id", event.id);
    if (!event.kind.empty()) {
        line.add("kind", event.kind);
    }
    return finish_line(line, event.what);
}

std::string to_string(const message_event& event)
{
    event_line line("message", to_string(event.what));
    line.add("transport", event.transport);
    line.add("group", event.group);
    return finish_line(line, event.what);
}

std::string to_string(const topic_event& event)
{
    event_line line("event", "published");
    line.add("topic", event.topic);
    line.add("offset", event.offset);
    return line.text();
}

std::string to_string(const channel_event& event)
{
    event_line line("notification", "published");
    line.add("channel", event.channel);
    line.add("id", event.id);
    return line.text();
}

std::string to_string(const storage_event& event)
{
    event_line line("storage", to_string(event.what));
    return finish_line(line, event.what);
}

} // namespace skein::inline v1_0
