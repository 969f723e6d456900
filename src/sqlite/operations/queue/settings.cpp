// Writing and reading the stored settings of a queue and its keys.

#include "sqlite/store/queue/settings.hpp"
#include "backend/rate_limit.hpp"
#include "core/saturating.hpp"
#include "runtime/time.hpp"
#include "sqlite/operations/generic_ops.hpp"
#include "sqlite/operations/queue/queue.hpp"
#include "sqlite/sql/queue/settings.hpp"
#include "sqlite/store/queue/death_notices.hpp"

#include <utility>

namespace skein::sqlite::operations {

namespace {

std::optional<core::pace> stored_rate(const std::optional<paced>& rate)
{
    return rate.transform(backend::stored_pace);
}

std::optional<paced> public_rate(const std::optional<core::pace>& rate)
{
    return rate.transform(backend::public_pace);
}

} // namespace

queue_settings read_queue_settings(session& db, std::string_view queue)
{
    const store::stored_settings stored = store::find_queue_settings(db, queue);
    queue_settings settings{.concurrency = stored.concurrency,
                            .key_concurrency = stored.key_concurrency,
                            .rate = public_rate(stored.rate)};
    backend::set_capacity(settings, read_capacity(db, queue).limits);
    if (const auto seconds = store::find_keep_finished(db, queue)) {
        settings.keep_finished = std::chrono::seconds(*seconds);
    }
    settings.on_death = store::find_notice_queue(db, queue);
    return settings;
}

runtime::request<bool> file_queue::replace_settings(queue_settings settings) const
{
    const store::stored_settings stored{.concurrency = settings.concurrency,
                                        .key_concurrency = settings.key_concurrency,
                                        .rate = stored_rate(settings.rate)};
    const core::capacity limits = backend::capacity_of(settings);
    const auto retention = settings.keep_finished.transform(runtime::whole_seconds);
    return make_write_op([queue = self(), stored, limits, retention,
                          on_death = std::move(settings.on_death)](engine::batch& batch) {
        batch.notify_waiters(*queue->source);
        session& db = batch.tables();
        const bool has_changed = store::replace_settings(
            db, queue->name(), stored, limits, retention, runtime::to_exact_time(batch.now()));
        return store::set_notice_queue(db, queue->name(), on_death) || has_changed;
    });
}

runtime::request<bool> file_queue::replace_key_settings(std::string key,
                                                        key_settings settings) const
{
    return make_write_op([queue = self(), key = std::move(key), settings](engine::batch& batch) {
        batch.notify_waiters(*queue->source);
        return store::set_key_limit(batch.tables(), queue->name(), key, settings.concurrency);
    });
}

runtime::request<queue_settings> file_queue::find_settings() const
{
    const auto read = [queue = self()](session& db, std::int64_t /*now*/) {
        return read_queue_settings(db, queue->name());
    };
    return make_read_op(engine(), read);
}

runtime::request<key_settings> file_queue::find_key_settings(std::string key) const
{
    auto read = [queue = self(), key = std::move(key)](session& db, std::int64_t /*now*/) {
        return key_settings{
            sql::queue::settings::find_key_limit(db, {.queue = queue->name(), .key = key})};
    };
    return make_read_op(engine(), std::move(read));
}

runtime::request<list_page<configured_key>>
file_queue::configured_keys(std::optional<std::string> after, std::int64_t limit) const
{
    auto read = [queue = self(), after = std::move(after), limit](session& db,
                                                                  std::int64_t /*now*/) {
        list_page<configured_key> page;
        for (auto& stored :
             sql::queue::settings::list_keys(db, {.queue = queue->name(),
                                                  .after = after,
                                                  .limit = core::saturating_add(limit, 1)})) {
            if (std::ssize(page) == limit) {
                page.next = page.back().key;
                break;
            }
            page.push_back({std::move(stored.key), {stored.concurrency}});
        }
        return page;
    };
    return make_read_op(engine(), std::move(read));
}

} // namespace skein::sqlite::operations
