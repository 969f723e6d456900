#include "sqlite/store/store_client.hpp"

#include "sqlite/sql/transport/groups.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/publish.hpp"
#include "support/write_transaction.hpp"

#include <utility>

namespace skein::sqlite::store {

store_client::store_client(const std::filesystem::path& path, schema_owner owner,
                           std::string_view prefix)
    : file_(path), schema_(transport_schema(prefix)), tables_(sqlite::connection(file_.handle()))
{
    if (owner == schema_owner::skein) {
        support::in_write_transaction(file_, [this] {
            tables_.upgrade(schema_, 0);
            return true;
        });
    }
    is_current_ = tables_.is_current(schema_);
}

template <class Function>
auto store_client::write(Function&& function)
{
    return support::in_write_transaction(file_, std::forward<Function>(function));
}

void store_client::publish(std::string_view group, std::string_view payload, int priority,
                           std::optional<std::string_view> routing_key)
{
    write([&] {
        publish_message(db(), {group, payload, priority, routing_key}, 100);
        return true;
    });
}

std::optional<core::claimed_message>
store_client::claim(double now, const core::claim_filter& filter, double visibility)
{
    std::vector<core::claimed_message> claimed = claim_many(1, now, filter, visibility);
    return claimed.empty() ? std::nullopt : std::optional(std::move(claimed.front()));
}

std::vector<core::claimed_message> store_client::claim_many(std::size_t max_count, double now,
                                                            const core::claim_filter& filter,
                                                            double visibility)
{
    const std::vector<claim_request> requests(max_count, {"worker", visibility});
    claim_result result;
    do {
        result = write([&] { return claim_messages(db(), filter, requests, now); });
    } while (!result.is_finished && result.messages.empty());
    return std::move(result.messages);
}

std::string store_client::claim_payload(double now, const core::claim_filter& filter,
                                        double visibility)
{
    const std::optional<core::claimed_message> claimed = claim(now, filter, visibility);
    return claimed ? claimed->payload : "none";
}

bool store_client::has_work(double now, const core::claim_filter& filter)
{
    return has_claimable_group(db(), filter, now);
}

bool store_client::ack(const core::message_fence& fence)
{
    return write([&] { return ack_message(db(), fence); });
}

bool store_client::release(const core::message_fence& fence)
{
    return write([&] { return release_message(db(), fence, 0, 0); });
}

bool store_client::park(const core::message_fence& fence, double end)
{
    return write([&] { return release_message(db(), fence, end, 0); });
}

bool store_client::extend(const core::message_fence& fence, double end)
{
    return write([&] { return extend_message(db(), fence, end); });
}

std::optional<double> store_client::next_lapse(double now)
{
    return sql::transport::groups::next_lapse(db(), {.now = now});
}

std::string store_client::blocked_until(std::string_view group) const
{
    return file_.value("SELECT blocked_until FROM " +
                       schema_.with_prefix("harel_transport_groups") + " WHERE group_id = '" +
                       std::string(group) + "'");
}

} // namespace skein::sqlite::store
