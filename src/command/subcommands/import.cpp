// import: adds the JSON lines that export.cpp prints.

#include "command/failure.hpp"
#include "command/format/json.hpp"
#include "command/format/records.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"
#include "command/terminal/input.hpp"
#include "command/terminal/progress.hpp"
#include "text/format.hpp"

#include <skein/json.hpp>

#include <skein/postgres/execute.hpp>

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/VariadicBind.h>

#include <algorithm>
#include <exception>
#include <memory>
#include <span>
#include <utility>

namespace skein::command {

namespace {

/// A line to import, and what it is: a job of a queue, an event of a topic, a message of a group,
/// a schedule, the offset of a consumer, or the pause of a queue.
class record {
public:
    explicit record(const std::string& line) : members_(nlohmann::json::parse(line, nullptr, false))
    {
        if (!members_.is_object()) {
            throw failure(exit_code::misuse, "the next line is no JSON object");
        }
        const std::optional<std::string_view> payload = json_member(line, "payload");
        if (!payload && !members_.contains("consumer") && !members_.contains("is_paused")) {
            throw failure(exit_code::misuse, "the next line has no \"payload\"");
        }
        has_payload_ = payload.has_value();
        payload_ = member<std::string>("payload_text").value_or(std::string(payload.value_or("")));
        headers_ = member<skein::headers>("headers").value_or(skein::headers());
    }

    /// Returns the member that identifies the kind of record, and its value; for a message, its
    /// transport.
    [[nodiscard]] std::pair<std::string, std::string> target() const
    {
        if (!has_payload_) {
            return members_.contains("consumer")
                       ? std::pair("consumer", member<std::string>("topic").value_or(""))
                       : std::pair("is_paused", member<std::string>("queue").value_or(""));
        }
        for (const char* const kind : {"expression", "queue", "topic"}) {
            if (members_.contains(kind)) {
                return {kind, member<std::string>(kind).value_or("")};
            }
        }
        if (members_.contains("group")) {
            return {"group", member<std::string>("transport").value_or("harel")};
        }
        throw failure(exit_code::misuse, R"(the next line names no "queue", "topic" or "group")");
    }

    /// Returns whether it is a dead letter.
    [[nodiscard]] bool is_dead() const
    {
        const auto state = members_.find("state");
        return state != members_.end() && *state == "dead";
    }

    template <class Value>
    [[nodiscard]] std::optional<Value> member(const char* name) const
    {
        const auto entry = members_.find(name);
        if (entry == members_.end() || entry->is_null()) {
            return std::nullopt;
        }
        try {
            return entry->template get<Value>();
        } catch (const nlohmann::json::exception&) {
            throw failure(exit_code::misuse,
                          "the next line has a wrong value of \"" + std::string(name) + '"');
        }
    }

    [[nodiscard]] std::optional<clock::wall_time> time_member(const char* name) const
    {
        const std::optional<std::string> text = member<std::string>(name);
        return text ? std::optional(parse_time(*text)) : std::nullopt;
    }

