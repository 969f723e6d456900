// claim, ack, retry, fail, release and extend: a worker's steps, for scripts. A claim outlives the
// process as a token, see format/claim_token.hpp.

#include "command/failure.hpp"
#include "command/format/claim_token.hpp"
#include "command/format/values.hpp"
#include "command/subcommands.hpp"

#include <memory>
#include <optional>
#include <utility>

namespace skein::command {

namespace {

struct claim_arguments {
    std::string queue;
    std::string worker = "shell";
    duration timeout{0};
    std::optional<duration> lease;
};

struct settle_arguments {
    std::string claim;
    std::string error;
    duration time{0}; ///< a delay, or the length of a lease
    std::optional<duration> retry_delay;
};

void print(const output& out, const skein::job& job, const std::string& claim)
{
    if (!out.is_json()) {
        out.write_stored(claim + '\n' + std::string(job.payload()) + '\n');
        return;
    }
    json_object object;
    object.add("claim", claim)
        .add("id", job.id())
        .add("queue", std::string(job.queue()))
        .add("attempt", job.attempt())
        .add("max_attempts", job.max_attempts())
        .add("lease_ends_at", json_time(job.leased_until()))
        .add("unique_key", std::optional<std::string>(job.unique_key()))
        .add("concurrency_key", std::optional<std::string>(job.concurrency_key()));
    if (!job.headers().empty()) {
        object.add("headers", job.headers());
    }
    out.print(object.add_json("payload", job.payload()));
}

asio::awaitable<exit_code> claim(session ctx, claim_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    const claim_options options{.worker = args.worker, .visibility = args.lease};
    const skein::queue source = db.queue(args.queue);
    // Unlike a wait, this fails after --timeout if the database cannot be used.
    std::optional<skein::job> job = co_await source.try_claim(options);
    if (!job && args.timeout > duration::zero()) {
        job = co_await source.claim_within(args.timeout, options);
    }
    if (!job) {
        co_return exit_code::nothing;
    }
    try {
        print(ctx.out, *job,
              text_of({args.queue, job->id(), job->fence().claim_number(), args.worker}));
    } catch (...) { // the output is closed, so nobody has the job
        job->release();
        throw;
    }
    static_cast<void>(job->detach());
    co_return exit_code::done;
}

failure stale_claim()
{
    return {exit_code::nothing, "the claim is no longer valid: the job has ended, or another "
                                "worker has it. Nothing was changed"};
}

/// Attaches to the job that a script has claimed.
asio::awaitable<skein::job> claimed_job(skein::database db, std::string text)
{
    const claim_token claim = parse_claim(text);
    const job_fence fence(claim.id, claim.worker, claim.number);
    std::optional<skein::job> job = co_await db.queue(claim.queue).attach(fence);
    if (!job) {
        throw stale_claim();
    }
    co_return std::move(*job);
}

exit_code code_of(bool is_ours)
{
    if (!is_ours) {
        throw stale_claim();
    }
    return exit_code::done;
}

asio::awaitable<exit_code> ack(session ctx, settle_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    skein::job job = co_await claimed_job(db, args.claim);
    const bool is_ours = co_await in_one_attempt(db, job.ack());
    co_return code_of(is_ours);
}

asio::awaitable<exit_code> retry(session ctx, settle_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    skein::job job = co_await claimed_job(db, args.claim);
    ctx.silence_warnings(); // they would repeat the script's own error
    const retry_outcome outcome =
        co_await in_one_attempt(db, job.retry(args.retry_delay, args.error));
    if (ctx.out.is_json() && outcome != retry_outcome::stale) {
        ctx.out.print(json_object().add("is_dead", outcome == retry_outcome::dead));
    } else if (outcome == retry_outcome::dead) {
        ctx.out.print("that was the last attempt: the job is a dead letter");
    }
    co_return code_of(outcome != retry_outcome::stale);
}

asio::awaitable<exit_code> fail(session ctx, settle_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    skein::job job = co_await claimed_job(db, args.claim);
    ctx.silence_warnings();
    const bool is_ours = co_await in_one_attempt(db, job.fail(args.error));
    co_return code_of(is_ours);
}

asio::awaitable<exit_code> release(session ctx, settle_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    skein::job job = co_await claimed_job(db, args.claim);
    if (args.time <= duration::zero()) {
        const bool is_ours =
            co_await in_one_attempt(db, job.release()); // keeps its position in the queue
        co_return code_of(is_ours);
    }
    const bool is_ours = co_await in_one_attempt(db, job.snooze(args.time));
    co_return code_of(is_ours);
}

/// Detaches the job afterwards, because dropping the handle would give it back.
asio::awaitable<exit_code> extend(session ctx, settle_arguments args)
{
    const skein::database db = co_await ctx.open(intent::change);
    skein::job job = co_await claimed_job(db, args.claim);
    const bool is_ours = co_await job.extend(args.time);
    const bool should_stop = job.stop_requested();
    static_cast<void>(job.detach());
    if (ctx.out.is_json() && is_ours) {
        ctx.out.print(json_object().add("is_asked_to_stop", should_stop));
    } else if (should_stop) {
        ctx.out.print("a stop of this job was requested");
    }
    co_return code_of(is_ours);
}

} // namespace

void add_claims(const command_group& program)
{
    const auto claimed = std::make_shared<claim_arguments>();
    CLI::App& claiming = program.add(
        "claim", "Claim a job, and print a line with the claim, then the payload", claimed, claim);
    claiming.add_option("QUEUE", claimed->queue, "The queue")->required();
    add_duration(claiming, "--wait", claimed->timeout,
                 "How long to wait for a job, or 'forever' (default: not at all)");
    add_duration(claiming, "--lease", claimed->lease,
                 "How long the job is yours before others may claim it (default: 5min)");
    claiming.add_option("--worker", claimed->worker, "The name of the worker (default: shell)");

    const auto args = std::make_shared<settle_arguments>();
    CLI::App& acking = program.add("ack", "Acknowledge a claimed job as finished", args, ack);
    CLI::App& retrying =
        program.add("retry", "Give a claimed job back for its next attempt", args, retry);
    CLI::App& failing = program.add("fail", "Make a claimed job a dead letter at once", args, fail);
    CLI::App& releasing = program.add(
        "release", "Give a claimed job back without counting the attempt", args, release);
    CLI::App& extending = program.add("extend", "Extend the lease of a claimed job", args, extend);
    for (CLI::App* const command : {&acking, &retrying, &failing, &releasing, &extending}) {
        command->add_option("CLAIM", args->claim, "The first line that `claim` has printed")
            ->required();
        command->group("Jobs in scripts");
    }
    claiming.group("Jobs in scripts");
    add_duration(extending, "DURATION", args->time, "The new length of the lease, counted from now")
        .required();
    add_duration(retrying, "--delay", args->retry_delay,
                 "How long until it is due again (default: 5s, doubled with each failure)");
    add_duration(releasing, "--delay", args->time, "How long until it is due again");
    retrying.add_option("--error", args->error, "The error to record");
    failing.add_option("--error", args->error, "The error to record");
}

} // namespace skein::command
