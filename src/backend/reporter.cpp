#include "backend/reporter.hpp"

#include "core/envelope.hpp"
#include "core/error.hpp"
#include "runtime/errors.hpp"
#include "runtime/time.hpp"
#include "text/percent_codes.hpp"

#include <skein/error.hpp>
#include <skein/version.hpp>

#include <algorithm>
#include <atomic>
#include <functional>
#include <new>
#include <utility>

namespace skein::backend {

namespace {

constexpr std::chrono::seconds report_delay{2}; ///< after a change
constexpr std::size_t max_reported_hung_handlers = 10;
constexpr std::size_t max_reported_unknown_kinds = 20;
constexpr std::size_t max_reported_kind_bytes = 1000;
/// How long an unknown kind stays in the reports. This is much longer than the pause of a refused
/// task, because other workers may claim the task in between.
constexpr std::chrono::minutes unknown_kind_lifetime{5};
/// How often a report covers all queues: twice in the history's shortest interval, so that no
/// interval is missed.
constexpr std::chrono::seconds all_queues_interval{30};
/// The most pending jobs that one report counts in all its queues together.
constexpr std::int64_t backlog_budget = 10 * core::max_counted_backlog;

std::string make_run_id(const runtime::engine& database)
{
    static std::atomic<std::uint64_t> last = 0;
    return database.instance_id() + '-' + std::to_string(++last);
}

void observe(duration_histogram& histogram, duration length)
{
    const auto& bounds = duration_histogram::bounds;
    std::size_t bucket = 0;
    while (bucket != bounds.size() && length.count() > bounds[bucket]) {
        ++bucket;
    }
    ++histogram.counts[bucket];
    histogram.sum += length;
}

void add_attempt(work_totals& work, const ended_attempt& attempt)
{
    ++(attempt.end == attempt_end::finished ? work.finished
       : attempt.end == attempt_end::dead   ? work.dead
                                            : work.retried);
    if (attempt.waiting) {
        observe(work.waiting, *attempt.waiting);
    }
    if (attempt.running) {
        observe(work.running, *attempt.running);
    }
}

/// This runs for every attempt, so it does not parse an envelope that skein itself has written.
std::string reported_kind_of(std::string_view payload)
{
    constexpr std::string_view opening = R"({"kind":")";
    if (payload.starts_with(opening)) {
        const std::string_view rest = payload.substr(opening.size());
        const std::string_view kind = rest.substr(0, rest.find_first_of("\"\\"));
        if (rest.substr(kind.size()).starts_with(R"(","payload":)")) {
            return std::string(kind);
        }
    }
    return core::kind_of(payload);
}

void add_to_kind(std::map<std::string, work_totals>& kinds, const std::string& kind,
                 const work_totals& work)
{
    if (kinds.size() < core::max_history_kinds || kinds.contains(kind)) {
        kinds[kind] += work;
    }
}

bool has_code(const std::exception_ptr& failure, errc code)
{
    try {
        std::rethrow_exception(failure);
    } catch (const error& thrown) {
        return thrown.code() == code;
    } catch (...) {
        return false;
    }
}

} // namespace

reporter::reporter(std::shared_ptr<runtime::engine> engine,
                   std::shared_ptr<const worker_registry> registry, worker_info worker, role served)
    : engine_(std::move(engine)), registry_(std::move(registry)), role_(served),
      id_(make_run_id(*engine_)), started_at_(engine_->steady_now()), worker_(std::move(worker))
{
    worker_.host = engine_->host_name();
    worker_.pid = engine_->process_id();
    worker_.version = SKEIN_VERSION_STRING;
}

void reporter::start()
{
    engine_->post([self = shared_from_this()] { self->enter(); });
}

void reporter::set_slots(std::size_t count, std::size_t busy)
{
    const std::lock_guard lock(mutex_);
    if (worker_.slots != count || worker_.busy_slots != busy) {
        worker_.slots = count;
        worker_.busy_slots = busy;
        mark_changed();
    }
}

void reporter::add_queue(const std::string& name)
{
    const std::lock_guard lock(mutex_);
    worker_.queues.insert(std::ranges::lower_bound(worker_.queues, name), name);
    mark_changed();
}

void reporter::remove_queue(const std::string& name)
{
    const std::lock_guard lock(mutex_);
    std::erase(worker_.queues, name);
    mark_changed();
}

void reporter::set_hung_handlers(std::vector<std::string> names)
{
    names.resize(std::min(names.size(), max_reported_hung_handlers));
    const std::lock_guard lock(mutex_);
    if (worker_.hung_handlers != names) {
        worker_.hung_handlers = std::move(names);
        mark_changed();
    }
}

