#include "simulation/floods.hpp"

#include <skein/batch.hpp>
#include <skein/worker.hpp>

#include <memory>
#include <stdexcept>
#include <vector>

namespace skein::simulation {

namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t megabyte = 1024 * 1024;
constexpr std::size_t ring_size = 20;

/// Covers the longest pause of a worker, a lease with its grace period, and a backoff.
constexpr instant longest_stall = 45s;

std::string payload_of_size(std::size_t bytes)
{
    return '"' + std::string(bytes, 'x') + '"';
}

/// Returns false if the disk is full.
asio::awaitable<bool> try_to_enqueue(queue target, std::size_t count, const new_job* sample)
{
    const std::vector<new_job> jobs(count, *sample);
    try {
        co_await target.enqueue_many(jobs);
    } catch (const error& refusal) {
        if (refusal.code() != errc::disk_full) {
            throw;
        }
        co_return false;
    }
    co_return true;
}

} // namespace

floods::floods(const stage& parts)
    : stage_(parts), disk_(parts.data.folder(), 8 * megabyte),
      foreign_bytes_(parts.surroundings.one_of<std::uint64_t>({2, 4, 4}) * megabyte),
      next_flood_at_(parts.surroundings.up_to(15s))
{
    disk_.set_foreign_bytes(foreign_bytes_);
    parts.book.on_flood_job = [this](const job_event& event) { on_event(event); };
}

// Producers.

asio::awaitable<void> floods::fill_ring(database db)
{
    const queue ring = db.queue(ring_queue);
    const queue_settings settings{.max_jobs = ring_size, .when_full = overflow_policy::drop_oldest};
    const std::vector<new_job> jobs(ring_size, new_job(payload_of_size(500)));
    co_await ring.replace_settings(settings);
    co_await ring.enqueue_many(jobs);
}

asio::awaitable<void> floods::flood(database db)
{
    world& chance = stage_.surroundings;
    const std::shared_ptr<void> at_end(nullptr, [this](void*) { is_filling_ = false; });
    const auto bytes = chance.one_of<std::size_t>({1'900, 3'900, 10'000, 60'000});
    const auto delay = chance.one_of<instant>({0s, 2s});
    enqueue_options options{.due = duration(delay), .max_attempts = 1000};
    if (chance.one_in(4)) {
        options.concurrency = {.key = "device", .limit = 50};
    }
    const new_job sample(payload_of_size(bytes), options);
    failures_end_at_ = chance.now() + chance.one_of<instant>({0s, 4s, 4s});
    error_text_.assign(chance.one_of<std::size_t>({20, 900, 5'000}), 'e');
    for (std::size_t count = 200'000 / bytes; count != 0;) {
        auto attempt = try_to_enqueue(db.queue(flood_queue), count, &sample);
        const bool is_accepted = co_await std::move(attempt);
        count /= is_accepted ? 1 : 2;
    }
    chance.note("", "the disk is full of " + std::to_string(live_jobs_.size()) + " jobs of " +
                        std::to_string(bytes) + " bytes, with a delay of " + in_seconds(delay) +
                        ", which fail until " + in_seconds(failures_end_at_));
    if (live_jobs_.empty()) {
        chance.fail("the disk stays full after its jobs have ended", {});
    }
    if (chance.one_in(2)) {
        co_await check_ring(db);
    }
}

/// Another program takes a part of the reserve, and keeps it until the flood has drained.
asio::awaitable<void> floods::check_ring(database db)
{
    disk_.set_foreign_bytes(foreign_bytes_ + megabyte / 8);
    stage_.surroundings.note("", "another program leaves " + std::to_string(disk_.free_bytes()) +
                                     " bytes");
    const new_job sample(payload_of_size(500));
    auto attempt = try_to_enqueue(db.queue(ring_queue), 1, &sample);
    const bool is_accepted = co_await std::move(attempt);
    if (!is_accepted) {
        stage_.surroundings.fail("a full ring does not replace its oldest job on a full disk", {});
    }
    stage_.surroundings.reach("a ring turns on a full disk");
}

// Workers.

void floods::start_worker(process& host)
{
    world& chance = stage_.surroundings;
    const queue source = host.db().queue(flood_queue);
    worker_options options{
        .concurrency = chance.one_of<std::size_t>({4, 32}), .visibility = 3s, .backoff = {6s, 6s}};
    if (chance.one_in(3)) {
        host.spawn(
            run(source, batched([this](batch<>& /*jobs*/) { return handle(); }, {}), options));
    } else {
        options.prefetch = chance.one_of<std::size_t>({0, 100});
        host.spawn(run(source, [this](job& /*held*/) { return handle(); }, options));
    }
}

asio::awaitable<void> floods::handle()
{
    if (stage_.surroundings.now() < failures_end_at_) {
        stage_.surroundings.reach("jobs fail on a full disk");
        throw std::runtime_error(error_text_);
    }
    co_return;
}

// The invariants.

void floods::on_event(const job_event& event)
{
    world& history = stage_.surroundings;
    const std::string what = to_string(event.what);
    const std::string name = name_of_job(event.id);
    history.note(name, what + " in the flood");
    if (what == "enqueued") {
        live_jobs_.insert(event.id);
    } else if (what == "claimed" && !live_jobs_.contains(event.id)) {
        history.fail(name + " runs after it was acknowledged or refused", {name});
    } else if (what == "acked") {
        live_jobs_.erase(event.id);
        stalled_for_ = 0s;
        if (!has_work()) {
            history.note("", "the flood has drained");
            history.reach("a full disk drains");
            disk_.set_foreign_bytes(foreign_bytes_);
            next_flood_at_ = history.now() + 10s + history.up_to(20s);
        }
    }
}

/// Once the reserve is used up, work may stall until somebody makes room.
void floods::make_room_if_needed()
{
    const bool is_used_up = !is_filling_ && disk_.free_bytes() < megabyte / 8;
    if (is_used_up && stalled_for_ > 2s && foreign_bytes_ != 0) {
        foreign_bytes_ -= megabyte;
        disk_.set_foreign_bytes(foreign_bytes_);
        stage_.surroundings.note("", "another program makes room");
    }
}

void floods::act(process& client, bool has_able_worker)
{
    world& history = stage_.surroundings;
    if (!has_work() && history.now() >= next_flood_at_ && !stage_.plan.is_winding_down &&
        !stage_.plan.is_locked) {
        is_filling_ = true;
        client.spawn(flood(client.db()));
    }
    if (!has_work()) {
        return;
    }
    history.note_full_disk();
    make_room_if_needed();
    stalled_for_ += has_able_worker && history.lag() == 0s ? tick : 0s;
    if (stalled_for_ > longest_stall) {
        history.fail("none of " + std::to_string(live_jobs_.size()) + " jobs ends, with " +
                         std::to_string(disk_.free_bytes()) + " bytes free",
                     {name_of_job(*live_jobs_.begin())});
    }
}

} // namespace skein::simulation
