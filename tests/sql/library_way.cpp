// Answers the calls of scenarios.txt with the C++ interface: library_way <database>
//
// Each line of the input is `[function, arguments]`. The answer is a line with the rows that the
// SQL function would return, or with the message of an error.

#include <skein/skein.hpp>

#include <nlohmann/json.hpp>

#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace {

using nlohmann::json;
using skein::duration;
using skein::sync_wait;

/// Missing arguments and options are null. The result is an array of rows.
using function_table = std::map<std::string, std::function<json(json&)>>;

const std::string& text(const json& value)
{
    return value.get_ref<const std::string&>();
}

std::optional<std::string> optional_text(const json& value)
{
    return value.is_null() ? std::nullopt : std::optional<std::string>(text(value));
}

std::optional<std::int64_t> number(const json& value)
{
    return value.is_null() ? std::nullopt : std::optional(value.get<std::int64_t>());
}

std::optional<duration> length(const json& value)
{
    return value.is_null() ? std::nullopt : std::optional(duration(value.get<double>()));
}

skein::clock::wall_time moment(const json& value)
{
    return skein::clock::wall_time(
        std::chrono::milliseconds(std::llround(value.get<double>() * 1000)));
}

skein::time_to_live time_to_live(const json& value)
{
    if (value == "forever") {
        return skein::forever;
    }
    return value.is_null() ? skein::time_to_live() : *length(value);
}

template <class Value>
Value value_or(const json& value, const Value& fallback = {})
{
    return value.is_null() ? fallback : value.get<Value>();
}

template <class Value>
json cell(const std::optional<Value>& value)
{
    return value ? json(*value) : json();
}

json cell(const skein::headers& headers)
{
    return headers.empty() ? json() : json(json(headers).dump());
}

json cell(skein::clock::wall_time time)
{
    return duration(time.time_since_epoch()).count();
}

/// The result of a function that returns one value.
json single(const json& value)
{
    return json::array({json::array({value})});
}

skein::new_job job_of(const std::string& payload, json& given)
{
    const auto headers = value_or<skein::headers>(given["headers"]);
    const auto after = value_or<std::vector<std::int64_t>>(given["after"]);
    skein::enqueue_options options{
        .due = length(given["delay_s"]),
        .priority = number(given["priority"]),
        .expires_in = length(given["expires_s"]),
        .max_attempts = number(given["max_attempts"]),
        .unique = {.key = optional_text(given["unique_key"]),
                   .holds_while_running = given["unique_holds_while_running"] == true,
                   .period = length(given["unique_period_s"]),
                   .replaces_payload = given["unique_replaces_payload"] == true,
                   .moves_due_time = given["unique_moves_due_time"] == true,
                   .max_wait = length(given["unique_max_wait_s"])},
        .concurrency = {.key = optional_text(given["concurrency_key"]),
                        .limit = value_or(given["concurrency_limit"], 1)},
        .headers = headers,
        .after = after,
        .even_if_failed = given["even_if_failed"] == true};
    if (given.contains("run_at")) {
        options.due = moment(given["run_at"]);
    }
    return {payload, options};
}

