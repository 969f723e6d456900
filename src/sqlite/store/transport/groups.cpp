#include "sqlite/store/transport/groups.hpp"

#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/sql/transport/messages.hpp"
#include "sqlite/store/slices.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace skein::sqlite::store {

namespace {

namespace group_sql = sql::transport::groups;

// Many leases may end at the same time, and freeing their groups holds the write lock.
constexpr int max_freed_groups = 256;

// Other programs may write any priority; the indexes count higher ones as this.
constexpr int highest_priority = 4;

/// Sorts candidates by turn, removes duplicates, and keeps the first `limit`.
void keep_first(std::vector<group_candidate>& candidates, std::size_t limit)
{
    if (!std::ranges::is_sorted(candidates)) { // those of a single tier are already sorted
        std::ranges::sort(candidates);
    }
    const auto duplicates = std::ranges::unique(candidates);
    candidates.erase(duplicates.begin(), duplicates.end());
    if (candidates.size() > limit) {
        candidates.resize(limit);
    }
}

/// Reads the index of one routing key, or that of all groups if there is no `key`.
cursor<group_sql::free_group_row> read_tiers(session& db, std::optional<std::string_view> key,
                                             int first_tier, int last_tier, std::int64_t limit)
{
    if (key) {
        return group_sql::next_of_key.open(db, {.routing_key = *key,
                                                .first_tier = first_tier,
                                                .last_tier = last_tier,
                                                .limit = limit});
    }
    return group_sql::next_of_all.open(
        db, {.first_tier = first_tier, .last_tier = last_tier, .limit = limit});
}

/// Adds the first `limit` groups of each tier in the range. An empty tier costs nothing.
void probe_tiers(session& db, std::vector<group_candidate>& candidates, std::size_t limit,
                 int first_tier, int last_tier, std::optional<std::string_view> key = std::nullopt)
{
    std::size_t count = limit;
    while (count == limit && first_tier <= last_tier) {
        auto rows = read_tiers(db, key, first_tier, last_tier, static_cast<std::int64_t>(limit));
        int tier = first_tier;
        for (count = 0; const auto row = rows.next(); ++count) {
            candidates.push_back({row->last_claimed_at, row->rowid});
            if (count + 1 == limit) {
                tier = static_cast<int>(row->tier);
            }
        }
        // The limit may have cut the last tier short. Read it again, unless it filled the
        // limit.
        first_tier = tier == first_tier ? tier + 1 : tier;
    }
}

} // namespace

bool has_claimable_group(session& db, const core::claim_filter& filter, double now)
{
    return group_sql::any_lapsed(db, {.now = now}) || !next_groups(db, filter, 1).empty();
}

std::vector<std::string> find_keys_with_work(session& db, const std::set<std::string>& keys,
                                             double now)
{
    if (!keys.empty() && group_sql::any_lapsed(db, {.now = now})) {
        return {*keys.begin()}; // any claim frees the lapsed groups
    }
    std::vector<std::string> found;
    for (auto& row : group_sql::keys_with_work(db, {.limit = std::ssize(keys) + 1})) {
        found.push_back(std::move(row.routing_key));
    }
    if (found.size() <= keys.size()) {
        std::erase_if(found, [&](const std::string& key) { return !keys.contains(key); });
        return found;
    }
    found.clear();
    std::ranges::copy_if(keys, std::back_inserter(found), [&](const std::string& key) {
        return read_tiers(db, key, 0, highest_priority, 1).next().has_value();
    });
    return found;
}

std::size_t free_lapsed_groups(session& db, double now)
{
    if (!group_sql::any_lapsed(db, {.now = now})) {
        return 0;
    }
    const int freed = group_sql::free_lapsed(
        db, {.now = now, .limit = std::min<std::int64_t>(max_freed_groups, db.limits.max_rows)});
    require_changed(freed, 1);
    return static_cast<std::size_t>(freed);
}

std::vector<group_candidate> next_groups(session& db, const core::claim_filter& filter,
                                         std::size_t limit)
{
    std::vector<group_candidate> candidates;
    if (!filter.routing_keys) {
        probe_tiers(db, candidates, limit, 2 * filter.min_priority, 2 * highest_priority + 1);
    } else {
        for (const std::string& key : *filter.routing_keys) {
            probe_tiers(db, candidates, limit, filter.min_priority, highest_priority, key);
        }
        for (int priority = filter.min_priority;
             filter.or_without_key && priority <= highest_priority; ++priority) {
            probe_tiers(db, candidates, limit, 2 * priority, 2 * priority);
        }
    }
    keep_first(candidates, limit);
    return candidates;
}

std::vector<group_candidate> next_groups_by_message(session& db, const core::claim_filter& filter,
                                                    double now, std::size_t limit)
{
    constexpr int max_considered_groups = 500;
    std::vector<group_candidate> candidates;
    auto rows = sql::transport::messages::free_groups_by_message.open(
        db, {.min_priority = filter.min_priority, .now = now, .limit = max_considered_groups});
    while (const auto row = rows.next()) {
        const std::optional<std::string>& key = row->routing_key;
        if (!filter.routing_keys ||
            (key ? std::ranges::count(*filter.routing_keys, *key) != 0 : filter.or_without_key)) {
            candidates.push_back({row->last_claimed_at, row->rowid});
        }
    }
    keep_first(candidates, limit);
    return candidates;
}

double largest_stamp(session& db)
{
    return sql::transport::messages::largest_stamp(db).value_or(0);
}

} // namespace skein::sqlite::store
