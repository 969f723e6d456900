#include "model/subject.hpp"

#include "backend/driver.hpp"
#include "model/memory/memory_engine.hpp"
#include "model/memory/message_groups.hpp"
#include "support/run_coroutine.hpp"

#include <skein/scheduler.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <stop_token>

namespace skein::model {

namespace {

class memory_subject final : public subject {
public:
    void restart() override {}
    void roll_back(const std::function<void(transaction&)>& /*work*/) override {}

    void publish_as_stranger(const std::string& group, const std::string& payload) override
    {
        support::run_coroutine(
            context, messages().publish(group, payload, {.headers = {{memory::stranger, ""}}}));
    }

    std::string claim_as_stranger(duration lease, bool dies) override
    {
        auto held = support::run_coroutine(
            context, messages().try_claim({.worker = memory::stranger, .visibility = lease}));
        const std::string payload(held ? held->payload() : "nothing");
        if (held && dies) {
            static_cast<void>(held->detach());
        } else if (held) {
            support::run_coroutine(context, held->ack());
        }
        return payload;
    }

    void set_schedule(std::chrono::seconds period, const schedule_options& options) override
    {
        period_ = period;
        schedule_ = options;
        if (auto* const unique = std::get_if<unique_options>(&schedule_.overlap)) {
            unique->max_wait.reset(); // schedules ignore it
        }
        runs_left_ = options.runs.value_or(std::numeric_limits<std::int64_t>::max());
        next_ = moment_after_now();
    }

    std::optional<clock::wall_time> serve_schedule() override
    {
        const auto* const unique = std::get_if<unique_options>(&schedule_.overlap);
        const enqueue_options job{.priority = schedule_.priority,
                                  .max_attempts = schedule_.max_attempts,
                                  .unique = unique != nullptr ? *unique : enqueue_options().unique,
                                  .concurrency = schedule_.concurrency};
        int in_a_row =
            std::get<missed_occurrences>(schedule_.missed) == missed_occurrences::once ? 1 : 64;
        for (; runs_left_ != 0 && in_a_row != 0 && next_ <= time->wall_now(); --in_a_row) {
            runs_left_ -= support::run_coroutine(context, jobs(queue_names[0]).enqueue("0", job))
                              .is_created();
            next_ += period_;
        }
        next_ = std::max(next_, moment_after_now());
        return runs_left_ == 0 ? std::nullopt : std::optional(next_);
    }

private:
    const database& opened() override { return database_; }

    [[nodiscard]] clock::wall_time moment_after_now() const
    {
        return clock::wall_time((time->wall_now().time_since_epoch() / period_ + 1) * period_);
    }

    const database database_ = open_memory_engine(context.get_executor(), {.clock = time});
    std::chrono::seconds period_{1};
    schedule_options schedule_;
    std::int64_t runs_left_ = 0;
    clock::wall_time next_;
};

} // namespace

void subject::settle()
{
    const auto engine = backend::driver::of(opened()).engine();
    for (support::settle(context); !engine->is_idle(); support::settle(context)) {
        support::run_until(context, [&] { return engine->is_idle(); });
    }
}

void subject::enqueue_as_stranger(const queue& target, const std::string& payload)
{
    // The shared table has a default of its own.
    support::run_coroutine(context, target.enqueue(payload, {.max_attempts = 3}));
}

bool subject::ack_as_stranger(const queue& source, const job_fence& fence)
{
    std::optional<job> held = support::run_coroutine(context, source.attach(fence));
    return held && support::run_coroutine(context, held->ack());
}

void subject::finish_as_stranger(message held, std::optional<duration> delay)
{
    // Other programs count no attempt, and the first one is not stored until it has failed.
    support::run_coroutine(context, !delay                ? held.ack()
                                    : held.attempt() == 1 ? held.snooze(*delay)
                                                          : held.nack(*delay));
}

void lasting_subject::restart()
{
    if (database_) {
        support::run_coroutine(context, database_->close());
        database_.reset();
    }
}

void lasting_subject::roll_back(const std::function<void(transaction&)>& work)
{
    struct second_thoughts {};
    const auto in_vain = [&](transaction& tx) {
        work(tx);
        throw second_thoughts();
    };
    EXPECT_THROW(support::run_coroutine(context, opened().transaction(in_vain)), second_thoughts);
}

void lasting_subject::publish_as_stranger(const std::string& group, const std::string& payload)
{
    run_sql("BEGIN; INSERT INTO harel_transport_groups (group_id) VALUES ('" + group +
            "') ON CONFLICT DO NOTHING; INSERT INTO harel_transport_messages (group_id, event)"
            " VALUES ('" +
            group + "', '" + payload + "'); COMMIT");
}

void lasting_subject::set_schedule(std::chrono::seconds period, const schedule_options& options)
{
    const scheduler schedules = opened().scheduler();
    const std::string expression = "*/" + std::to_string(period.count()) + " * * * * *";
    support::run_coroutine(context, schedules.remove("s"));
    support::run_coroutine(context, schedules.add("s", queue_names[0], expression, "0", options));
}

std::optional<clock::wall_time> lasting_subject::serve_schedule()
{
    const scheduler schedules = opened().scheduler();
    std::stop_source end;
    support::operation running(context, schedules.run(end.get_token()));
    std::optional<clock::wall_time> next;
    do {
        next = support::run_coroutine(context, schedules.next_due());
    } while (next && *next <= time->wall_now() && !running.is_done());
    end.request_stop();
    support::run_until(context, [&] { return running.is_done(); });
    running.result();
    return next;
}

double lasting_subject::epoch_now() const
{
    return duration(time->wall_now().time_since_epoch()).count();
}

std::unique_ptr<subject> in_memory()
{
    return std::make_unique<memory_subject>();
}

} // namespace skein::model