void add_producers(function_table& table, const skein::database& db)
{
    table["enqueue"] = [&](json& call) {
        const skein::new_job job = job_of(text(call[1]), call[2]);
        const auto added = sync_wait(db.queue(text(call[0])).enqueue(job.payload(), job.options()));
        return single(added.id);
    };
    table["enqueue_many"] = [&](json& call) {
        std::vector<skein::new_job> jobs;
        for (const json& payload : json::parse(text(call[1]))) {
            jobs.push_back(job_of(payload.dump(), call[2]));
        }
        json rows = json::array();
        for (const auto& added : sync_wait(db.queue(text(call[0])).enqueue_many(jobs))) {
            rows.push_back({added.id, to_string(added.outcome)});
        }
        return rows;
    };
    table["cancel_job"] = [&](json& call) {
        const auto job = sync_wait(db.find_job(call[0]));
        return single(job && sync_wait(db.queue(job->queue).cancel(job->id)));
    };
    table["job_state"] = [&](json& call) {
        const auto job = sync_wait(db.find_job(call[0]));
        return single(job ? json(to_string(job->state)) : json());
    };
    table["counts"] = [&](json& call) {
        const skein::queue_counts jobs = sync_wait(db.queue(text(call[0])).counts());
        return json::array({json{jobs.pending, jobs.scheduled, jobs.held, jobs.suspended,
                                 jobs.processing, jobs.finished, jobs.dead}});
    };
    table["signal"] = [&](json& call) {
        const auto value = value_or<std::string>(call[1], "null");
        return single(sync_wait(db.signal(text(call[0]), value, time_to_live(call[2]["ttl_s"]))));
    };
    table["result"] = [&](json& call) {
        const auto end = sync_wait(db.results().wait_within(duration(0), call[0]));
        return json::array(
            {end ? json{to_string(end->outcome), cell(end->result), cell(end->last_error)}
                 : json{nullptr, nullptr, nullptr}});
    };
}

/// The job of the fence in the first three arguments, unless that is stale.
std::optional<skein::job> attach_job(const skein::database& db, json& call)
{
    const auto found = sync_wait(db.find_job(call[0]));
    const auto queue = db.queue(found ? found->queue : "");
    return sync_wait(queue.attach({call[0], call[1], call[2]}));
}

/// Adds a function that acts on a claimed job, and returns `if_stale` without one.
void add_verb(function_table& table, const skein::database& db, const std::string& name,
              const json& if_stale, const std::function<json(skein::job&, json&)>& act)
{
    table[name] = [&db, if_stale, act](json& call) {
        std::optional<skein::job> job = attach_job(db, call);
        try {
            return single(job ? act(*job, call) : if_stale);
        } catch (const skein::error&) {
            static_cast<void>(job->detach()); // its destructor would give it back
            throw;
        }
    };
}

void add_leases(function_table& table, const skein::database& db)
{
    table["claim"] = [&](json& call) {
        json rows = json::array();
        for (skein::job& job :
             sync_wait(db.queue(text(call[0]))
                           .claim_many_within(duration(0), value_or(call[2], 1U),
                                              {text(call[1]), length(call[3]["visibility_s"])}))) {
            const std::int64_t claims = job.fence().claim_number();
            rows.push_back({job.id(), job.payload(), claims,
                            claims + job.max_attempts() - job.attempt(), cell(job.headers())});
            static_cast<void>(job.detach());
        }
        return rows;
    };
    add_verb(table, db, "extend", "stale", [](skein::job& job, json& call) {
        const bool is_held =
            sync_wait(job.extend(duration(value_or(call[3]["visibility_s"], 300))));
        const char* const state = job.stop_requested() ? "stop_requested" : "extended";
        static_cast<void>(job.detach());
        return is_held ? state : "stale";
    });
    add_verb(table, db, "ack", false, [&](skein::job& job, json& call) {
        if (!call[3].is_null()) {
            sync_wait(
                db.results().save(job.id(), text(call[3]), time_to_live(call[4]["result_ttl_s"])));
        }
        return sync_wait(job.ack());
    });
    add_verb(table, db, "retry", "stale", [](skein::job& job, json& call) {
        const auto outcome =
            sync_wait(job.retry(duration(value_or(call[4]["delay_s"], 5)), text(call[3])));
        return outcome == skein::retry_outcome::dead ? "dead" : "waiting";
    });
    add_verb(table, db, "fail", false,
             [](skein::job& job, json& call) { return sync_wait(job.fail(text(call[3]))); });
    add_verb(table, db, "release", false,
             [](skein::job& job, json&) { return sync_wait(job.release()); });
    add_verb(table, db, "snooze", false, [](skein::job& job, json& call) {
        return sync_wait(job.snooze(*length(call[3]["delay_s"])));
    });
}

