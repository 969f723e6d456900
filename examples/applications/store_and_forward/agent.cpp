#include "agent.hpp"

#include <chrono>
#include <utility>

agent::agent(const skein::database& db, broker uplink)
    : db_(db), readings_(db.queue("readings")), broker_(std::move(uplink))
{
    skein::sync_wait(readings_.replace_settings({
        .max_jobs = 7 * 24 * 6, // a week, at six readings an hour
        .max_bytes = 2'000'000,
        .when_full = skein::overflow_policy::drop_oldest,
        .max_dead_letters = 10,
    }));

    const auto send = [this](skein::batch<reading>& batch) { upload(batch); };
    const auto handler =
        skein::batched(skein::blocking(network_, send), {.max_size = 100, .max_bytes = 128'000});
    tasks_.start([this, handler](auto stop) {
        return skein::run(readings_, handler, {.concurrency = 1}, stop);
    });
    tasks_.start([this](auto stop) { return db_.maintain(stop); });
    end_of_tasks_ = std::async(std::launch::async, [this] { skein::sync_wait(tasks_.join()); });
}

void agent::store(const reading& sample) const
{
    if (end_of_tasks_.wait_for(std::chrono::seconds{0}) == std::future_status::ready) {
        end_of_tasks_.get(); // throws the error that has ended them
    }
    skein::sync_wait(readings_.enqueue(sample));
}

void agent::upload(items batch) const
{
    if (publish(batch)) {
        for (auto& item : batch) {
            item.mark_done(); // even if a later part of the batch throws
        }
    } else if (!publish({})) {
        throw skein::unavailable("the broker takes no messages");
    } else if (batch.size() > 1) {
        upload(batch.first(batch.size() / 2));
        upload(batch.subspan(batch.size() / 2));
    } else {
        batch.front().mark_retried("the broker does not take this reading");
    }
}

bool agent::publish(items batch) const
{
    const skein::queue_usage usage = skein::sync_wait(readings_.usage());
    nlohmann::json message{{"dropped", usage.dropped_jobs}, {"readings", nlohmann::json::array()}};
    for (const auto& item : batch) {
        nlohmann::json entry = item.payload();
        entry["id"] = item.job().id();
        message["readings"].push_back(std::move(entry));
    }
    return broker_.publish("readings", message.dump());
}