void reporter::set_outage(const std::optional<std::string>& reason)
{
    const std::lock_guard lock(mutex_);
    if (std::exchange(worker_.outage, reason) != reason) {
        mark_changed();
    }
}

bool reporter::record(const ended_attempt& attempt)
{
    const bool has_failed = attempt.end != attempt_end::finished;
    const std::string kind = reported_kind_of(attempt.payload);
    const std::lock_guard lock(mutex_);
    ++(has_failed ? worker_.failed : worker_.finished);
    const bool is_first = recent_.totals.empty();
    auto totals = recent_.totals.find(attempt.source);
    if (totals == recent_.totals.end()) {
        totals = recent_.totals.emplace(attempt.source, work_totals()).first;
    }
    add_attempt(totals->second, attempt);
    if (!kind.empty() && kind.size() <= core::max_history_kind_bytes) {
        work_totals work;
        add_attempt(work, attempt);
        add_to_kind(recent_.kinds[totals->first], kind, work);
    }
    mark_changed();
    return is_first;
}

void reporter::record_unknown_kind(const std::string& source, std::string_view payload)
{
    const std::pair key(source, core::kind_of(payload).substr(0, max_reported_kind_bytes));
    const std::lock_guard lock(mutex_);
    if (const auto known = refused_at_.find(key); known != refused_at_.end()) {
        known->second = engine_->steady_now();
    } else if (refused_at_.size() < max_reported_unknown_kinds) {
        refused_at_.emplace(key, engine_->steady_now());
        mark_changed();
    }
}

/// Needs the lock.
void reporter::update_unknown_kinds()
{
    std::erase_if(refused_at_, [now = engine_->steady_now()](const auto& entry) {
        return now - entry.second > unknown_kind_lifetime;
    });
    worker_.unknown_kinds.clear();
    for (const auto& [key, time] : refused_at_) {
        worker_.unknown_kinds[key.first].insert(key.second);
    }
}

/// Needs the lock.
void reporter::mark_changed() noexcept
try {
    if (!changed_at_) {
        changed_at_ = engine_->steady_now();
        if (!timer_.expired()) {
            engine_->recheck(timer_);
        }
    }
} catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): the next report is late
}

void reporter::enter()
{
    wants_entry_ = !is_stopping_;
    write();
}

void reporter::leave()
{
    wants_entry_ = false;
    cancel_timer();
    write();
}

bool reporter::write_remainder()
{
    if (has_ended_ || !(is_writing_ || has_remainder())) {
        return false;
    }
    write();
    return true;
}

std::shared_ptr<runtime::operation> reporter::make_last_report()
{
    if (is_writing_ || !has_remainder()) {
        return nullptr;
    }
    wants_entry_ = false;
    has_ended_ = true;
    const runtime::request<void> request = registry_->write(make_report());
    unconfirmed_ = {};
    may_have_entry_ = false;
    return request.op;
}

bool reporter::has_remainder()
{
    const std::lock_guard lock(mutex_);
    return may_have_entry_ || !recent_.totals.empty() || !unconfirmed_.totals.empty();
}

/// Only one report is in flight, so that none can overtake the last one.
void reporter::write()
{
    if (has_ended_ || is_writing_) {
        return;
    }
    const runtime::request<void> request = registry_->write(make_report());
    request.op->set_listener(shared_from_this());
    write_ = request.op;
    is_writing_ = true;
    is_writing_entry_ = wants_entry_;
    may_have_entry_ = may_have_entry_ || wants_entry_;
    engine_->submit(request.op);
}

core::worker_report reporter::make_report()
{
    const std::lock_guard lock(mutex_);
    const bool is_unregistered = role_ == role::loops && !wants_entry_ && !may_have_entry_;
    for (auto& [name, totals] : std::exchange(recent_.totals, {})) {
        totals.unregistered = is_unregistered ? totals.finished + totals.retried + totals.dead : 0;
        unconfirmed_.totals[name] += totals;
    }
    for (const auto& [name, kinds] : std::exchange(recent_.kinds, {})) {
        for (const auto& [kind, totals] : kinds) {
            add_to_kind(unconfirmed_.kinds[name], kind, totals);
        }
    }
    update_unknown_kinds();
    changed_at_.reset();

    core::worker_report report;
    report.id = id_;
    if (wants_entry_) {
        report.description = encode_worker(worker_);
    }
    report.uptime =
        std::chrono::floor<std::chrono::seconds>(engine_->steady_now() - started_at_).count();
    for (const auto& [name, totals] : unconfirmed_.totals) {
        report.increments.push_back({worker_.transport.has_value(), name, encode_totals(totals)});
    }
    report.is_of_transport = worker_.transport.has_value();
    add_history(report);
    return report;
}

