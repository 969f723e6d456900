#include "backend/loop_worker.hpp"

#include "backend/queue.hpp"
#include "backend/transport.hpp"

#include <algorithm>
#include <new>
#include <utility>

namespace skein::backend {

namespace {

/// So that a program which only takes a job or two is never listed, or expected again.
constexpr std::chrono::seconds time_to_register{2};
constexpr std::chrono::minutes time_to_leave{1};
/// A loop has no slot between a decision and its next claim. A longer break starts
/// `time_to_register` again.
constexpr std::chrono::seconds longest_break{1};

bool reports_loops(const runtime::engine& database) noexcept
{
    return database.reports_loops() && !database.is_read_only() && !database.is_forked_child();
}

std::shared_ptr<loop_worker> make_loop_worker(const std::shared_ptr<runtime::engine>& engine,
                                              std::shared_ptr<const worker_registry> registry,
                                              std::string_view name,
                                              std::optional<std::string> transport)
{
    if (registry == nullptr) {
        return nullptr;
    }
    worker_info worker;
    worker.name = name.empty() ? engine->process_name() : name;
    worker.transport = std::move(transport);
    return std::make_shared<loop_worker>(engine, std::move(registry), std::move(worker));
}

} // namespace

loop_worker::loop_worker(std::shared_ptr<runtime::engine> engine,
                         std::shared_ptr<const worker_registry> registry, worker_info worker)
    : engine_(std::move(engine)),
      reporter_(std::make_shared<reporter>(engine_, std::move(registry), std::move(worker),
                                           reporter::role::loops))
{
}

std::shared_ptr<runtime::operation> loop_worker::make_last_report()
{
    return reporter_->make_last_report();
}

loop_worker::usage& loop_worker::usage_of(const std::string& queue)
{
    if (latest_queue_ == nullptr || latest_queue_->first != queue) {
        const auto [entry, is_new] = queues_.try_emplace(queue);
        if (is_new) {
            reporter_->add_queue(queue);
        }
        latest_queue_ = &*entry;
    }
    return latest_queue_->second;
}

void loop_worker::add_slot()
{
    if (all_.slots == 0) {
        const runtime::steady_time now = engine_->steady_now();
        if (!active_since_ || all_.idle_time(now) >= longest_break) {
            active_since_ = now;
        }
    }
    most_slots_ = std::max(most_slots_, ++all_.slots);
}

/// It reports the most slots, because the present number would change with each claim of an idle
/// loop that polls, and so cause writes.
void loop_worker::report_slots()
{
    if (is_registered_) {
        reporter_->set_slots(most_slots_, busy_slots_);
    }
}

void loop_worker::wake()
{
    if (has_timer_) {
        return;
    }
    // The engine may ask again after the answer zero, by when another timer may have begun.
    auto time_left = [self = shared_from_this(), has_ended = false]() mutable {
        const std::lock_guard lock(self->mutex_);
        std::chrono::nanoseconds left = time_to_register;
        try {
            left = has_ended ? std::chrono::nanoseconds::zero() : self->update();
        } catch (const std::bad_alloc&) { // NOLINT(bugprone-empty-catch): it tries again
        }
        has_ended = left == std::chrono::nanoseconds::zero();
        return left;
    };
    engine_->submit(runtime::engine::make_background_timer(std::move(time_left)));
    has_timer_ = true;
}

/// Runs on the strand. Returns the time until it must run again, or zero if nothing is left to do.
std::chrono::nanoseconds loop_worker::update()
{
    if (engine_->is_close_requested()) {
        return std::chrono::nanoseconds::max(); // stays alive for `make_last_report`
    }
    const runtime::steady_time now = engine_->steady_now();
    forget_idle_queues(now);
    if (is_registered_ && all_.idle_time(now) >= time_to_leave) {
        is_registered_ = false;
        reporter_->leave();
    }
    return is_registered_ ? time_to_leave - all_.idle_time(now) : update_unregistered(now);
}

std::chrono::nanoseconds loop_worker::update_unregistered(runtime::steady_time now)
{
    const std::chrono::nanoseconds idle_time = all_.idle_time(now);
    if (idle_time >= longest_break || !active_since_) {
        has_timer_ = reporter_->write_remainder();
        return has_timer_ ? time_to_register : std::chrono::nanoseconds::zero();
    }
    const std::chrono::nanoseconds active_time = now - idle_time - *active_since_;
    if (active_time < time_to_register) {
        return all_.slots != 0 ? time_to_register - active_time : longest_break - idle_time;
    }
    is_registered_ = true;
    report_slots();
    reporter_->enter();
    return time_to_leave - idle_time;
}

/// Otherwise a queue whose loops have ended would seem to have a worker.
void loop_worker::forget_idle_queues(runtime::steady_time now)
{
    latest_queue_ = nullptr;
    std::erase_if(queues_, [&](const auto& queue) {
        const bool is_idle = queue.second.idle_time(now) >= time_to_leave;
        if (is_idle) {
            reporter_->remove_queue(queue.first);
        }
        return is_idle;
    });
}

template <class AddQueues>
void loop_slot::begin(std::shared_ptr<loop_worker> worker, bool is_busy,
                      AddQueues add_queues) noexcept
{
    if (worker == nullptr || worker->engine_->is_forked_child()) {
        return;
    }
    const std::lock_guard lock(worker->mutex_);
    try {
        add_queues(*worker);
        worker->wake();
    } catch (const std::bad_alloc&) {
        return;
    }
    worker_ = std::move(worker);
    is_busy_ = is_busy;
    for (loop_worker::usage* const queue : queues_) {
        ++queue->slots;
    }
    worker_->busy_slots_ += is_busy ? 1U : 0U;
    worker_->add_slot();
    worker_->report_slots();
}

void loop_slot::begin_wait(std::shared_ptr<loop_worker> worker, const claim_source& source) noexcept
{
    begin(std::move(worker), false, [&](loop_worker& owner) {
        if (const queue* const sole = source.as_queue()) {
            queues_.push_back(&owner.usage_of(sole->name()));
            return;
        }
        for (const queue* const member : source.queues()) {
            queues_.push_back(&owner.usage_of(member->name()));
        }
    });
}

void loop_slot::begin_wait(std::shared_ptr<loop_worker> worker,
                           const transport& /*source*/) noexcept
{
    begin(std::move(worker), false, [](loop_worker& /*owner*/) {});
}

void loop_slot::begin_work(std::shared_ptr<loop_worker> worker, const std::string* queue) noexcept
{
    begin(std::move(worker), true, [&](loop_worker& owner) {
        if (queue != nullptr) {
            queues_.push_back(&owner.usage_of(*queue));
        }
    });
}

bool loop_slot::take_over(loop_slot& waiting) noexcept
{
    if (waiting.worker_ == nullptr || waiting.has_ended_ || waiting.queues_.size() > 1 ||
        waiting.worker_->engine_->is_forked_child()) {
        return false;
    }
    worker_ = std::move(waiting.worker_);
    if (!waiting.queues_.empty()) {
        queues_.push_back(waiting.queues_.front()); // needs no allocation
    }
    is_busy_ = true;
    const std::lock_guard lock(worker_->mutex_);
    ++worker_->busy_slots_;
    worker_->report_slots();
    return true;
}

void loop_slot::end() noexcept
{
    if (worker_ == nullptr || has_ended_ || worker_->engine_->is_forked_child()) {
        return;
    }
    const std::lock_guard lock(worker_->mutex_);
    if (has_ended_) {
        return;
    }
    ended_at_ = worker_->engine_->steady_now();
    const auto leave = [this](loop_worker::usage& used) {
        --used.slots;
        used.idle_since = ended_at_;
    };
    for (loop_worker::usage* const queue : queues_) {
        leave(*queue);
    }
    leave(worker_->all_);
    if (is_busy_) {
        --worker_->busy_slots_;
        worker_->report_slots();
    }
    has_ended_.store(true, std::memory_order_release); // publishes `ended_at_`
}

void loop_slot::record(ended_attempt attempt, runtime::steady_time began_at)
{
    end();
    attempt.running = ended_at_ - began_at;
    if (worker_->reporter_->record(attempt)) {
        const std::lock_guard lock(worker_->mutex_);
        worker_->wake();
    }
}

std::shared_ptr<loop_worker> loop_workers::of(const claim_source& source, std::string_view name)
{
    if (!reports_loops(*source.engine())) {
        return nullptr;
    }
    const std::lock_guard lock(mutex_);
    std::shared_ptr<loop_worker> worker = of_queues_.lock();
    if (worker == nullptr) {
        worker = make_loop_worker(source.engine(), source.queues().front()->make_registry(), name,
                                  std::nullopt);
        of_queues_ = worker;
    }
    return worker;
}

std::shared_ptr<loop_worker> loop_workers::of(const transport& source, std::string_view name)
{
    if (!reports_loops(*source.engine())) {
        return nullptr;
    }
    const std::lock_guard lock(mutex_);
    std::weak_ptr<loop_worker>& known = of_transports_[source.prefix()];
    std::shared_ptr<loop_worker> worker = known.lock();
    if (worker == nullptr) {
        worker = make_loop_worker(source.engine(), source.make_registry(), name, source.prefix());
        known = worker;
    }
    return worker;
}

std::vector<std::shared_ptr<runtime::operation>> loop_workers::make_last_reports()
{
    std::vector<std::shared_ptr<runtime::operation>> reports;
    const auto add = [&](const std::weak_ptr<loop_worker>& known) {
        const std::shared_ptr<loop_worker> worker = known.lock();
        if (auto report = worker != nullptr ? worker->make_last_report() : nullptr) {
            reports.push_back(std::move(report));
        }
    };
    const std::lock_guard lock(mutex_);
    add(of_queues_);
    for (const auto& [prefix, known] : of_transports_) {
        add(known);
    }
    return reports;
}

} // namespace skein::backend
