// What a producer does: it enqueues, cancels and signals jobs, and asks what has become of them.

#include "extension/interface/interface.hpp"

#include "core/error.hpp"
#include "core/json_parts.hpp"
#include "extension/host.hpp"
#include "extension/interface/arguments.hpp"
#include "extension/job_keys.hpp"
#include "sqlite/sql/schedule/jobs.hpp"
#include "sqlite/store/queue/capacity.hpp"
#include "sqlite/store/queue/control.hpp"
#include "sqlite/store/queue/enqueue.hpp"
#include "sqlite/store/queue/inspect.hpp"
#include "sqlite/store/queue/results.hpp"
#include "sqlite/store/workflow/signals.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <string>

namespace skein::extension {

namespace {

constexpr std::array enqueue_options{"run_at",
                                     "delay_s",
                                     "priority",
                                     "max_attempts",
                                     "expires_s",
                                     "unique_key",
                                     "unique_holds_while_running",
                                     "unique_period_s",
                                     "unique_max_wait_s",
                                     "unique_replaces_payload",
                                     "unique_moves_due_time",
                                     "concurrency_key",
                                     "concurrency_limit",
                                     "headers",
                                     "after",
                                     "even_if_failed"};

std::string_view options_of(const function_call& call)
{
    return call.count() > 2 ? call.text(2) : "{}";
}

/// The checked queue and options of an enqueue. The queue is its first argument.
class enqueue_request {
public:
    enqueue_request(function_call& call, std::string_view options)
        : call_(call), options_(call, options, enqueue_options), keys_(read_keys(options_)),
          headers_(stored_headers(options_.value("headers"))), after_(options_.numbers("after")),
          lifetime_(options_.seconds("expires_s"))
    {
        options_.refuse_together("run_at", "delay_s");
        job_.queue = checked_name("queue", call.text(0));
        job_.run_at = options_.seconds("run_at");
        job_.delay = options_.seconds("delay_s");
        options_.read_number("priority", job_.priority);
        job_.max_attempts = core::default_max_attempts;
        options_.read_number("max_attempts", job_.max_attempts);
        core::require_max_attempts(job_.max_attempts);

        std::ranges::sort(after_);
        after_.erase(std::ranges::unique(after_).begin(), after_.end());
        keys_.after = after_;
        keys_.even_if_failed = options_.flag("even_if_failed");
        keys_.headers = headers_;
        core::require_keys(keys_);
    }
    enqueue_request(const enqueue_request&) = delete;
    enqueue_request& operator=(const enqueue_request&) = delete;

    /// Call it under the write lock.
    enqueued_job add(std::string_view payload)
    {
        const core::exact_time now = call_.exact_now();
        job_.payload = payload;
        if (lifetime_) {
            job_.expires_in = whole_seconds_from(now, *lifetime_);
        }
        if (const auto period = options_.seconds("unique_period_s"); period && keys_.unique) {
            keys_.unique->period = whole_seconds_from(now, *period);
        }
        call_.host().require_room_for_job(job_.queue, payload.size());
        sqlite::session& db = call_.host().tables();
        return keys_.any() ? store::enqueue_job(db, job_, keys_, now)
                           : enqueued_job{store::enqueue_job(db, job_, now)};
    }

private:
    function_call& call_;
    json_options options_;
    core::new_job job_;
    core::job_keys keys_;
    std::optional<std::string> headers_;
    std::vector<std::int64_t> after_;
    std::optional<core::exact_length> lifetime_;
};

void enqueue_one(function_call& call)
{
    const std::string_view payload = checked_json("payload", call.text(1));
    enqueue_request request(call, options_of(call));
    call.result(call.host().atomically_anywhere([&] { return request.add(payload).id; }));
}

std::string_view without_blanks(std::string_view text)
{
    constexpr std::string_view blanks = " \t\n\r";
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    return text.substr(0, text.find_last_not_of(blanks) + 1);
}

std::string outcome_name(enqueue_outcome outcome)
{
    switch (outcome) {
    case enqueue_outcome::created:
        break;
    case enqueue_outcome::skipped:
        return "skipped";
    case enqueue_outcome::changed:
        return "changed";
    case enqueue_outcome::dropped:
        return "dropped";
    }
    return "created";
}

/// Returns one request for each job if the options are an array, and otherwise one for all.
std::deque<enqueue_request> read_requests(function_call& call, std::size_t job_count)
{
    std::deque<enqueue_request> requests;
    const std::string_view options = without_blanks(options_of(call));
    if (!options.starts_with('[')) {
        requests.emplace_back(call, options);
        return requests;
    }
    for (const std::string_view element : core::split_json(checked_json("options", options))) {
        requests.emplace_back(call, element);
    }
    if (requests.size() != job_count) {
        throw core::invalid_argument("an array of options must have one object for each payload");
    }
    return requests;
}

result_rows enqueue_many(function_call& call)
{
    const std::string_view array = without_blanks(checked_json("payloads", call.text(1)));
    if (!array.starts_with('[')) {
        throw core::invalid_argument("payloads must be a JSON array");
    }
    const std::vector<std::string_view> payloads = core::split_json(array);
    const std::string_view queue = checked_name("queue", call.text(0));
    std::deque<enqueue_request> requests = read_requests(call, payloads.size());
    return call.host().atomically(call, [&] {
        std::vector<enqueued_job> jobs;
        jobs.reserve(payloads.size());
        for (const std::string_view payload : payloads) {
            jobs.push_back(requests[requests.size() == 1 ? 0 : jobs.size()].add(payload));
        }
        store::mark_dropped_jobs(call.host().tables(), queue, jobs);
        result_rows rows;
        for (const enqueued_job& job : jobs) {
            rows.push_back({job.id, outcome_name(job.outcome)});
        }
        return rows;
    });
}

void cancel(function_call& call)
{
    const std::int64_t id = call.integer(0);
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] { return store::cancel_job(host.tables(), id); }));
}

