// Writes and reads the stored settings of a queue and of its concurrency keys.

#include "postgres/sql/queue/settings.hpp"

#include "backend/rate_limit.hpp"
#include "core/saturating.hpp"
#include "postgres/engine/query.hpp"
#include "postgres/operations/queue/queue.hpp"
#include "postgres/operations/schema.hpp"
#include "runtime/time.hpp"

#include <utility>

namespace skein::postgres {

namespace settings_sql = sql::queue::settings;

runtime::request<bool> server_queue::replace_settings(queue_settings settings) const
{
    settings_sql::set_for_queue_parameters arguments{};
    arguments.clock = clock_argument();
    arguments.queue = name_;
    arguments.concurrency = settings.concurrency;
    if (settings.rate) {
        const core::pace rate = backend::stored_pace(*settings.rate);
        arguments.permits = rate.permits;
        arguments.per = rate.per;
        arguments.burst = rate.burst;
    }
    arguments.key_concurrency = settings.key_concurrency;
    arguments.max_jobs = settings.max_jobs;
    arguments.max_bytes = settings.max_bytes;
    arguments.when_full = core::text_of(settings.when_full);
    arguments.max_dead_letters = settings.max_dead_letters;
    if (settings.keep_finished) {
        arguments.keep_finished = runtime::whole_seconds(*settings.keep_finished);
    }
    arguments.on_death = optional_view(settings.on_death);
    return make_query(queue_schema(), settings_sql::set_for_queue(arguments));
}

runtime::request<bool> server_queue::replace_key_settings(std::string key,
                                                          key_settings settings) const
{
    return make_query(queue_schema(),
                      settings_sql::set_for_key({.clock = clock_argument(),
                                                 .queue = name_,
                                                 .key = key,
                                                 .concurrency = settings.concurrency}));
}

runtime::request<queue_settings> server_queue::find_settings() const
{
    const auto to_settings = [](const std::optional<settings_sql::find_for_queue_row>& row) {
        queue_settings settings;
        if (row) {
            settings = {row->concurrency, row->key_concurrency};
            if (row->permits) {
                settings.rate = backend::public_pace({*row->permits, row->per, row->burst});
            }
            backend::set_capacity(settings, core::capacity_in(*row));
            if (row->keep_finished) {
                settings.keep_finished = std::chrono::seconds(*row->keep_finished);
            }
            settings.on_death = row->on_death;
        }
        return settings;
    };
    return make_read(queue_schema(), settings_sql::find_for_queue({.queue = name_}), to_settings);
}

runtime::request<key_settings> server_queue::find_key_settings(std::string key) const
{
    return make_read(queue_schema(), settings_sql::find_for_key({.queue = name_, .key = key}),
                     [](const std::optional<settings_sql::key_row>& row) {
                         return row ? key_settings{row->concurrency} : key_settings();
                     });
}

runtime::request<list_page<configured_key>>
server_queue::configured_keys(std::optional<std::string> after, std::int64_t limit) const
{
    const auto to_page = [limit](const std::vector<settings_sql::key_row>& keys) {
        list_page<configured_key> page;
        for (const settings_sql::key_row& row : keys) {
            if (std::ssize(page) == limit) {
                page.next = page.back().key;
                break;
            }
            page.push_back({row.key, {row.concurrency}});
        }
        return page;
    };
    return make_read(queue_schema(),
                     settings_sql::list_keys({.queue = name_,
                                              .after = optional_view(after),
                                              .limit = core::saturating_add(limit, 1)}),
                     to_page);
}

} // namespace skein::postgres