    [[nodiscard]] const std::string& payload() const noexcept { return payload_; }
    [[nodiscard]] const skein::headers* headers() const noexcept
    {
        return headers_.empty() ? nullptr : &headers_;
    }

private:
    nlohmann::json members_;
    bool has_payload_ = false;
    std::string payload_;
    skein::headers headers_;
};

/// Overwrites `last_error`, `attempts` and `died_at` of stored dead letters, for which the library
/// has no function.
void restore_deaths(engine_kind engine, transaction& tx, const std::vector<job_info>& dead_jobs)
{
    for (const job_info& dead_job : dead_jobs) {
        const std::int64_t died_at =
            std::chrono::floor<std::chrono::seconds>(*dead_job.died_at).time_since_epoch().count();
        if (engine == engine_kind::sqlite) {
            SQLite::Statement update(tx.sqlite(), "UPDATE _honker_dead SET last_error = ?2,"
                                                  " attempts = ?3, died_at = ?4 WHERE id = ?1");
            SQLite::bind(update, dead_job.id, *dead_job.last_error, dead_job.attempts, died_at);
            update.exec();
        } else {
#ifdef SKEIN_WITH_POSTGRES
            postgres::execute(
                tx,
                "UPDATE skein_jobs SET last_error = $2, attempts = $3, ended_at = $4 WHERE id = $1",
                {dead_job.id, *dead_job.last_error, dead_job.attempts, died_at});
#endif
        }
    }
}

asio::awaitable<void> import_jobs(skein::database db, skein::queue queue,
                                  std::span<const record> records)
{
    std::vector<new_job> jobs;
    for (const record& record : records) {
        enqueue_options options;
        options.priority = record.member<std::int64_t>("priority").value_or(0);
        options.max_attempts = record.member<std::int64_t>("max_attempts");
        options.due = record.time_member("run_at");
        options.headers = record.headers();
        if (const auto expires_at = record.time_member("expires_at")) {
            // Compensate for `expires_in` being rounded up to a whole second.
            options.expires_in = text::from_now(*expires_at) - std::chrono::milliseconds{900};
        }
        if (record.is_dead()) {
            options.expires_in = duration::zero();
        }
        jobs.emplace_back(record.payload(), options);
    }
    const std::vector<enqueued_job> added = co_await queue.enqueue_many(jobs);
    std::vector<job_info> dead_jobs;
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (records[i].is_dead()) {
            job_info& dead_job = dead_jobs.emplace_back();
            dead_job.id = added[i].id;
            dead_job.attempts = records[i].member<std::int64_t>("attempts").value_or(0);
            dead_job.last_error = records[i].member<std::string>("last_error").value_or("");
            dead_job.died_at =
                records[i].time_member("died_at").value_or(std::chrono::system_clock::now());
        }
    }
    if (!dead_jobs.empty()) {
        co_await queue.sweep_expired(); // turns them into dead letters now
        const auto restore = [&](transaction& tx) { restore_deaths(db.engine(), tx, dead_jobs); };
        co_await db.transaction(restore);
    }
}

/// A new consumer goes on after the events that are there now; one that exists stays where it is.
asio::awaitable<void> import_consumers(skein::stream stream, std::span<const record> records)
{
    for (const record& line : records) {
        const std::string name = line.member<std::string>("consumer").value_or("");
        co_await stream.consumer(name, {.start = consumer_start::saved_or_end});
    }
}

asio::awaitable<void> import_events(skein::stream stream, std::span<const record> records)
{
    std::vector<new_event> events;
    events.reserve(records.size());
    for (const record& record : records) {
        const std::optional<std::string> key = record.member<std::string>("key");
        events.push_back({record.payload(), {.headers = record.headers(), .key = key}});
    }
    co_await stream.publish_many(events);
}

/// The payload of a message may be any text, so the export has it as a JSON string.
asio::awaitable<void> import_messages(skein::transport transport, std::span<const record> records)
{
    std::vector<publication> messages;
    for (const record& record : records) {
        const std::optional<std::string> routing_key = record.member<std::string>("routing_key");
        messages.push_back({record.member<std::string>("group").value_or(""),
                            record.member<std::string>("payload").value_or(""),
                            {.priority = record.member<int>("priority").value_or(0),
                             .routing_key = routing_key,
                             .headers = record.headers()}});
    }
    co_await transport.publish_many(messages);
}

std::optional<duration> seconds(const record& from, const char* name)
{
    const std::optional<std::int64_t> count = from.member<std::int64_t>(name);
    return count ? std::optional<duration>(std::chrono::seconds(*count)) : std::nullopt;
}

missed_moments missed_of(const record& schedule)
{
    const std::string name = schedule.member<std::string>("missed").value_or("all");
    const auto* const match = std::ranges::find(missed_names, name);
    if (match == missed_names.end()) {
        throw failure(exit_code::misuse, "the next line has a wrong value of \"missed\"");
    }
    return static_cast<missed_moments>(match - missed_names.begin());
}

asio::awaitable<void> import_schedules(skein::scheduler scheduler, std::span<const record> records)
{
    for (const record& record : records) {
        schedule_options options;
        options.missed = missed_of(record);
        if (const std::optional<duration> grace = seconds(record, "grace_seconds");
            grace && missed_of(record) == missed_moments::skip) {
            options.missed = skip_after{*grace};
        }
        options.expires_in = seconds(record, "expires_in_seconds");
        if (record.member<bool>("skips_overlap").value_or(false)) {
            options.overlap = overlap_policy::skip;
        }
        options.priority = record.member<std::int64_t>("priority").value_or(0);
        options.max_attempts = record.member<std::int64_t>("max_attempts").value_or(3);
        options.ends_at = record.time_member("ends_at");
        options.runs = record.member<std::int64_t>("runs_left");
        options.match_both_days = true; // confirmed when it was first added
        options.headers = record.headers();
        const std::string name = record.member<std::string>("name").value_or("");
        const std::string queue = record.member<std::string>("queue").value_or("");
        const std::string expression = record.member<std::string>("expression").value_or("");
        co_await scheduler.add(name, queue, expression, record.payload(), options);
        if (record.member<bool>("is_paused").value_or(false)) {
            co_await scheduler.pause(name);
        }
    }
}

/// Imports records of one target in one commit, except schedules.
asio::awaitable<void> import_batch(skein::database db, std::span<const record> records)
{
    const auto [kind, name] = records.front().target();
    if (kind == "queue") {
        co_await import_jobs(db, db.queue(name), records);
    } else if (kind == "consumer") {
        co_await import_consumers(db.stream(name), records);
    } else if (kind == "is_paused") {
        if (records.back().member<bool>("is_paused").value_or(false)) {
            co_await db.queue(name).pause();
        }
    } else if (kind == "topic") {
        co_await import_events(db.stream(name), records);
    } else if (kind == "group") {
        co_await import_messages(db.transport({.prefix = name}), records);
    } else {
        co_await import_schedules(db.scheduler(), records);
    }
}

/// Imports lines. If one is refused, those before it are imported.
asio::awaitable<void> import_lines(skein::database db, std::vector<std::string> lines,
                                   std::shared_ptr<progress> done)
{
    constexpr std::size_t lines_at_once = 1000;
    std::vector<record> set;
    std::exception_ptr rejection;
    for (std::size_t i = 0; i <= lines.size() && !rejection; ++i) {
        std::optional<record> next;
        try {
            if (i < lines.size()) {
                next.emplace(lines[i]);
            }
        } catch (...) {
            rejection = std::current_exception();
        }
        const bool is_complete = !next || set.size() == lines_at_once ||
                                 (!set.empty() && set.front().target() != next->target());
        if (!set.empty() && is_complete) {
            co_await import_batch(db, set);
            done->advance(set.size());
            set.clear();
        }
        if (next) {
            set.push_back(std::move(*next));
        }
    }
    if (rejection) {
        std::rethrow_exception(rejection);
    }
}

asio::awaitable<exit_code> import(session ctx)
{
    const skein::database db = ctx.open(intent::add);
    const auto done = std::make_shared<progress>("lines");
    input source;
    while (true) {
        const std::vector<std::string> lines = co_await source.next_lines();
        if (lines.empty()) {
            break;
        }
        co_await import_lines(db, lines, done);
    }
    co_return exit_code::done;
}

} // namespace

void add_import(const command_group& program)
{
    CLI::App& command = program.add(
        "import", "Add what `export`, or another command with --json, has printed", import);
    command.group("Database");
    command.footer(
        R"text(Each line of the input is a JSON object with a "payload". It becomes a job if it has a
"queue", or a dead letter if its "state" is "dead"; an event if it has a "topic"; a message
if it has a "group"; and a schedule if it has a "name", a "queue" and an "expression".
A line with a "topic" and a "consumer" starts that consumer after the events before it.
One with a "queue" and "is_paused" pauses it.
`skein export --help` says what is not as it was.)text");
}

} // namespace skein::command
