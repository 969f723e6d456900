#pragma once

#include "sqlite/store/schema/file_tables.hpp"
#include "sqlite/store/transport/claim.hpp"
#include "sqlite/store/transport/messages.hpp"
#include "support/plain_connection.hpp"

#include <filesystem>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// Which program creates the tables.
enum class schema_owner { skein, somebody_else };

/// One connection to a file with a transport; each call is a transaction of its own, as the runtime
/// would run it.
class store_client {
public:
    explicit store_client(const std::filesystem::path& path,
                          schema_owner owner = schema_owner::skein,
                          std::string_view prefix = "harel");

    void publish(std::string_view group, std::string_view payload, int priority = 0,
                 std::optional<std::string_view> routing_key = std::nullopt);

    /// Claims with a unique fence.
    std::optional<core::claimed_message> claim(double now, const core::claim_filter& filter = {},
                                               double visibility = 30);

    /// Claims the heads of several groups at once.
    std::vector<core::claimed_message> claim_many(std::size_t max_count, double now,
                                                  const core::claim_filter& filter = {},
                                                  double visibility = 30);

    /// The payload of a claim, or "none".
    std::string claim_payload(double now, const core::claim_filter& filter = {},
                              double visibility = 30);

    bool has_work(double now, const core::claim_filter& filter = {});
    bool ack(const core::message_fence& fence);
    bool release(const core::message_fence& fence);
    bool park(const core::message_fence& fence, double end);
    bool extend(const core::message_fence& fence, double end);
    std::optional<double> next_lapse(double now);

    /// Whether the transport's schema was current when the client was constructed.
    [[nodiscard]] bool is_current() const noexcept { return is_current_; }
    [[nodiscard]] const support::plain_connection& file() const noexcept { return file_; }
    [[nodiscard]] session& db() { return tables_.to_write(schema_); }

    /// `blocked_until` of a group; "NULL" if it is free.
    [[nodiscard]] std::string blocked_until(std::string_view group) const;

private:
    template <class Function>
    auto write(Function&& function);

    support::plain_connection file_;
    schema schema_;
    file_tables tables_;
    bool is_current_ = false;
};

[[nodiscard]] inline core::claim_filter at_least(int priority)
{
    return {priority, std::nullopt, false};
}

[[nodiscard]] inline core::claim_filter of_keys(std::initializer_list<std::string> keys,
                                                int min_priority = 0)
{
    return {min_priority, std::vector<std::string>(keys), false};
}

} // namespace skein::sqlite::store
