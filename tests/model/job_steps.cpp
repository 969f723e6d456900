// What a player does with queues.

#include "model/player.hpp"
#include "support/outcome_text.hpp"

#include <skein/dead_letters.hpp>

#include <chrono>
#include <stdexcept>

namespace skein::model {

namespace {

/// Enough to fill keys, and few enough to compare all of them after each step.
constexpr std::size_t most_live_jobs = 16;

} // namespace

std::string player::job_name(std::int64_t id)
{
    if (std::ranges::count(ids_, id) == 0) {
        ids_.push_back(id);
    }
    return " #" + std::to_string(std::ranges::find(ids_, id) - ids_.begin() + 1);
}

std::string player::describe(const job_info& info)
{
    // A job may expire before or after a claim has rounded its due time down.
    const std::string due = info.last_error == "expired" ? "past" : describe(info.run_at);
    std::string text =
        "\n   " + job_name(info.id) + ' ' + info.payload +
        " priority=" + std::to_string(info.priority) + " due=" + due +
        " attempts=" + std::to_string(info.attempts) + '/' + std::to_string(info.max_attempts) +
        " lapses=" + std::to_string(info.lapses) + " expires=" + describe(info.expires_at) +
        " unique=" + info.unique_key.value_or("-") + " key=" + info.concurrency_key.value_or("-");
    if (info.worker) {
        text += " worker=" + *info.worker + " from=" + describe(info.claimed_at) +
                " until=" + describe(info.leased_until);
    }
    if (info.died_at) {
        text += " died=" + describe(info.died_at) + " of " + info.last_error.value_or("nothing");
    }
    return text;
}

/// While a queue is paused, a server gives the places of a key to jobs that fall due; a file does
/// so at the first claim afterwards. So which jobs a server holds is compared only after a claim.
std::string player::describe_jobs()
{
    const bool shows_states = compared_ == engine_kind::sqlite || has_claimed_jobs_;
    std::vector<job_info> live = run(jobs().list({}, {.limit = 1000}));
    live_jobs_.at(queue_) = live.size();
    if (!shows_states || has_concurrency_keys()) {
        std::ranges::sort(live, {}, &job_info::id);
    }
    std::string text;
    for (const job_info& info : live) {
        text += describe(info);
        if (shows_states) {
            text += ' ' + to_string(info.state);
        }
    }
    // `queue::next_due` may be too early behind this many jobs that cannot run again. The step that
    // claims still checks that the prediction is never too late.
    constexpr int max_skipped_jobs = 64;
    const auto may_be_skipped = [](const job_info& info) {
        return info.attempts >= info.max_attempts || info.expires_at;
    };
    if (shows_states && std::ranges::count_if(live, may_be_skipped) < max_skipped_jobs) {
        text += "\n    next due " + describe(run(jobs().next_due()));
    }
    return text;
}

/// On a server, only the first claim in each second buries jobs. This follows the calls that may
/// leave a job over within a second.
void player::sweep_for_server()
{
    if (compared_ == engine_kind::postgres) {
        run(jobs().sweep_expired());
    }
}

void player::choose_keys(enqueue_options& options)
{
    if (pick(3) == 0) {
        options.unique.key = pick("unique", 0, 1) == 0 ? "" : "1";
        options.unique.holds_while_running = pick("scope", 0, 1) == 1;
        const int conflict = pick("conflict", 0, 3);
        options.unique.replaces_payload = conflict % 2 == 1;
        options.unique.moves_due_time = conflict >= 2;
        if (options.unique.moves_due_time && pick(2) == 0) {
            options.unique.max_wait = pick_seconds("max_wait", 1, 6);
        }
        if (pick(4) == 0) {
            options.unique.period = pick_seconds("period", 1, 9);
        }
    }
    if (has_concurrency_keys() && pick(3) != 0) {
        options.concurrency.key = std::string(pick_name("key", 2));
        const int usual_limit = options.concurrency.key == "0" ? 1 : 2;
        options.concurrency.limit = pick(4) == 0 ? pick("limit", 1, 3) : usual_limit;
    }
}

job_change player::choose_change()
{
    job_change changes;
    const int parts = 1 + pick(7);
    if ((parts & 1) != 0) {
        changes.payload = "-1";
        said_ << " payload=-1";
    }
    if ((parts & 2) != 0) {
        changes.priority = pick("priority", -1, 1);
    }
    if ((parts & 4) != 0) {
        changes.due = pick_seconds("delay", 0, 4);
    }
    return changes;
}

void player::enqueue()
{
    if (live_jobs_.at(queue_) >= most_live_jobs) {
        return finish_jobs();
    }
    said_ << "enqueue " << ++last_payload_;
    enqueue_options options{.priority = pick("priority", -1, 1),
                            .max_attempts = pick("attempts", 1, 3)};
    if (pick(4) == 0) {
        options.due = pick_seconds("delay", -1, 6);
    } else if (pick(6) == 0) {
        options.due = subject_->time->wall_now() + std::chrono::seconds{pick("at", -6, 6)};
    }
    if (pick(4) == 0) {
        options.expires_in = pick_seconds("expires", -1, 12);
    }
    choose_keys(options);
    const enqueued_job added = run(jobs().enqueue(std::to_string(last_payload_), options));
    said_ << ": " << support::outcome_text(added) << job_name(added.id);
    if (options.expires_in && *options.expires_in <= duration::zero()) {
        sweep_for_server();
    }
}

void player::claim_jobs()
{
    const std::optional<clock::wall_time> predicted = run(jobs().next_due());
    if (pick(4) == 0) {
        move_clock();
        said_ << ", ";
    }
    const bool is_paused = run(jobs().is_paused());
    if (is_paused && run(jobs().counts()).lapsed != 0) {
        return; // an engine may or may not end lapsed leases here
    }
    said_ << "claim";
    const auto max_count = has_concurrency_keys()
                               ? 1000
                               : static_cast<std::size_t>(pick(2) == 0 ? 1 : pick("most", 2, 4));
    const claim_options options{.worker = std::string(pick_name("worker", 2)),
                                .visibility = pick_seconds("lease", 0, 8)};
    said_ << ':';
    std::vector<job> batch = run(jobs().claim_many_within(duration::zero(), max_count, options));
    if (has_concurrency_keys()) {
        std::ranges::sort(batch, {}, &job::id);
    }
    for (job& claimed : batch) {
        said_ << job_name(claimed.id()) << " (" << claimed.payload() << ", attempt "
              << claimed.attempt() << '/' << claimed.max_attempts() << ", keys "
              << claimed.unique_key().value_or("-") << ' '
              << claimed.concurrency_key().value_or("-") << ", from "
              << describe(claimed.claimed_at()) << " until " << describe(claimed.leased_until())
              << ')';
        keep(std::move(claimed), job_claims_.at(queue_));
        if (!predicted || *predicted > subject_->time->wall_now()) {
            throw std::logic_error(said_.str() + ", but next_due was " + describe(predicted));
        }
    }
    has_claimed_jobs_ = !is_paused;
}

void player::finish_jobs()
{
    said_ << "finish";
    const queue source = jobs();
    std::vector<job> held = take_some(source, job_claims_.at(queue_));
    switch (pick(8)) {
    case 0:
        say_each_outcome("retry", held, [this](job& claimed) {
            return claimed.retry(pick_seconds("delay", -1, 3), "late");
        });
        return sweep_for_server();
    case 1:
        say_each_outcome("release", held, [](job& claimed) { return claimed.release(); });
        return sweep_for_server();
    case 2:
        say_each_outcome("snooze", held, [this](job& claimed) {
            return claimed.snooze(pick_seconds("delay", -1, 3));
        });
        return sweep_for_server();
    case 3:
        return say_each_outcome("fail", held, [](job& claimed) { return claimed.fail("bad"); });
    case 4:
    case 5:
        say_each_outcome("extend", held, [this](job& claimed) {
            return claimed.extend(pick_seconds("lease", 0, 8));
        });
        for (job& extended : held) {
            said_ << (extended.stop_requested() ? " stops" : " goes on");
            keep(std::move(extended), job_claims_.at(queue_));
        }
        return;
    default:
        return say_outcomes("ack", source.ack_many(held));
    }
}

/// The job may be gone, or of the other queue.
void player::control_job()
{
    if (ids_.empty()) {
        return;
    }
    const std::int64_t id = ids_.rbegin()[pick(std::min(10, static_cast<int>(ids_.size())))];
    said_ << "job" << job_name(id);
    switch (pick(7)) {
    case 0:
        said_ << " cancel: " << run(jobs().cancel(id));
        break;
    case 1:
    case 2:
        said_ << " request stop: " << run(jobs().request_stop(id));
        break;
    case 3:
    case 4: {
        const job_change changes = choose_change();
        said_ << " change: " << run(jobs().change(id, changes));
        break;
    }
    default:
        try {
            said_ << " redrive: " << run(jobs().dead_letters().redrive(id));
        } catch (const error& refusal) {
            if (refusal.code() != errc::key_taken) {
                throw;
            }
            said_ << "its key is taken";
        }
    }
}

void player::control_many_jobs()
{
    said_ << "all jobs of";
    job_filter filter;
    if (pick(3) == 0) {
        filter.min_priority = pick("priority", -1, 1);
    } else if (pick(2) == 0) {
        filter.created_since = subject_->time->wall_now() - std::chrono::seconds{pick("age", 0, 6)};
    } else {
        filter.concurrency_key = pick_name("key", 2);
    }
    if (pick(2) == 0) {
        said_ << " cancel: " << run(jobs().cancel_many(filter));
    } else {
        said_ << " change";
        const job_change changes = choose_change();
        said_ << ": " << run(jobs().change_many(filter, changes));
    }
}

/// Jobs with a concurrency key go to a third queue and back, since the second one shows an order.
void player::move_jobs()
{
    const bool is_round_trip = has_concurrency_keys();
    const std::string_view target = is_round_trip ? "third" : queue_names.at(0);
    if (!is_round_trip && live_jobs_.at(0) >= most_live_jobs) {
        return;
    }
    said_ << "move";
    job_change changes = pick(3) == 0 ? choose_change() : job_change();
    changes.queue = target;
    const job_filter filter{.min_priority = pick("from priority", -1, 1)};
    said_ << ": " << run(jobs().change_many(filter, changes));
    const queue other = subject_->jobs(target);
    std::vector<job_info> arrived = run(other.list({}, {.limit = 1000}));
    std::ranges::sort(arrived, {}, &job_info::id);
    for (const job_info& info : arrived) {
        said_ << describe(info);
        if (is_round_trip) {
            said_ << " back: "
                  << run(other.change(info.id, {.queue = std::string(queue_names.at(0))}));
        }
    }
}

void player::pause_or_resume()
{
    if (pick(4) == 0) {
        said_ << "pause: " << run(jobs().pause());
    } else {
        said_ << "resume: " << run(jobs().resume());
    }
}

void player::configure_keys()
{
    said_ << "replace_settings";
    std::optional<std::int64_t> limit;
    if (pick(2) == 0) {
        limit = pick("limit", 1, 3);
    }
    if (pick(3) != 0) {
        limit = limit ? std::optional(*limit - pick("less", 0, 1)) : limit;
        const std::string_view key = pick_name("key", 2);
        said_ << ": " << run(jobs().replace_settings(key, {.concurrency = limit}));
        return;
    }
    queue_settings settings{.key_concurrency = limit};
    if (pick("keeps finished", 0, 1) == 1) {
        settings.keep_finished = forever; // the engines differ in when they prune
    }
    keeps_finished_.at(queue_) = settings.keep_finished.has_value();
    said_ << ": " << run(jobs().replace_settings(settings));
}

void player::sweep_and_count()
{
    said_ << "sweep: " << run(jobs().sweep_expired());
    const queue_counts counts = run(jobs().counts());
    said_ << ", " << counts.live() - counts.processing << " wait, " << counts.processing << " run, "
          << counts.lapsed << " have lapsed, " << counts.dead << " are dead, " << counts.finished
          << " are kept, "
          << run(jobs().dead_letters().count({.unique_key = "1", .concurrency_key = "0"}))
          << " have died with both keys";
    for (const key_count& entry : run(jobs().key_counts())) {
        said_ << "; key " << entry.key << " has " << entry.live << " jobs, " << entry.processing
              << " claimed, limit " << entry.settings.concurrency.value_or(-1);
    }
    for (const job_info& letter :
         run(jobs().dead_letters().list({}, {.limit = 10}, dead_letter_order::newest_first))) {
        said_ << describe(letter);
    }
}

void player::schedule()
{
    queue_ = 0;
    said_ << "schedule";
    if (live_jobs_.at(queue_) >= most_live_jobs) {
        return;
    }
    if (pick(4) != 0) {
        said_ << " next " << describe(subject_->serve_schedule());
        return;
    }
    schedule_options options{.priority = pick("priority", -1, 1),
                             .max_attempts = pick("attempts", 1, 3),
                             .missed = static_cast<missed_occurrences>(pick("missed", 0, 1))};
    if (pick(3) == 0) {
        options.runs = pick("runs", 1, 4);
    }
    enqueue_options keys;
    choose_keys(keys);
    options.overlap = keys.unique;
    options.concurrency = keys.concurrency;
    subject_->set_schedule(std::chrono::seconds{pick("period", 1, 6)}, options);
}

void player::roll_back_jobs()
{
    said_ << "roll back";
    enqueue_options options;
    choose_keys(options);
    subject_->roll_back([&, target = jobs()](transaction& tx) {
        target.enqueue(tx, "0", options);
        if (!ids_.empty()) {
            static_cast<void>(target.cancel(tx, ids_.back()));
        }
    });
}

void player::use_jobs_as_stranger()
{
    const std::vector<job_fence>& fences = job_claims_.at(queue_).fences;
    // A stranger's own DELETE keeps no finished job, but the ack that stands in for it does.
    if (pick(2) == 0 && !fences.empty() && !keeps_finished_.at(queue_)) {
        said_ << "a stranger acknowledges" << job_name(fences.back().id()) << ": "
              << subject_->ack_as_stranger(jobs(), fences.back());
    } else {
        said_ << "a stranger enqueues " << ++last_payload_;
        subject_->enqueue_as_stranger(jobs(), std::to_string(last_payload_));
    }
}

/// No lease may lapse in a paused queue: see `claim_jobs`.
void player::move_clock_beside_worker()
{
    if (run(jobs().is_paused()) && run(jobs().counts()).processing != 0) {
        said_ << "resume: " << run(jobs().resume());
    } else {
        move_clock();
    }
}

void player::wait_for_jobs()
{
    if (run(jobs().is_paused()) && run(jobs().counts()).lapsed != 0) {
        return;
    }
    static constexpr std::array events{&player::enqueue,
                                       &player::enqueue,
                                       &player::finish_jobs,
                                       &player::finish_jobs,
                                       &player::control_job,
                                       &player::pause_or_resume,
                                       &player::move_clock_beside_worker,
                                       &player::move_clock_beside_worker,
                                       &player::move_clock_beside_worker};
    said_ << "an idle worker";
    const claim_options options{.worker = "idle", .visibility = pick_seconds("lease", 1, 6)};
    wait_during(jobs(), options, job_claims_.at(queue_), events, [&] { return describe_jobs(); });
    // A job that falls due gets a place in its key at the next claim. The idle worker of a paused
    // queue need not wake up for that, so this claim brings every engine to the same point.
    if (run(jobs().is_paused())) {
        said_ << "; a last claim gets " << run(jobs().try_claim(options)).has_value();
    }
}

} // namespace skein::model