std::optional<skein::paced> rate_of(json& given)
{
    if (!given.contains("permits")) {
        return std::nullopt;
    }
    return skein::paced(*number(given["permits"]), *length(given["per_s"]),
                        value_or(given["burst"], 1));
}

json limit_and_rate(std::optional<std::int64_t> limit, const std::optional<skein::paced>& rate)
{
    return rate ? json{cell(limit), rate->permits, rate->per.count(), rate->burst}
                : json{cell(limit), nullptr, nullptr, nullptr};
}

void add_settings(function_table& table, const skein::database& db)
{
    table["replace_settings"] = [&](json& call) {
        json& given = call[1];
        skein::queue_settings settings{.concurrency = number(given["concurrency"]),
                                       .key_concurrency = number(given["key_concurrency"]),
                                       .rate = rate_of(given),
                                       .max_jobs = number(given["max_jobs"]),
                                       .max_bytes = number(given["max_bytes"]),
                                       .max_dead_letters = number(given["max_dead_letters"]),
                                       .keep_finished = length(given["keep_finished_s"])};
        if (given["on_death"].is_string()) {
            settings.on_death = text(given["on_death"]);
        }
        for (const auto policy :
             {skein::overflow_policy::refuse, skein::overflow_policy::drop_oldest}) {
            settings.when_full =
                given["when_full"] == to_string(policy) ? policy : settings.when_full;
        }
        return single(sync_wait(db.queue(text(call[0])).replace_settings(settings)));
    };
    table["replace_key_settings"] = [&](json& call) {
        const skein::key_settings settings{number(call[2]["concurrency"])};
        return single(sync_wait(db.queue(text(call[0])).replace_settings(text(call[1]), settings)));
    };
    table["settings"] = [&](json& call) {
        const auto stored = sync_wait(db.queue(text(call[0])).settings());
        json row = limit_and_rate(stored.concurrency, stored.rate);
        row.insert(row.end(),
                   {cell(stored.key_concurrency), cell(stored.max_jobs), cell(stored.max_bytes),
                    to_string(stored.when_full), cell(stored.max_dead_letters),
                    stored.keep_finished ? json(stored.keep_finished->count()) : json(),
                    stored.on_death ? json(*stored.on_death) : json()});
        return json::array({row});
    };
    table["settings_of_key"] = [&](json& call) {
        const auto stored = sync_wait(db.queue(text(call[0])).settings(text(call[1])));
        return json::array({json::array({cell(stored.concurrency)})});
    };
}

/// A token does not name its group, so this tries each one.
std::optional<skein::message> attach_message(const skein::database& db, const std::string& token)
{
    const std::string prefix = token.substr(0, token.find('/'));
    const std::string rest = token.substr(prefix.size() + 1);
    const skein::transport transport = db.transport({.prefix = prefix});
    for (const skein::transport_group& group : sync_wait(transport.groups())) {
        const skein::message_fence fence(std::stoll(rest), group.name,
                                         rest.substr(rest.find('/') + 1));
        if (auto message = sync_wait(transport.attach(fence))) {
            return message;
        }
    }
    return std::nullopt;
}

json claim_messages(const skein::database& db, json& call)
{
    json& given = call[2];
    const auto prefix = value_or<std::string>(given["prefix"], "harel");
    const auto names = value_or<std::vector<std::string>>(given["routing_keys"]);
    skein::message_claim_options options{.worker = text(call[0]),
                                         .min_priority = value_or(given["min_priority"], 0)};
    if (!given["routing_keys"].is_null()) {
        options.routing = {.keys = names, .or_without_key = given["or_without_key"] == true};
    }
    json rows = json::array();
    for (skein::message& message :
         sync_wait(db.transport({.prefix = prefix})
                       .claim_many_within(duration(0), value_or(call[1], 1U), options))) {
        rows.push_back(
            {nullptr, message.group(), message.seq(), message.payload(), cell(message.headers())});
        const skein::message_fence fence = message.detach();
        rows.back()[0] = prefix + '/' + std::to_string(fence.seq()) + '/' + fence.token();
    }
    return rows;
}

