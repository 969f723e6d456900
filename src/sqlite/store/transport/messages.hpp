#pragma once

#include "core/message.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/store/multi_row.hpp"
#include "sqlite/store/transport/groups.hpp"
#include "sqlite/store/transport/lease_tokens.hpp"
#include "sqlite/store/transport/schema.hpp"
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::sqlite::store {

/// The metadata (headers and attempts) of messages. The file may have no table for it; see
/// `message_metadata_tables`.
class message_metadata_table {
public:
    message_metadata_table(sqlite::connection connection, const transport_names& names);

    /// Whether the table exists, which the other functions require; see `connection::has_table`.
    [[nodiscard]] bool has_table() const noexcept { return connection_.has_table(table_.c_str()); }

    [[nodiscard]] core::message_metadata read(std::int64_t seq);

    // The following functions need a write transaction.

    /// Writes the headers of a new message.
    void set_headers(std::int64_t seq, std::string_view headers);

    /// Counts one more attempt. Returns the metadata, including that attempt.
    core::message_metadata count_attempt(std::int64_t seq);

private:
    sqlite::connection connection_;
    std::string table_;
    sqlite::statement read_;
    sqlite::statement set_headers_;
    sqlite::statement count_attempt_;
};

struct new_message {
    std::string_view group_id;
    std::string_view payload;
    // The next three fields apply only if the message creates the group's row.
    int priority = 0;
    std::optional<std::string_view> routing_key = std::nullopt;
    /// Whether the group's turn comes after all existing ones. Otherwise it comes first, as the
    /// format specifies, even for a group that drains and is filled again and again.
    bool takes_last_turn = false;
    /// A JSON object of strings. Needs the metadata table; see `transport::create_metadata_table`.
    std::optional<std::string_view> headers = std::nullopt;
};

/// A claim of one message.
struct claim_request {
    std::string_view worker;
    double visibility = 0; ///< seconds
    /// Whether the claim counts as an attempt. Needs the metadata table.
    bool counts_attempt = false;

    bool operator==(const claim_request&) const = default;
};

struct claim_result {
    std::vector<core::claimed_message> messages;
    /// False if the call stopped early at its limit of corrected groups. Call again to continue,
    /// preferably in a new transaction.
    bool is_finished = true;
    /// Whether leases or parks had ended, whatever their groups' keys: another filter may now find
    /// something.
    bool has_freed = false;
};

/// Ordered message groups. Times are epoch seconds. Changes need a write transaction, and a
/// savepoint if they take several statements.
class transport {
public:
    transport(sqlite::connection connection, const transport_names& names, schema_state state);

    /// Creates the metadata table, which few transports need, if it is missing.
    void create_metadata_table();

    /// Appends the messages in their order.
    void publish(std::span<const new_message> messages);
    void publish(const new_message& message) { publish({&message, 1}); }

    /// Whether a claim is worth a write transaction.
    [[nodiscard]] bool has_work(const core::claim_filter& filter, double now);

    /// Leases one message per request, in the order of the requests, until `now + visibility`: the
    /// oldest message of each group whose turn it is. Returns fewer if the filter accepts fewer
    /// free groups. Adjacent equal requests are cheapest.
    [[nodiscard]] claim_result claim(const core::claim_filter& filter,
                                     std::span<const claim_request> requests, double now);

    /// Removes the messages. Returns whether each fence was valid. A stale fence changes nothing,
    /// in this function and in those below.
    std::vector<bool> ack(std::span<const core::message_fence* const> fences);
    bool ack(const core::message_fence& fence);

    /// The message as it was claimed; `nullopt` if the fence is stale.
    [[nodiscard]] std::optional<core::claimed_message> find(const core::message_fence& fence);

    /// The first message of a group, without its lease; `nullopt` if there is none.
    [[nodiscard]] std::optional<core::claimed_message> peek(std::string_view group_id);

    /// Like `ack`, but returns the message, to store it elsewhere. `nullopt` if the fence is stale.
    [[nodiscard]] std::optional<core::claimed_message> take_out(const core::message_fence& fence);

    /// Undoes the attempt that the claim counted, for a message that no handler has received.
    void forget_attempt(const core::message_fence& fence);

    /// Gives the message back, claimable at once. Its group keeps its place in the rotation.
    bool release(const core::message_fence& fence);

    /// Gives the message back and blocks its group until `end`.
    bool park(const core::message_fence& fence, double end);

    /// Frees the group's oldest message if it is parked at `now`. Returns whether it was.
    bool unpark(std::string_view group_id, double now);

    /// Moves the end of the lease, even of a lapsed one that nobody has taken since.
    bool extend(const core::message_fence& fence, double end);

    /// The end of the lease while the fence holds.
    [[nodiscard]] std::optional<double> leased_until(const core::message_fence& fence);

    /// The end of the earliest lease or park that still holds at `now`.
    [[nodiscard]] std::optional<double> next_lapse(double now);

private:
    std::vector<group_candidate> next_by_message(const core::claim_filter& filter, double now,
                                                 std::size_t limit);
    std::size_t lease_heads(std::vector<core::claimed_message>& messages,
                            const std::vector<group_candidate>& candidates,
                            std::span<const claim_request>& requests, double now);
    std::vector<std::int64_t> add_free_heads(std::vector<core::claimed_message>& heads,
                                             const std::vector<group_candidate>& groups,
                                             double now);
    void lease(std::span<core::claimed_message> heads, std::span<const std::int64_t> groups,
               const claim_request& request, double now);
    void set_claimed(std::span<const std::int64_t> groups, double now, double end);
    double largest_stamp();

    sqlite::connection connection_;
    transport_names names_;
    message_metadata_table metadata_;
    std::unique_ptr<claimable_groups> groups_;
    lease_token_generator tokens_;
    rows_insert insert_groups_;
    rows_insert insert_messages_;
    rows_query read_heads_;
    sqlite::statement free_groups_by_message_;
    sqlite::statement largest_stamp_;
    rows_statement lease_;
    rows_query read_acked_;
    rows_statement remove_groups_;
    rows_statement remove_messages_;
    sqlite::statement read_leased_;
    sqlite::statement peek_;
    sqlite::statement uncount_attempt_;
    sqlite::statement release_;
    sqlite::statement relock_;
    sqlite::statement unpark_;
};

} // namespace skein::sqlite::store
