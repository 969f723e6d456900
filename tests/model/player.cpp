#include "model/player.hpp"
#include "support/fence_text.hpp"

#include "support/outcome_text.hpp"

#include <skein/dead_letters.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <string_view>

namespace skein::model {

namespace {

constexpr std::array<std::string_view, 6> names{"0", "1", "2", "3", "4", "5"};

/// Only a test that fails waits so long.
constexpr std::chrono::seconds longest_silence{30};

std::string_view name(int number)
{
    return names.at(static_cast<std::size_t>(number));
}

} // namespace

player::player(std::unique_ptr<subject> with) : subject_(std::move(with))
{
    // A stranger needs the tables.
    run(subject_->messages().publish("first", "0"));
    run(run(subject_->messages().claim()).ack());
    run(subject_->jobs().enqueue("0"));
}

std::string player::play(step next, bool should_wake)
{
    static constexpr std::array verbs{
        &player::enqueue,         &player::enqueue,        &player::enqueue,
        &player::claim_jobs,      &player::claim_jobs,     &player::claim_jobs,
        &player::finish_jobs,     &player::finish_jobs,    &player::control_job,
        &player::pause_or_resume, &player::count,          &player::publish,
        &player::claim_messages,  &player::claim_messages, &player::finish_messages,
        &player::finish_messages, &player::move_clock,     &player::disturb,
        &player::schedule,        &player::idle,           &player::write_as_stranger,
        &player::work_as_stranger};
    should_wake_ = should_wake;
    has_woken_ = false;
    random_.seed(next);
    said_.str("");
    (this->*verbs.at(random_() % verbs.size()))();
    return said_.str();
}

int player::pick(const char* what, int low, int high)
{
    const int picked = low + pick(high - low + 1);
    said_ << ' ' << what << '=' << picked;
    return picked;
}

duration player::pick_seconds(const char* what, int low, int high)
{
    return duration(pick(what, low, high));
}

void player::say_job(std::int64_t id)
{
    if (std::ranges::count(ids_, id) == 0) {
        ids_.push_back(id);
    }
    said_ << " #" << std::ranges::find(ids_, id) - ids_.begin() + 1;
}

template <class Outcomes>
void player::say_outcomes(const char* verb, asio::awaitable<Outcomes> work)
{
    said_ << ' ' << verb << ':';
    for (const auto each : run(std::move(work))) {
        said_ << ' ' << static_cast<int>(each);
    }
}

template <class Handle, class From>
std::vector<Handle> player::attach_some(const From& from, std::vector<std::string>& fences)
{
    std::vector<Handle> held;
    for (int left = 1 + pick(3); left != 0 && !fences.empty(); --left) {
        // Mostly the last ones. Those that stay behind are of workers that have died.
        const auto place = fences.end() - 1 - pick(std::min(4, static_cast<int>(fences.size())));
        std::optional<Handle> found = run(from.attach(*place));
        fences.erase(place);
        said_ << ' ' << (found ? found->payload() : "stale");
        if (found) {
            held.push_back(std::move(*found));
        }
    }
    return held;
}

void player::choose_keys(enqueue_options& options)
{
    if (pick(3) == 0) {
        options.unique.key = name(pick("unique", 0, 1));
        options.unique.holds_while_running = pick("scope", 0, 1) == 1;
        const int conflict = pick("conflict", 0, 3);
        options.unique.replaces_payload = conflict % 2 == 1;
        options.unique.moves_due_time = conflict >= 2;
        if (pick(4) == 0) {
            options.unique.period = pick_seconds("period", 1, 9);
        }
    }
    if (pick(3) == 0) {
        options.concurrency_limit = pick("limit", 1, 2);
        options.concurrency_key = name(static_cast<int>(options.concurrency_limit));
    }
}

void player::enqueue()
{
    said_ << "enqueue " << ++last_payload_;
    enqueue_options options{.max_attempts = pick("attempts", 1, 3)};
    if (pick(3) == 0) {
        options.priority = pick("priority", -1, 1);
    }
    if (pick(4) == 0) {
        options.delay = pick_seconds("delay", 0, 6);
    }
    if (pick(5) == 0) {
        options.expires_in = pick_seconds("expires", 1, 9);
    }
    choose_keys(options);
    const enqueued_job added =
        run(subject_->jobs().enqueue(std::to_string(last_payload_), options));
    said_ << ": " << support::outcome_text(added);
    say_job(added.id);
}

void player::claim_jobs()
{
    if (run(subject_->jobs().is_paused()) && run(subject_->jobs().counts()).lapsed != 0) {
        return; // an engine may or may not end lapsed leases here
    }
    said_ << "claim jobs";
    const auto most = static_cast<std::size_t>(pick("most", 1, 3));
    const claim_options options{.worker = "w", .visibility = pick_seconds("lease", 1, 9)};
    said_ << ':';
    for (job& each : run(subject_->jobs().claim_many_within(duration::zero(), most, options))) {
        say_job(each.id());
        said_ << " (" << each.payload() << ", attempt " << each.attempt() << ')';
        job_fences_.push_back(each.detach());
    }
}

void player::finish_jobs()
{
    said_ << "jobs";
    const queue jobs = subject_->jobs();
    std::vector<job> held = attach_some<job>(jobs, job_fences_);
    switch (pick(8)) {
    case 0:
        return say_outcomes("retry", jobs.retry_many(held, pick_seconds("delay", 0, 2), "why"));
    case 1:
        return say_outcomes("fail", jobs.fail_many(held, "why"));
    case 2:
        return say_outcomes("release", jobs.release_many(held));
    case 3:
        return say_outcomes("snooze", jobs.snooze_many(held, pick_seconds("delay", 0, 2)));
    case 4:
        say_outcomes("extend", jobs.extend_many(held, pick_seconds("lease", 1, 9)));
        for (job& each : held) {
            job_fences_.push_back(each.detach());
        }
        return;
    default:
        return say_outcomes("ack", jobs.ack_many(held));
    }
}

void player::control_job()
{
    if (ids_.empty()) {
        return;
    }
    const queue jobs = subject_->jobs();
    run(jobs.sweep_expired()); // when else a job that is over is buried is up to the engine
    const int verb = pick(3);
    const std::int64_t id = ids_.rbegin()[pick(std::min(8, static_cast<int>(ids_.size())))];
    said_ << "job";
    say_job(id);
    if (verb == 0) {
        said_ << " cancel: " << run(jobs.cancel(id));
    } else if (verb == 1) {
        const job_change changes{.priority = pick("priority", -1, 1),
                                 .delay = pick_seconds("delay", 0, 2)};
        said_ << " change: " << run(jobs.change(id, changes));
    } else {
        said_ << " redrive:";
        if (const std::optional<std::int64_t> made = run(jobs.dead_letters().redrive(id))) {
            say_job(*made);
        }
    }
}

void player::pause_or_resume()
{
    if (pick(6) == 0) {
        said_ << "pause: " << run(subject_->jobs().pause());
    } else {
        said_ << "resume: " << run(subject_->jobs().resume());
    }
}

void player::count()
{
    run(subject_->jobs().sweep_expired());
    const queue_counts jobs = run(subject_->jobs().counts());
    const transport_counts messages = run(subject_->messages().counts());
    said_ << "count: " << jobs.pending + jobs.scheduled + jobs.processing << " live, " << jobs.dead
          << " dead, " << messages.messages << " messages in " << messages.groups << " groups, "
          << messages.orphans << " orphans, " << messages.ghosts << " ghosts";
}

void player::publish()
{
    const std::string payload = std::to_string(++last_payload_);
    said_ << "publish " << payload;
    const std::string group(name(pick("group", 0, 5)));
    publish_options options{.priority = pick("priority", 0, 4)};
    if (pick(2) == 0) {
        options.routing_key = name(pick("key", 0, 2));
    }
    run(subject_->messages().publish(group, payload, options));
}

void player::write_as_stranger()
{
    const std::string payload = std::to_string(++last_payload_);
    said_ << "a stranger adds " << payload;
    if (pick(2) == 0) {
        subject_->publish_as_stranger(std::string(name(pick("group", 0, 5))), payload);
    } else {
        subject_->enqueue_as_stranger(payload);
    }
}

void player::work_as_stranger()
{
    if (pick(2) == 0 && !job_fences_.empty()) {
        said_ << "a stranger acknowledges";
        say_job(support::fence_parts(job_fences_.back()).id());
        run(subject_->jobs().sweep_expired());
        said_ << ": " << subject_->ack_as_stranger(job_fences_.back());
        job_fences_.pop_back();
        return;
    }
    said_ << "a stranger claims";
    // It orders the turns of groups by the clock alone.
    subject_->time->advance(std::chrono::seconds{1});
    const duration lease = pick_seconds("lease", 1, 9);
    const bool dies = pick("dies", 0, 1) == 1;
    said_ << ": " << subject_->claim_as_stranger(lease, dies);
}

void player::claim_messages()
{
    said_ << "claim messages";
    const auto most = static_cast<std::size_t>(pick("most", 1, 3));
    claim_options options{.visibility = pick_seconds("lease", 1, 9)};
    if (pick(4) == 0) {
        options.min_priority = pick("priority", 1, 4);
    }
    if (pick(4) == 0) {
        options.routing_keys = std::span(names).first(static_cast<std::size_t>(pick("keys", 1, 2)));
        options.or_without_key = pick("or_none", 0, 1) == 1;
    }
    said_ << ':';
    for (message& each :
         run(subject_->messages().claim_many_within(duration::zero(), most, options))) {
        said_ << ' ' << each.payload();
        message_fences_.push_back(each.detach());
    }
}

void player::finish_messages()
{
    said_ << "messages";
    const transport messages = subject_->messages();
    std::vector<message> held = attach_some<message>(messages, message_fences_);
    switch (pick(5)) {
    case 0:
        return say_outcomes("nack", messages.nack_many(held, pick_seconds("delay", 0, 2)));
    case 1:
        say_outcomes("extend", messages.extend_many(held, pick_seconds("lease", 1, 9)));
        for (message& each : held) {
            message_fences_.push_back(each.detach());
        }
        return;
    default:
        return say_outcomes("ack", messages.ack_many(held));
    }
}

void player::move_clock()
{
    said_ << "wait";
    const int seconds = pick(20) == 0 ? 3600 * pick("hours", 1, 24) : pick("seconds", 1, 5);
    subject_->time->advance(std::chrono::seconds{seconds});
}

void player::schedule()
{
    said_ << "schedule";
    if (pick(4) != 0) {
        if (const std::optional<clock::wall_time> next = subject_->serve_schedule()) {
            said_ << " next in " << (*next - subject_->time->wall_now()) / std::chrono::seconds{1};
        }
        return;
    }
    schedule_options options{.priority = pick("priority", -1, 1),
                             .max_attempts = pick("attempts", 1, 3),
                             .missed = static_cast<missed_moments>(pick("missed", 0, 1))};
    if (pick(3) == 0) {
        options.runs = pick("runs", 1, 4);
    }
    enqueue_options keys;
    choose_keys(keys);
    options.unique = keys.unique;
    options.concurrency_key = keys.concurrency_key;
    options.concurrency_limit = keys.concurrency_limit;
    subject_->set_schedule(std::chrono::seconds{pick("period", 1, 6)}, options);
}

template <class From>
void player::wait_during(const From& from, std::vector<std::string>& fences,
                         const std::vector<void (player::*)()>& events)
{
    const duration lease = pick_seconds("lease", 1, 9);
    while (auto held = run(from.try_claim({.visibility = lease}))) {
        said_ << ' ' << held->payload();
        fences.push_back(held->detach());
    }
    asio::io_context& context = subject_->context;
    support::operation waiting(context, from.claim({.visibility = lease}));
    run(from.counts()); // by now it waits
    said_ << ", then ";
    (this->*events.at(random_() % events.size()))();
    support::settle(context);
    while (should_wake_ && !waiting.is_done() && context.run_one_for(longest_silence) != 0) {
    }
    waiting.cancel();
    support::run_until(context, [&] { return waiting.is_done(); });
    has_woken_ = waiting.error() != asio::error::operation_aborted;
    if (has_woken_) {
        auto held = waiting.result();
        said_ << ", it gets " << held.payload();
        fences.push_back(held.detach());
    }
}

void player::idle()
{
    if (pick(2) == 0) {
        said_ << "an idle worker of messages";
        wait_during(subject_->messages(), message_fences_,
                    {&player::publish, &player::finish_messages, &player::move_clock});
    } else if (!run(subject_->jobs().is_paused())) {
        said_ << "an idle worker of jobs";
        wait_during(subject_->jobs(), job_fences_,
                    {&player::enqueue, &player::finish_jobs, &player::move_clock});
        run(subject_->jobs().sweep_expired()); // a waiter may or may not have done it
    }
}

/// What must leave no trace.
void player::disturb()
{
    if (pick(8) == 0) {
        said_ << "restart";
        pick("killed", 0, 1) == 1 ? subject_->kill() : subject_->restart();
        return;
    }
    said_ << "roll back";
    enqueue_options options;
    choose_keys(options);
    subject_->roll_back(
        [&, jobs = subject_->jobs(), messages = subject_->messages()](transaction& tx) {
            jobs.enqueue(tx, "0", options);
            messages.publish(tx, "0", "0");
            if (!ids_.empty()) {
                static_cast<void>(jobs.cancel(tx, ids_.back()));
            }
        });
}

} // namespace skein::model
