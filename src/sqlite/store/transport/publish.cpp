#include "sqlite/store/transport/publish.hpp"

#include "sqlite/sql/transport/publish.hpp"
#include "sqlite/store/insert_rows.hpp"
#include "sqlite/store/schema/upgrade.hpp"
#include "sqlite/store/transport/groups.hpp"

#include <algorithm>
#include <cstdint>

namespace skein::sqlite::store {

namespace {

namespace publish_sql = sql::transport::publish;

bool is_any_group_starving(session& db, double now)
{
    const double before = now - core::max_wait_for_turn;
    for (auto tier = publish_sql::next_tier(db, {.first_tier = 0}); tier;
         tier = publish_sql::next_tier(db, {.first_tier = *tier + 1})) {
        if (publish_sql::waits_since(db, {.tier = *tier, .now = now}).value_or(now) < before) {
            return true;
        }
    }
    return std::ranges::any_of(
        publish_sql::lapsed_groups(db, {.now = now, .limit = core::max_examined_lapses}),
        [&](const auto& group) { return group.priority >= 0 && group.waits_since < before; });
}

/// Appends messages, and collects their numbers.
class message_appender {
public:
    message_appender(session& db, std::span<const new_message> messages, double now)
        : db_(db), now_(now), is_starving_(is_any_group_starving(db, now))
    {
        // Even before any claim, the last turn comes after the first, whose stamp is 0.
        if (is_starving_ || std::ranges::any_of(messages, &new_message::takes_last_turn)) {
            last_turn_ = std::max(largest_stamp(db), least_stamp);
        }
        results.reserve(messages.size());
    }

    /// Ignores headers and keys.
    void append(std::span<const new_message> messages)
    {
        if (messages.empty()) {
            return;
        }
        // The groups come first: a message without its group's row would be invisible.
        insert_rows(db_, publish_sql::insert_groups, messages, [this](const new_message& message) {
            const bool is_last = is_starving_ || message.takes_last_turn;
            return publish_sql::insert_groups_parameters{
                .group_id = message.group_id,
                .priority = message.priority,
                .routing_key = message.routing_key,
                .last_claimed_at = is_last ? last_turn_ : 0.0,
                .waits_since = is_last ? std::optional(now_) : std::nullopt};
        });
        insert_rows(db_, publish_sql::insert_messages, messages,
                    [this](const new_message& message) {
                        return publish_sql::insert_messages_parameters{
                            .group_id = message.group_id, .now = now_, .payload = message.payload};
                    });
        const std::int64_t last = db_.connection().last_insert_rowid();
        for (std::int64_t after = std::ssize(messages) - 1; after >= 0; --after) {
            results.push_back({.seq = last - after, .is_new = true});
        }
    }

    /// For a message with headers or a key.
    void append_alone(const new_message& message)
    {
        const std::optional<std::string_view>& key = message.unique_key;
        if (const auto holder =
                key ? publish_sql::find_key(db_, {.key = *key, .now = now_}) : std::nullopt) {
            results.push_back({.seq = *holder, .is_new = false});
            return;
        }
        if (message.headers) {
            install_triggers(db_, optional_triggers::message_notes);
        }
        append({&message, 1});
        const std::int64_t seq = results.back().seq;
        if (message.headers) {
            publish_sql::set_headers(db_, {.seq = seq, .headers = *message.headers});
        }
        if (key) {
            publish_sql::take_key(
                db_,
                {.key = *key, .seq = seq, .now = now_, .expires_at = now_ + message.unique_period});
        }
    }

    std::vector<core::published_message> results;

private:
    session& db_;
    const double now_;
    const bool is_starving_;
    double last_turn_ = 0;
};

} // namespace

std::vector<core::published_message>
publish_messages(session& db, std::span<const new_message> messages, double now)
{
    const auto keys = std::ranges::count_if(
        messages, [](const new_message& message) { return message.unique_key.has_value(); });
    if (keys != 0) {
        publish_sql::prune_keys(db, {.now = now, .limit = keys * core::pruned_keys_per_key});
    }
    message_appender appender(db, messages, now);
    while (!messages.empty()) {
        const auto special = std::ranges::find_if(messages, [](const new_message& message) {
            return message.headers || message.unique_key;
        });
        appender.append({messages.begin(), special});
        messages = {special, messages.end()};
        if (!messages.empty()) {
            appender.append_alone(messages.front());
            messages = messages.subspan(1);
        }
    }
    return std::move(appender.results);
}

} // namespace skein::sqlite::store