void add_messages(function_table& table, const skein::database& db)
{
    table["publish_message"] = [&](json& call) {
        json& given = call[2];
        const auto prefix = value_or<std::string>(given["prefix"], "harel");
        const auto headers = value_or<skein::headers>(given["headers"]);
        const skein::publish_options options{
            value_or(given["priority"], 0),
            optional_text(given["routing_key"]),
            headers,
            {optional_text(given["unique_key"]),
             duration(value_or(given["unique_period_s"], 86400.0))}};
        const skein::transport groups = db.transport({.prefix = prefix});
        return single(sync_wait(groups.publish(text(call[0]), text(call[1]), options)).is_new);
    };
    table["claim_messages"] = [&](json& call) { return claim_messages(db, call); };
    table["ack_message"] = [&](json& call) {
        auto message = attach_message(db, call[0]);
        return single(message && sync_wait(message->ack()));
    };
    table["nack_message"] = [&](json& call) {
        auto message = attach_message(db, call[0]);
        return single(message &&
                      sync_wait(message->nack(duration(value_or(call[1]["delay_s"], 0)))));
    };
    table["extend_message"] = [&](json& call) {
        auto message = attach_message(db, call[0]);
        const bool is_held =
            message && sync_wait(message->extend(duration(value_or(call[1]["visibility_s"], 30))));
        if (is_held) {
            static_cast<void>(message->detach());
        }
        return single(is_held);
    };
}

void add_logs(function_table& table, const skein::database& db, skein::listener& listener)
{
    table["publish_event"] = [&](json& call) {
        const auto headers = value_or<skein::headers>(call[3]);
        return single(sync_wait(
            db.stream(text(call[0])).publish(text(call[1]), {headers, optional_text(call[2])})));
    };
    table["read_events"] = [&](json& call) {
        json rows = json::array();
        for (const auto& event : sync_wait(
                 db.stream(text(call[0])).read_since(*number(call[1]), value_or(call[2], 100U)))) {
            rows.push_back({event.offset, cell(event.key), event.payload, cell(event.headers),
                            cell(event.created_at)});
        }
        return rows;
    };
    table["open_consumer"] = [&](json& call) {
        return single(sync_wait(db.stream(text(call[0])).consumer(text(call[1]))).offset());
    };
    table["save_offset"] = [&](json& call) {
        skein::consumer consumer = sync_wait(db.stream(text(call[0])).consumer(text(call[1])));
        sync_wait(consumer.try_next());
        return single(sync_wait(consumer.save(number(call[2]))));
    };
    table["notify"] = [&](json& call) {
        const auto headers = value_or<skein::headers>(call[2]);
        return single(sync_wait(db.channel(text(call[0])).notify(text(call[1]), {headers})));
    };
    table["listen"] = [&](json& call) {
        listener = sync_wait(db.channel(text(call[0])).listen());
        return single(true);
    };
    table["read_notifications"] = [&](json&) {
        json rows = json::array();
        while (const auto next = sync_wait(listener.try_next())) {
            rows.push_back({next->id, next->payload, cell(next->headers), cell(next->created_at)});
        }
        return rows;
    };
}

using guards_by_owner = std::map<std::string, std::optional<skein::lock_guard>>;

void add_limits(function_table& table, const skein::database& db, guards_by_owner& guards)
{
    table["lock_acquire"] = [&](json& call) {
        auto& guard = guards[text(call[1])];
        guard = sync_wait(db.lock(text(call[0]), *length(call[2]), text(call[1])).try_acquire());
        return single(guard ? json(guard->fence()->number()) : json());
    };
    table["lock_renew"] = [&](json& call) {
        return single(sync_wait(guards[text(call[1])]->renew()));
    };
    table["lock_release"] = [&](json& call) {
        return single(sync_wait(guards[text(call[1])]->release()));
    };
    table["rate_limit_try"] = [&](json& call) {
        skein::rate_limit_options options = skein::fixed_window(*number(call[1]), *length(call[2]));
        if (const auto burst = number(call[3]["burst"])) {
            options = skein::paced(*number(call[1]), *length(call[2]), *burst);
        }
        const auto permit = sync_wait(db.rate_limit(text(call[0]), options).try_take());
        return json::array({{permit.is_taken, permit.retry_after.count()}});
    };
}

