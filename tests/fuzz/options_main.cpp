// An input chooses the options of calls on a database. Each must work, or be refused as bad input
// or because its queue is full.

#include "fuzz/check.hpp"

#include <skein/skein.hpp>

#include <fuzzer/FuzzedDataProvider.h>

#include <array>
#include <bit>
#include <optional>

namespace {

using namespace skein;

struct choices : FuzzedDataProvider {
    using FuzzedDataProvider::FuzzedDataProvider;

    std::int64_t number() { return ConsumeBool() ? ConsumeIntegral<std::int64_t>() : 1; }
    duration length() { return duration(ConsumeBool() ? std::bit_cast<double>(number()) : 1); }
    clock::wall_time moment() { return clock::wall_time(std::chrono::nanoseconds(number())); }

    template <class Value>
    std::optional<Value> maybe(Value value)
    {
        return ConsumeBool() ? std::optional(value) : std::nullopt;
    }

    due_time due() { return ConsumeBool() ? due_time(length()) : due_time(moment()); }
    std::optional<std::int64_t> limit() { return maybe(number()); }
    paced pace() { return paced{number(), length(), number()}; }

    const std::string text = ConsumeRandomLengthString(8);
};

void use_queue(const database& db, choices& any)
{
    const queue jobs = db.queue("q", {any.length(), any.number()});
    const headers about{{any.text, any.text}};
    sync_wait(jobs.enqueue("1", {.due = any.maybe(any.due()),
                                 .priority = any.number(),
                                 .expires_in = any.maybe(any.length()),
                                 .unique = {.key = any.text,
                                            .period = any.maybe(any.length()),
                                            .moves_due_time = any.ConsumeBool(),
                                            .max_wait = any.maybe(any.length())},
                                 .concurrency = {.key = any.text, .limit = any.number()},
                                 .headers = any.ConsumeBool() ? &about : nullptr}));
    const claim_options claim{.worker = any.text, .visibility = any.length()};
    if (std::optional<job> held = sync_wait(jobs.try_claim(claim))) {
        sync_wait(held->extend(any.length()));
        sync_wait(held->retry(any.length(), any.text));
    }
    sync_wait(jobs.list({}, {.after = any.maybe<std::string_view>(any.text)}));
}

/// Leaves out `overflow_policy::wait`, under which an enqueue would wait for a worker forever.
void configure_queue(const database& db, choices& any)
{
    const queue jobs = db.queue("q");
    queue_settings settings{any.limit(), any.limit(), any.maybe(any.pace()), any.limit(),
                            any.limit()};
    settings.max_dead_letters = any.limit();
    settings.keep_finished = any.maybe(any.length());
    if (settings.max_jobs || settings.max_bytes) {
        settings.when_full =
            any.ConsumeBool() ? overflow_policy::refuse : overflow_policy::drop_oldest;
    }
    sync_wait(jobs.replace_settings(settings));
    sync_wait(jobs.replace_settings(any.text, {any.limit()}));
    sync_wait(jobs.usage());
}

void change_job(const database& db, choices& any)
{
    const queue jobs = db.queue("q");
    const std::int64_t id = sync_wait(jobs.enqueue("1")).id;
    sync_wait(jobs.change(id, {.priority = any.number(), .due = any.maybe(any.due())}));
    sync_wait(db.explain_job(id));
    if (std::optional<job> held = sync_wait(jobs.try_claim())) {
        sync_wait(held->snooze(any.length()));
    }
}

void use_workflow(const database& db, choices& any)
{
    const queue jobs = db.queue("workflows");
    sync_wait(jobs.enqueue("1"));
    job held = sync_wait(jobs.try_claim()).value();
    const std::int64_t id = held.id();
    const std::array awaited_ids{any.number()};
    fuzz::is_accepted<suspension>([&] {
        sync_wait(held.sleep(any.text, any.length()));
        sync_wait(held.wait_for(any.text, any.length()));
        fuzz::is_accepted<permanent_failure>([&] { sync_wait(held.wait_all(awaited_ids)); });
    });
    sync_wait(held.fail(any.text));
    sync_wait(db.explain_job(id));
    sync_wait(db.signal(any.text, "1", any.length()));
    sync_wait(jobs.enqueue("1", {.after = awaited_ids, .even_if_failed = any.ConsumeBool()}));
}

void use_transport(const database& db, choices& any)
{
    const transport messages = db.transport({.visibility = any.length()});
    sync_wait(messages.publish(any.text, "1", {static_cast<int>(any.number()), any.text}));
    if (std::optional<message> held = sync_wait(messages.try_claim({any.text}))) {
        sync_wait(held->nack(any.length()));
    }
    sync_wait(messages.groups({any.text}));
}

void use_scheduler(const database& db, choices& any)
{
    sync_wait(db.scheduler().add(any.text, "q", "@hourly", "1",
                                 {.expires_in = any.maybe(any.length()),
                                  .ends_at = any.maybe(any.moment()),
                                  .runs = any.maybe(any.number()),
                                  .missed = skip_after{any.length()}}));
    sync_wait(db.scheduler().run_now(any.text));
    sync_wait(db.scheduler().list());
}

void use_lock(const database& db, choices& any)
{
    sync_wait(db.lock(any.text, any.length()).try_acquire());
}

void use_rate_limit(const database& db, choices& any)
{
    const paced pace = any.pace();
    const rate_limit_options options =
        any.ConsumeBool() ? rate_limit_options(pace) : fixed_window(pace.permits, pace.per);
    sync_wait(db.rate_limit(any.text, options).try_take());
}

void maintain(const database& db, choices& any)
{
    const retention kept{any.maybe(any.length()),
                         any.maybe(static_cast<std::size_t>(any.number()))};
    sync_wait(db.maintain_once({kept, kept, kept, {}, any.length()}));
    sync_wait(db.inspect());
    sync_wait(db.check());
}

/// To make the tables takes far longer than the calls of an input. So a hundred share them, and a
/// failure may need the inputs before it, too.
const database& shared_database()
{
    static std::optional<database> db;
    static int uses = 0;
    if (uses++ % 100 == 0) {
        db.emplace(":memory:");
    }
    return *db;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size)
{
    choices any(bytes, size);
    const database& db = shared_database();
    for (int left = 8; left != 0 && any.remaining_bytes() != 0; --left) {
        const auto action =
            any.PickValueInArray({use_queue, use_transport, use_scheduler, use_lock, use_rate_limit,
                                  maintain, configure_queue, change_job, use_workflow});
        const bool adds_to_bounded_queue =
            action == use_queue || action == change_job || action == use_scheduler;
        try {
            action(db, any);
        } catch (const error& refusal) {
            fuzz::check(refusal.code() == errc::invalid_argument ||
                            (adds_to_bounded_queue && refusal.code() == errc::queue_full),
                        refusal.what());
        }
    }
    return 0;
}
