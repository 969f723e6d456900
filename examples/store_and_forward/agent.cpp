#include "agent.hpp"

#include "pause.hpp"

#include <asio/co_spawn.hpp>

#include <iostream>
#include <stdexcept>
#include <utility>

agent::agent(const skein::database& db, broker uplink)
    : readings_(db.queue("readings")), broker_(std::move(uplink))
{
    skein::sync_wait(readings_.replace_settings({
        .max_jobs = 7 * 24 * 6, // a week, at six readings an hour
        .when_full = skein::overflow_policy::drop_oldest,
        .max_dead_letters = 100,
    }));
}

asio::awaitable<void> agent::store(reading sample)
{
    // Jobs with the same due time keep their order, whatever the clock does.
    constexpr skein::clock::wall_time epoch{};
    co_await readings_.enqueue(sample, {.due = epoch, .max_attempts = 100});
}

asio::awaitable<void> agent::forward(std::chrono::milliseconds retry_pause, std::stop_token stop)
{
    const auto probe = [this]() -> asio::awaitable<bool> { co_return broker_.is_reachable(); };
    while (!stop.stop_requested()) {
        const bool is_online = co_await asio::co_spawn(network_, probe(), asio::use_awaitable);
        if (is_online) {
            co_await forward_while_online(stop);
        }
        co_await pause_for(retry_pause, stop);
    }
}

asio::awaitable<void> agent::forward_while_online(std::stop_token stop)
{
    std::stop_source session;
    const std::stop_callback pass_on(stop, [&session] { session.request_stop(); });

    const auto send = [this, session](skein::batch<reading>& batch) mutable {
        try {
            upload(batch);
        } catch (const std::runtime_error& failure) {
            std::clog << "The upload has failed: " << failure.what() << '\n';
            for (auto& item : batch) {
                item.mark_released();
            }
            session.request_stop();
        }
    };
    const auto handler = skein::batched(skein::blocking(network_, send), {.max_size = 100});
    co_await skein::run(readings_, handler, {.concurrency = 1, .report_status = false},
                        session.get_token());
}

void agent::upload(const skein::batch<reading>& batch) const
{
    const skein::queue_usage usage = skein::sync_wait(readings_.usage());
    nlohmann::json message{{"dropped", usage.dropped_jobs}};
    for (const auto& item : batch) {
        nlohmann::json entry = item.payload();
        entry["id"] = item.job().id();
        message["readings"].push_back(std::move(entry));
    }
    broker_.publish("readings", message.dump());
}
