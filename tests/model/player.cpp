#include "model/player.hpp"

#include <chrono>

namespace skein::model {

player::player(std::unique_ptr<subject> played, features used, engine_kind compared,
               std::chrono::milliseconds patience)
    : subject_(std::move(played)), features_(used), compared_(compared), patience_(patience)
{
    // A stranger needs the tables.
    if (used != features::jobs) {
        run(subject_->messages().publish("first", "0"));
        run(run(subject_->messages().claim()).ack());
    }
    if (used != features::messages) {
        run(jobs().enqueue("0"));
    }
}

std::string player::play(step next, std::string_view expected)
{
    // Each verb with its weight.
    using choices = std::vector<std::pair<verb, int>>;
    static const choices of_jobs{{&player::enqueue, 24},        {&player::claim_jobs, 14},
                                 {&player::finish_jobs, 16},    {&player::move_clock, 10},
                                 {&player::control_job, 10},    {&player::control_many_jobs, 1},
                                 {&player::pause_or_resume, 5}, {&player::configure_keys, 2},
                                 {&player::sweep_and_count, 3}, {&player::schedule, 3},
                                 {&player::roll_back_jobs, 2},  {&player::use_jobs_as_stranger, 3},
                                 {&player::wait_for_jobs, 4},   {&player::move_jobs, 4},
                                 {&player::restart, 1}};
    static const choices of_messages{{&player::publish, 22},
                                     {&player::claim_messages, 24},
                                     {&player::finish_messages, 24},
                                     {&player::move_clock, 10},
                                     {&player::work_on_batch, 10},
                                     {&player::skip, 3},
                                     {&player::unpark, 2},
                                     {&player::purge, 3},
                                     {&player::count_messages, 3},
                                     {&player::roll_back_messages, 2},
                                     {&player::use_messages_as_stranger, 12},
                                     {&player::wait_for_messages, 4},
                                     {&player::restart, 1}};
    random_.seed(next);
    said_.str("");
    expected_ = expected;
    has_claimed_jobs_ = false;
    queue_ = pick(3) == 0 ? 1 : 0;
    const bool uses_jobs = features_ == features::both ? pick(2) == 0 : features_ == features::jobs;
    const choices& verbs = uses_jobs ? of_jobs : of_messages;
    int total = 0;
    for (const auto& choice : verbs) {
        total += choice.second;
    }
    auto chosen = verbs.begin();
    for (int rest = pick(total); rest >= chosen->second; ++chosen) {
        rest -= chosen->second;
    }
    said_ << (uses_jobs ? queue_names.at(queue_) : "transport") << ": ";
    (this->*chosen->first)();
    said_ << (uses_jobs ? describe_jobs() : describe_groups());
    return said_.str();
}

int player::pick(const char* label, int low, int high)
{
    const int picked = low + pick(high - low + 1);
    said_ << ' ' << label << '=' << picked;
    return picked;
}

duration player::pick_seconds(const char* label, int low, int high)
{
    return duration(pick(label, low, high));
}

std::string_view player::pick_name(const char* label, int count)
{
    return short_names.at(static_cast<std::size_t>(pick(label, 0, count - 1)));
}

std::string player::describe(std::optional<clock::wall_time> time) const
{
    if (!time) {
        return "-";
    }
    const auto distance = *time - subject_->time->wall_now();
    return std::to_string(std::chrono::round<std::chrono::milliseconds>(distance).count()) + "ms";
}

/// A server wakes a worker by a notification, which comes when it likes. So this waits until the
/// answer is the model's.
void player::say_once_settled(const std::function<std::string()>& observe)
{
    const auto deadline = std::chrono::steady_clock::now() + patience_;
    const std::string before = said_.str();
    const bool may_wait = compared_ == engine_kind::postgres && expected_.starts_with(before);
    while (true) {
        subject_->settle();
        const std::string seen = observe() + ';';
        if (!may_wait || expected_.substr(before.size()).starts_with(seen) ||
            std::chrono::steady_clock::now() > deadline) {
            said_ << seen;
            return;
        }
        subject_->context.run_one_for(std::chrono::milliseconds{10});
    }
}

void player::move_clock()
{
    said_ << "wait";
    subject_->settle(); // a worker sets its alarm by the time at which it asked
    if (pick(30) == 0) {
        subject_->time->advance(std::chrono::hours{pick("hours", 1, 24)});
    } else if (pick(4) == 0) {
        subject_->time->advance(std::chrono::milliseconds{500} * pick("halves", 1, 3));
    } else {
        subject_->time->advance(std::chrono::seconds{pick("seconds", 1, 4)});
    }
}

void player::restart()
{
    said_ << "restart";
    for (claims<job>& open_claims : job_claims_) {
        open_claims.detach_all();
    }
    message_claims_.detach_all();
    pick("killed", 0, 1) == 1 ? subject_->kill() : subject_->restart();
}

} // namespace skein::model