/// Needs the lock.
void reporter::add_history(core::worker_report& report)
{
    std::map<std::string, std::string> counters_by_name;
    for (const core::stored_totals& increment : report.increments) {
        counters_by_name.emplace(increment.name, increment.counters);
    }
    // A backlog matters most where nothing ends: behind slow handlers, or in a starved queue.
    const runtime::steady_time now = engine_->steady_now();
    if (worker_.busy_slots != 0 &&
        (!all_queues_reported_at_ || now - *all_queues_reported_at_ >= all_queues_interval)) {
        all_queues_reported_at_ = now;
        for (const std::string& name : worker_.queues) {
            counters_by_name.emplace(name, "{}");
        }
    }
    for (const auto& [name, counters] : counters_by_name) {
        const core::history_source source{
            worker_.transport ? core::history_scope::transport : core::history_scope::queue, name};
        report.history.push_back({source, "", counters});
        for (const auto& [kind, totals] : unconfirmed_.kinds[name]) {
            report.history.push_back({source, text::percent_encoded(kind), encode_totals(totals)});
        }
    }
    const auto queue_count = std::max<std::int64_t>(std::ssize(worker_.queues), 1);
    report.backlog_limit = std::min(backlog_budget / queue_count, core::max_counted_backlog);
}

/// Unlike a posted callback, this has run by the time that a closing engine asks for the last
/// report.
void reporter::on_complete(std::exception_ptr failure, runtime::caller_group& /*callers*/) noexcept
try {
    on_written(failure);
} catch (const std::bad_alloc&) {
    has_ended_ = true;
}

void reporter::on_written(const std::exception_ptr& failure)
{
    is_writing_ = false;
    const bool is_refused = failure && has_code(failure, errc::storage_failure);
    const bool is_given_up = is_refused && !is_writing_entry_;
    // Sending it again after a lost answer could count the same work twice.
    if (!failure || has_code(failure, errc::outcome_unknown) || is_given_up) {
        unconfirmed_ = {};
        may_have_entry_ = is_writing_entry_;
    }
    // Claims meet the other failures too, and log them.
    if (is_refused && is_writing_entry_ && !std::exchange(has_warned_, true)) {
        engine_->log(log_level::warning,
                     "a worker cannot register itself, and continues unregistered: " +
                         runtime::one_line_of(failure));
    }
    if ((is_stopping_ && !is_writing_entry_) || (failure && runtime::is_final(failure))) {
        has_ended_ = true;
        const std::lock_guard lock(mutex_);
        engine_->recheck(stop_);
    } else if (wants_entry_ != is_writing_entry_) {
        write();
    } else if (wants_entry_) {
        wait_for_next_report(failure != nullptr);
    }
}

/// Its alarm would keep the database's context running.
void reporter::cancel_timer()
{
    if (const auto timer = timer_.lock()) {
        engine_->cancel(timer);
    }
}

void reporter::wait_for_next_report(bool has_failed)
{
    const auto time_left = [this, has_failed, start = engine_->read_clocks()] {
        const auto pause = has_failed ? report_retry_pause : report_interval;
        const auto until_heartbeat = pause - engine_->time_since(start);
        const std::lock_guard lock(mutex_);
        if (!changed_at_ || has_failed) {
            return until_heartbeat;
        }
        return std::min<std::chrono::nanoseconds>(
            until_heartbeat, report_delay - (engine_->steady_now() - *changed_at_));
    };
    const auto timer = role_ == role::run ? runtime::engine::make_timer(time_left)
                                          : runtime::engine::make_background_timer(time_left);
    {
        const std::lock_guard lock(mutex_);
        timer_ = timer;
    }
    engine_->when_done(*timer, [self = shared_from_this()](const std::exception_ptr& failure) {
        try {
            if (!failure && self->wants_entry_) {
                self->write();
            }
        } catch (const std::bad_alloc&) {
            self->has_ended_ = true;
        }
    });
    engine_->submit(timer);
}

std::shared_ptr<runtime::operation> reporter::make_stop()
{
    auto stop = runtime::engine::make_timer(
        std::bind_front(&reporter::continue_stop, shared_from_this(),
                        engine_->steady_now() + runtime::last_write_timeout));
    const std::lock_guard lock(mutex_);
    stop_ = stop;
    return stop;
}

/// Returns how much longer the stop may take.
std::chrono::nanoseconds reporter::continue_stop(runtime::steady_time deadline)
{
    if (!std::exchange(is_stopping_, true)) {
        leave();
    } else if (engine_->steady_now() >= deadline) {
        has_ended_ = true;
        if (const auto pending = write_.lock()) {
            engine_->cancel(pending);
        }
    }
    return has_ended_ ? std::chrono::nanoseconds::zero() : deadline - engine_->steady_now();
}

} // namespace skein::backend
