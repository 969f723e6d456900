#include "postgres/log/server_channel.hpp"

#include "postgres/log/log_publish.hpp"
#include "postgres/log/log_wait.hpp"
#include "postgres/query.hpp"
#include "runtime/awaiting.hpp"

#include <limits>
#include <vector>

namespace skein::postgres {

namespace {

// Notifications of all channels are ordered by their time, then their id.
struct notification_place {
    std::int64_t time = std::numeric_limits<std::int64_t>::min();
    std::int64_t id = 0;
};

// The last place to remove, if there is one: before $2 seconds ago, or behind the newest $3.
constexpr const char* last_place_sql = R"sql(
SELECT p.place[1], p.place[2] FROM (SELECT greatest(
    CASE WHEN $2::bigint IS NOT NULL THEN ARRAY[skein_add(skein_now($1), -$2), 0] END,
    CASE WHEN $3::bigint IS NOT NULL THEN (SELECT ARRAY[created_at, id] FROM skein_notifications
        ORDER BY created_at DESC, id DESC OFFSET $3 LIMIT 1) END) AS place) AS p
WHERE p.place IS NOT NULL)sql";

// Removes at most 500 between two places. Returns how many, and the last of them.
constexpr const char* prune_notifications_sql = R"sql(
WITH first AS MATERIALIZED (
    SELECT ctid FROM skein_notifications
    WHERE (created_at, id) > ($1::bigint, $2::bigint) AND (created_at, id) <= ($3::bigint, $4::bigint)
    ORDER BY created_at, id LIMIT 500 FOR UPDATE SKIP LOCKED
), gone AS (
    DELETE FROM skein_notifications n USING first f WHERE n.ctid = f.ctid
    RETURNING ARRAY[n.created_at, n.id] AS place
)
SELECT count(*), (max(place))[1], (max(place))[2] FROM gone)sql";

constexpr std::int64_t full_slice_of_notifications = 500;

struct notification_slice {
    std::int64_t removed = 0;
    notification_place last;
};

auto find_last_place(const server_engine& here, const std::optional<std::int64_t>& older_than,
                     const std::optional<std::int64_t>& keep)
{
    static const auto what = make_statement("skein_last_notification_to_prune", last_place_sql);
    return make_query(log_schema(), {what, {here.moment(), value_of(older_than), value_of(keep)}},
                      [](rows found) {
                          return found.next() ? std::optional<notification_place>(
                                                    {found.integer(0), found.integer(1)})
                                              : std::nullopt;
                      });
}

auto prune_slice(const notification_place& after, const notification_place& last)
{
    static const auto what = make_statement("skein_prune_notifications", prune_notifications_sql);
    return make_query(
        log_schema(),
        {what, {value_of(after.time), value_of(after.id), value_of(last.time), value_of(last.id)}},
        [](rows found) {
            found.next();
            return notification_slice{found.integer(0), {found.integer(1), found.integer(2)}};
        });
}

} // namespace

runtime::request<server_channel::page_handle>
server_channel::next_page(const port::log_place& from, std::size_t most,
                          runtime::patience how_long) const
{
    return std::make_shared<log_wait<notification>>(log_calls::notifications(), name(), from, most,
                                                    how_long);
}

runtime::request<std::int64_t> server_channel::notify(std::string payload,
                                                      std::optional<std::string> headers) const
{
    port::new_events one;
    one.push_back({std::nullopt, std::move(payload), std::move(headers)});
    const auto notifying =
        std::make_shared<log_publish>(here_, log_calls::notifications(), name(), std::move(one));
    return {notifying, notifying->result.front()};
}

asio::awaitable<port::log_place> server_channel::end() const
{
    const auto asked = make_query(
        log_schema(), {log_calls::notifications().last, {value_of(std::string_view(name()))}},
        [](rows found) {
            found.next();
            return port::log_place{found.integer(0), 0};
        });
    return runtime::await_result(engine(), asked);
}

asio::awaitable<std::size_t> prune_notifications(std::shared_ptr<server_engine> here,
                                                 std::optional<std::int64_t> older_than,
                                                 std::optional<std::int64_t> keep)
{
    const std::optional<notification_place> last =
        co_await runtime::await_result(here, find_last_place(*here, older_than, keep));
    std::size_t count = 0;
    notification_slice done{last ? full_slice_of_notifications : 0, {}};
    while (done.removed == full_slice_of_notifications) {
        done = co_await runtime::await_result(here, prune_slice(done.last, *last));
        count += static_cast<std::size_t>(done.removed);
    }
    co_return count;
}

} // namespace skein::postgres
