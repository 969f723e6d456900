#include "support/recording_observer.hpp"

#include <skein/inspection/workflow_info.hpp>

#include <chrono>
#include <iomanip>
#include <optional>
#include <sstream>
#include <string_view>
#include <variant>

namespace skein::support {

namespace {

template <class... Parts>
std::string line(const Parts&... parts)
{
    std::ostringstream text;
    (text << ... << parts);
    return text.str();
}

std::string in_ms(std::chrono::nanoseconds time)
{
    return line(std::chrono::duration<double, std::milli>(time).count(), " ms");
}

std::string time_held(const std::optional<std::chrono::nanoseconds>& time)
{
    return time ? " held " + in_ms(*time) : "";
}

std::string with(const headers* about)
{
    std::string text;
    if (about != nullptr) {
        for (const auto& [name, value] : *about) {
            text += " with " + name + '=' + value;
        }
    }
    return text;
}

/// All digits, a fraction too.
std::string in_seconds(duration time)
{
    return line(std::setprecision(20), time.count(), " s");
}

/// Describes what happened to one job, such as "q#1" or, with a kind, "q#1<mail>".
struct job_line {
    std::string job;

    template <class Details>
    [[nodiscard]] std::string end_of(const Details& event) const
    {
        return line(job, " attempt ", event.attempt, time_held(event.held));
    }

    std::string operator()(const job_event::enqueued& event) const
    {
        return line("enqueued ", job, " by program", with(event.headers));
    }
    std::string operator()(const job_event::fired& event) const
    {
        return line("enqueued ", job, " by schedule", with(event.headers));
    }
    std::string operator()(const job_event::redriven& event) const
    {
        return line("enqueued ", job, " by dead letter", with(event.headers));
    }
    std::string operator()(const job_event::claimed& event) const
    {
        return line("claimed ", job, " attempt ", event.attempt, '/', event.max_attempts, " by ",
                    event.worker, " after ", event.waited.count(), " s", with(event.headers));
    }
    std::string operator()(const job_event::acked& event) const { return "acked " + end_of(event); }
    std::string operator()(const job_event::retried& event) const
    {
        return line("retried ", end_of(event), " in ", in_seconds(event.delay), ": ", event.error);
    }
    std::string operator()(const job_event::released& event) const
    {
        return line("released ", end_of(event), " for ", in_seconds(event.delay));
    }
    std::string operator()(const job_event::suspended& event) const
    {
        return line("suspended ", end_of(event), " in ", to_string(event.wait), ' ', event.name,
                    event.time_left ? " for " + in_seconds(*event.time_left) : "");
    }
    std::string operator()(const job_event::held& event) const
    {
        return line("held ", end_of(event), " by ", event.rate_limit);
    }
    std::string operator()(const job_event::failed& event) const
    {
        return line("died ", end_of(event), " failed: ", event.error);
    }
    std::string operator()(const job_event::exhausted& event) const
    {
        return line("died ", end_of(event), " exhausted: ", event.error);
    }
    std::string operator()(job_event::abandoned) const { return line("died ", job, " abandoned"); }
    std::string operator()(job_event::expired) const { return line("died ", job, " expired"); }
    std::string operator()(const job_event::dependency_failed& event) const
    {
        return line("died ", job, " ", event.error);
    }
    std::string operator()(const job_event::lease_lapsed& event) const
    {
        return line("lapsed ", job, " attempt ", event.attempt);
    }
    std::string operator()(const job_event::lease_lost& event) const
    {
        return line("lost ", end_of(event), " at ", event.verb);
    }
    std::string operator()(job_event::cancelled) const { return "cancelled " + job; }
    std::string operator()(job_event::dropped) const { return "dropped " + job; }
};

/// Describes what happened to a message of one group, such as "harel/g".
struct message_line {
    std::string group;

    template <class Details>
    [[nodiscard]] std::string end_of(const Details& event) const
    {
        return line(group, '#', event.seq, time_held(event.held));
    }

    std::string operator()(const message_event::published& event) const
    {
        return line("published ", group, with(event.headers));
    }
    std::string operator()(const message_event::claimed& event) const
    {
        return line("claimed ", group, '#', event.seq, " by ", event.worker, with(event.headers));
    }
    std::string operator()(const message_event::acked& event) const
    {
        return "acked " + end_of(event);
    }
    std::string operator()(const message_event::nacked& event) const
    {
        return line("nacked ", end_of(event), " for ", event.delay.count(), " s");
    }
    std::string operator()(const message_event::failed& event) const
    {
        return line("failed ", end_of(event), ": ", event.error);
    }
    std::string operator()(const message_event::lease_lapsed& event) const
    {
        return line("lapsed ", group, '#', event.seq);
    }
    std::string operator()(const message_event::lease_lost& event) const
    {
        return line("lost ", end_of(event), " at ", event.verb);
    }
};

struct storage_line {
    std::string operator()(const storage_event::commit_failed& event) const
    {
        return line("batch of ", event.operations, " failed: ", event.failure.code().message(), ' ',
                    event.failure.sqlite_code());
    }
    std::string operator()(const storage_event::commit_finished& event) const
    {
        return line("batch of ", event.operations, ", ", event.failed, " failed, ",
                    in_ms(event.duration), event.commit ? ", commit " + in_ms(*event.commit) : "");
    }
    std::string operator()(const storage_event::lock_awaited& event) const
    {
        return line("lock after ", in_ms(event.duration), ", ", event.timed_out, " timed out");
    }
    std::string operator()(const storage_event::read_finished& event) const
    {
        return line("read ", in_ms(event.duration), event.has_failed ? " failed" : "");
    }
    std::string operator()(const storage_event::checkpoint_finished& event) const
    {
        return line("checkpoint of ", event.pages, " pages in ", in_ms(event.duration),
                    event.is_complete ? "" : ", not all");
    }
    std::string operator()(const storage_event::schema_upgraded& event) const
    {
        return line("upgraded ", event.tables, " in ", in_ms(event.duration));
    }
};

} // namespace

std::vector<std::string> recording_observer::take_deeds()
{
    std::vector<std::string> deeds = take();
    std::erase_if(deeds, [](const std::string& line) {
        return line.starts_with("batch") || line.starts_with("lock") || line.starts_with("read") ||
               line.starts_with("checkpoint");
    });
    return deeds;
}

void recording_observer::on_job(const job_event& event)
{
    const std::string kind = event.kind.empty() ? "" : line('<', event.kind, '>');
    lines_.push_back(std::visit(job_line{line(event.queue, '#', event.id, kind)}, event.what));
}

void recording_observer::on_message(const message_event& event)
{
    lines_.push_back(std::visit(message_line{line(event.transport, '/', event.group)}, event.what));
}

void recording_observer::on_event(const topic_event& event)
{
    lines_.push_back(line("event ", event.topic, '@', event.offset));
}

void recording_observer::on_notification(const channel_event& event)
{
    lines_.push_back(line("notification ", event.channel, '@', event.id));
}

void recording_observer::on_storage(const storage_event& event)
{
    lines_.push_back(std::visit(storage_line(), event.what));
}

} // namespace skein::support