void add_schedules(function_table& table, const skein::scheduler& scheduler)
{
    table["scheduler_add"] = [=](json& call) {
        json& given = call[4];
        const auto headers = value_or<skein::headers>(given["headers"]);
        skein::schedule_options options{.max_attempts = number(given["max_attempts"]),
                                        .match_both_days = given["match_both_days"] == true,
                                        .runs = number(given["runs"]),
                                        .headers = headers};
        if (given.contains("ends_at")) {
            options.ends_at = moment(given["ends_at"]);
        }
        sync_wait(
            scheduler.add(text(call[0]), text(call[1]), text(call[2]), text(call[3]), options));
        return single(true);
    };
    table["scheduler_remove"] = [=](json& call) {
        return single(sync_wait(scheduler.remove(text(call[0]))));
    };
    table["scheduler_pause"] = [=](json& call) {
        return single(sync_wait(scheduler.pause(text(call[0]))));
    };
    table["scheduler_resume"] = [=](json& call) {
        return single(sync_wait(scheduler.resume(text(call[0]))));
    };
    table["scheduler_next_due"] = [=](json& call) {
        const auto found = sync_wait(scheduler.find(text(call[0])));
        return single(found && found->next_at ? cell(*found->next_at) : json());
    };
    table["run_now"] = [=](json& call) {
        return single(sync_wait(scheduler.run_now(text(call[0])))->id);
    };
    table["expression"] = [=](json& call) {
        return single(sync_wait(scheduler.find(text(call[0])))->expression);
    };
}

/// These have no SQL function. They show what a call in SQL has stored.
void add_observations(function_table& table, const skein::database& db)
{
    table["request_stop"] = [&](json& call) {
        return single(sync_wait(db.queue(text(call[0])).request_stop(call[1])));
    };
    table["errors"] = [&](json& call) {
        const auto job = sync_wait(db.find_job(call[0]));
        json errors;
        for (const skein::attempt_error& error : job->errors) {
            errors.push_back(error.text);
        }
        return single(errors);
    };
    table["finished"] = [&](json& call) {
        json ids;
        for (const skein::job_info& job : sync_wait(db.queue(text(call[0])).list_finished())) {
            ids.push_back(job.id);
        }
        return single(ids);
    };
    table["await_signal"] = [&](json& call) {
        const skein::queue queue = db.queue(text(call[0]));
        sync_wait(queue.enqueue("null"));
        skein::job job = sync_wait(queue.claim());
        return single(cell(sync_wait(job.wait_for(text(call[1]), std::chrono::hours(1)))));
    };
}

} // namespace

int main(int /*count*/, char** arguments)
{
    const skein::database db = skein::open(arguments[1]);
    skein::listener listener;
    guards_by_owner guards;
    function_table table;
    add_producers(table, db);
    add_leases(table, db);
    add_settings(table, db);
    add_messages(table, db);
    add_logs(table, db, listener);
    add_limits(table, db, guards);
    add_schedules(table, db.scheduler());
    add_observations(table, db);
    for (std::string line; std::getline(std::cin, line);) {
        constexpr std::size_t max_arguments = 5;
        json request = json::parse(line);
        request[1].get_ref<json::array_t&>().resize(max_arguments);
        try {
            std::cout << table.at(request[0])(request[1]) << '\n' << std::flush;
        } catch (const skein::error& refusal) {
            std::cout << json(refusal.what()) << '\n' << std::flush;
        }
    }
}