void send_signal(function_call& call)
{
    const json_options options(call, 2, std::array{"ttl_s"});
    const core::new_signal signal{
        .name = std::string(checked_name("name", call.text(0))),
        .value = std::string(call.count() > 1 ? checked_json("value", call.text(1)) : "null"),
        .ttl = time_to_live_of(options, "ttl_s", std::chrono::seconds{core::default_signal_ttl})};
    if (signal.name.empty()) {
        throw core::invalid_argument("name: empty; 1 to 1000 bytes are accepted");
    }
    host_connection& host = call.host();
    call.result(host.atomically_anywhere([&] {
        const store::signal_outcome outcome =
            store::send_signal(host.tables(), signal, call.exact_now());
        if (outcome.is_stored && !outcome.has_woken_jobs) {
            host.require_room(0);
        }
        return outcome.is_stored;
    }));
}

std::string outcome_name(job_outcome outcome)
{
    switch (outcome) {
    case job_outcome::finished:
        return "finished";
    case job_outcome::dead:
        return "dead";
    case job_outcome::cancelled:
        return "cancelled";
    case job_outcome::dropped:
        return "dropped";
    case job_outcome::gone:
        return "gone";
    case job_outcome::unknown:
        break;
    }
    return "unknown";
}

result_rows find_result(function_call& call)
{
    const std::int64_t id = call.integer(0);
    sqlite::session& db = call.host().tables_to_read();
    std::optional<store::stored_job_end> end = store::find_job_end(db, id, call.now());
    if (!end) {
        const auto live =
            sqlite::sql::schedule::jobs::find_live_job(db, {.job = id, .now = call.now()});
        if (!live || live->is_alive) {
            return {{column_value(), column_value(), column_value()}};
        }
        end = store::predict_dead_letter(db, id, live->is_exhausted, call.now());
    }
    return {{outcome_name(end->outcome), nullable(end->result),
             end->death ? nullable(end->death->last_error) : column_value()}};
}

void find_state(function_call& call)
{
    const std::int64_t id = call.integer(0);
    sqlite::session& db = call.host().tables_to_read();
    if (const std::optional<live_state> live = store::find_live_state(db, id, call.exact_now())) {
        call.result(core::text_of(core::to_job_state(*live)));
        return;
    }
    const store::found_job job = store::find_job(db, id);
    if (std::holds_alternative<std::monostate>(job)) {
        call.result_null();
    } else if (std::holds_alternative<store::live_job>(job)) {
        call.result(core::text_of(job_state::other));
    } else {
        const bool is_dead = std::holds_alternative<store::dead_job>(job);
        call.result(core::text_of(is_dead ? job_state::dead : job_state::finished));
    }
}

result_rows count_by_state(function_call& call)
{
    const std::string_view queue = checked_name("queue", call.text(0));
    sqlite::session& db = call.host().tables_to_read();
    const store::stored_counts jobs = store::count_jobs(db, queue, call.exact_now());
    return {{jobs.pending, jobs.scheduled, jobs.held, jobs.suspended, jobs.processing,
             jobs.finished, jobs.dead}};
}

} // namespace

interface_functions enqueue_interface()
{
    return {.values = {{"skein_enqueue", {"queue", "payload"}, {"options"}, enqueue_one},
                       {"skein_cancel_job", {"id"}, cancel},
                       {"skein_job_state", {"id"}, find_state},
                       {"skein_signal", {"name"}, {"value", "options"}, send_signal}},
            .tables = {{.name = "skein_enqueue_many",
                        .parameters = {"queue", "payloads", "options"},
                        .optional_count = 1,
                        .columns = {"id", "outcome"},
                        .writes = true,
                        .run = enqueue_many},
                       {.name = "skein_result",
                        .parameters = {"id"},
                        .columns = {"outcome", "result", "error"},
                        .run = find_result},
                       {.name = "skein_counts",
                        .parameters = {"queue"},
                        .columns = {"pending", "scheduled", "held", "suspended", "processing",
                                    "finished", "dead"},
                        .run = count_by_state}}};
}

} // namespace skein::extension
