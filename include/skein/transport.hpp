#pragma once

#include <skein/asio.hpp>
#include <skein/claim_options.hpp>
#include <skein/clock.hpp>
#include <skein/database_handle.hpp>
#include <skein/decision.hpp>
#include <skein/export.hpp>
#include <skein/fence.hpp>
#include <skein/list_page.hpp>
#include <skein/message.hpp>
#include <skein/message_batch.hpp>
#include <skein/message_info.hpp>
#include <skein/parameters.hpp>
#include <skein/payload.hpp>
#include <skein/range_of.hpp>
#include <skein/transaction.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skein::backend {
class transport;
}

namespace skein::inline v1_0 {

/// How many messages and groups a transport has. `messages` is the sum of `waiting`, `in_flight`
/// and `parked`.
struct transport_counts {
    std::size_t messages = 0; ///< in any state
    std::size_t groups = 0;   ///< groups that have messages

    /// Messages that are neither in flight nor parked: those that can be claimed now, and those
    /// behind another message of their group. Includes messages whose lease or delay has ended.
    std::size_t waiting = 0;
    std::size_t in_flight = 0; ///< messages with an active lease
    std::size_t parked = 0;    ///< messages given back with a delay that is not over

    /// The sequence number of the oldest waiting message. Absent if no message is waiting.
    /// `message_vitals` has its age.
    std::optional<std::int64_t> oldest_waiting_seq;
    std::string oldest_waiting_group; ///< the oldest waiting message's group, or empty

    /// Groups that claims cannot find, because their row is missing. Another program that publishes
    /// in two commits may be between those commits right now. An orphan that remains was left by a
    /// program that died between them; see `transport::repair`.
    std::size_t orphans = 0;
    /// Rows of groups without messages, left by a program that died between two commits. Claims
    /// remove those they find.
    std::size_t ghosts = 0;

    /// Whether the counts are estimates, as in the `inventory` of a transport with more than 20,000
    /// messages or groups. Orphans, ghosts and the oldest waiting message are then searched for
    /// only among the first 5,000 messages and groups.
    bool is_estimated = false;
};

/// The state of a group's oldest message; the others wait behind it.
enum class group_state {
    free,      ///< it can be claimed; also when there is no message
    in_flight, ///< it is leased
    parked,    ///< it was given back with a delay
};

/// A group, as returned by `transport::groups`.
struct transport_group {
    std::string name;
    std::size_t messages = 0; ///< zero: a ghost, see `transport_counts`
    int priority = 0;         ///< 0 to 4
    std::optional<std::string> routing_key;
    std::optional<clock::wall_time> last_claimed_at; ///< absent if not claimed since it was created
    group_state state = group_state::free;
    /// The end of the lease or the delay; absent when the group is free.
    std::optional<clock::wall_time> until;
    /// The worker named in the claim; empty unless the group is in flight.
    std::string worker;
    /// Whether the group has more messages than `messages` says. Counting stops at 100,000 divided
    /// by the limit of the page, but not before 100.
    bool has_more_messages = false;
};

/// Selects the messages of a group by their sequence numbers. Both ends are included.
struct message_range {
    std::int64_t from_seq = 0;
    /// Absent: up to the message that is the newest when the operation begins.
    std::optional<std::int64_t> through_seq = {};
};

/// Selects the groups that meet every given condition.
struct group_filter {
    /// Matches groups whose names begin with this prefix.
    std::string name_prefix = {};

    std::optional<group_state> state = {};

    /// Matches this priority and higher ones.
    std::optional<int> min_priority = {};

    /// Matches exactly this routing key.
    std::optional<std::string> routing_key = {};
};

/// Selects a transport of the database, and how it treats its messages.
struct transport_options {
    /// Prefix of the tables `<prefix>_transport_messages` and `<prefix>_transport_groups`; a
    /// database can hold any number of transports. A letter or underscore, then up to 29 letters,
    /// digits and underscores; not `sqlite_…`, which SQLite reserves. Case is ignored.
    std::string prefix = "harel";

    /// The visibility timeout: how long a claimed message is leased unless the claim says
    /// otherwise. Zero or more. A claim loop gets exactly this lease, so it is a deadline for the
    /// work. Absent: 30 seconds, and skein renews the lease while the message is held.
    std::optional<duration> visibility = {};

    /// Whether a newly created group always waits behind the existing ones. Otherwise a new group
    /// goes first, and so does a group that has become empty and gets another message, unless a
    /// free group has had its last turn over a second ago. Set this option on the handle that
    /// publishes.
    bool fair_turns = false;
};

/// Makes it safe to repeat a publish, for example after `errc::outcome_unknown`.
struct message_unique_options {
    /// The unique key, of up to 1,000 bytes. While a message of any group of the transport has
    /// taken it, another one with this key is not published. Absent: the message is not unique.
    required<std::optional<std::string>> key;

    /// How long after the publish the key stays taken, whatever becomes of the message; more than
    /// zero. A duplicate does not prolong it. Later publishes with a key remove the expired ones.
    duration period = std::chrono::hours{24};
};

/// Which messages `transport::skip` takes.
struct skip_options {
    /// Whether it also takes a message that is in flight. The group then stays parked until that
    /// lease would have ended, so that its next message does not run beside the skipped one.
    bool includes_in_flight = false;
};

/// Options of a new message.
struct publish_options {
    /// Priority of the group, 0 to 4. Claims can filter by it (`min_priority`), but it does not
    /// order the groups. It takes effect only when this publish creates the group, and stays until
    /// the group becomes empty.
    int priority = 0;

    /// Which kind of worker the group is for. Like the priority, it takes effect only when this
    /// publish creates the group. Absent: no key.
    std::optional<std::string> routing_key = {};

    /// Short strings that travel with the payload, see `skein::headers`.
    skein::headers headers = {};

    /// The unique key: `{.key = "deposit-17"}`.
    message_unique_options unique = {.key = detail::left_out};
};

/// One of the messages of `publish_many`. It owns its group, its payload and its options.
class new_message {
public:
    /// Encodes a value or copies a string. The payload and the options are checked when the message
    /// is published.
    ///
    /// Throws: what the codec throws.
    new_message(std::string_view group, const new_payload& payload, publish_options options = {})
        : group_(group), payload_(payload.text()), options_(std::move(options))
    {
    }

    /// Returns the name of the message's group.
    [[nodiscard]] const std::string& group() const noexcept { return group_; }

    /// Returns the payload as it will be stored.
    [[nodiscard]] const std::string& payload() const noexcept { return payload_; }

    /// Returns the options.
    [[nodiscard]] const publish_options& options() const noexcept { return options_; }

private:
    std::string group_;
    std::string payload_;
    publish_options options_;
};

/// Ordered message groups. Messages of one group are delivered one at a time, in the order they
/// were published. Groups take turns, the least recently claimed first.
///
/// A claim leases a message; `ack` removes it. The message is delivered again when its worker gives
/// it back, dies, or lets the lease run out, so delivery is at least once.
///
/// This class is a reference-counted handle, which is cheap to copy and safe to use from any thread
/// and executor. Get one from `database::transport`. A moved-from handle may only be assigned to or
/// destroyed.
///
/// All operations
/// - copy their arguments during the call, so nothing passed needs to live longer;
/// - throw `errc::invalid_argument` and `errc::payload_too_large`, like the errors of `database`,
///   when they are awaited;
/// - resume on the caller's executor;
/// - can be cancelled, with every type of cancellation, until their group commit begins: they end
///   with `asio::error::operation_aborted` and have done nothing. After that they run to their end
///   and return their result. There are two exceptions. A cancelled claim always gives its messages
///   back and throws. Settling a message cannot be cancelled; see `message`.
class SKEIN_EXPORT transport : public database_handle {
public:
    /// Appends a message to a group.
    ///
    /// `group`: up to 2,684 bytes.
    /// `payload`: any string, delivered byte for byte, or a value (see `new_payload`).
    /// Returns: its number and whether it is new, once the message is committed (see
    /// `database_options::durability`).
    /// Throws: `errc::invalid_argument`, `errc::payload_too_large` and the errors of `database`.
    /// After `errc::storage_failure` you can publish it again at once; but if the program or the
    /// machine dies before that, the message may exist anyway (see `database`). With a unique
    /// key, you can repeat the call after any error.
    [[nodiscard]] asio::awaitable<published_message>
    publish(std::string_view group, const new_payload& payload,
            const publish_options& options = {}) const;

    /// Appends a message if and when the transaction commits.
    ///
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    published_message publish(transaction& tx, std::string_view group, const new_payload& payload,
                              const publish_options& options = {}) const;

    /// Appends messages, in this order and in one commit: all of them or none. A duplicate is left
    /// out, also if an earlier message of the same call has its key.
    ///
    /// Returns: one result for each message.
    /// Cost: other operations, and other processes that want to write, wait until all of the
    /// messages are written.
    [[nodiscard]] asio::awaitable<std::vector<published_message>>
    publish_many(range_of<new_message> messages) const;
    std::vector<published_message> publish_many(transaction& tx,
                                                range_of<new_message> messages) const;

    /// Leases the oldest message of the group whose turn it is, and waits for one indefinitely. To
    /// stop waiting, cancel the call, close the database, or use `claim_within`.
    ///
    /// Returns: a message, leased to the caller from the moment the write lock was held.
    /// Throws: `errc::closed` when the database is closed before there is a message.
    /// Cost: waiting costs no query. Waiters that accept the same groups are served in order of
    /// arrival.
    [[nodiscard]] asio::awaitable<message> claim(const message_claim_options& options = {}) const;
    /// Short for `claim({.worker = worker})`.
    [[nodiscard]] asio::awaitable<message> claim(std::string_view worker) const;

    /// Leases a message if there is one now.
    ///
    /// Returns: nothing when no accepted group is free. Nothing is written then.
    [[nodiscard]] asio::awaitable<std::optional<message>>
    try_claim(const message_claim_options& options = {}) const;

    /// Leases a message; waits for at most `limit`.
    ///
    /// `limit`: zero or negative does not wait; `skein::forever` waits indefinitely.
    /// Returns: nothing when the limit passes.
    [[nodiscard]] asio::awaitable<std::optional<message>>
    claim_within(duration limit, const message_claim_options& options = {}) const;

    /// Leases up to `max_count` messages, each from a different group, in one commit. Waits until
    /// there is one, but not for more. In all other respects, it works like `claim` and
    /// `claim_within`.
    ///
    /// `limit`: as for `claim_within`. With `duration::zero()` it takes what is available now,
    /// exactly as `try_claim` does.
    /// `max_count`: 1 to 1000. Claims that wait together share the available messages.
    /// Returns: the messages in the order of their groups' turns: at least one from `claim_many`;
    /// none from `claim_many_within` when the limit passes.
    [[nodiscard]] asio::awaitable<std::vector<message>>
    claim_many(std::size_t max_count, const message_claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<std::vector<message>>
    claim_many_within(duration limit, std::size_t max_count,
                      const message_claim_options& options = {}) const;

    /// Leases the first messages of the group whose turn it is, in one commit and as one turn. It
    /// waits until there is one, but not for more. In all other respects, it works like `claim` and
    /// `claim_within`. A busy group is much faster so, because it needs two commits for a batch,
    /// instead of for each message.
    ///
    /// If the first message has used an attempt, the batch is that message alone. So the failure of
    /// a message further back is not blamed on it twice.
    ///
    /// `max_count`: 1 to 1000. A batch also ends before the message with which its payloads would
    /// exceed 1 MiB, unless that is the first one.
    /// Returns: nothing from `claim_batch_within` when the limit passes.
    [[nodiscard]] asio::awaitable<message_batch>
    claim_batch(std::size_t max_count, const message_claim_options& options = {}) const;
    [[nodiscard]] asio::awaitable<std::optional<message_batch>>
    claim_batch_within(duration limit, std::size_t max_count,
                       const message_claim_options& options = {}) const;

    /// Acknowledges several messages in one commit, each as `message::ack` does.
    ///
    /// `messages`: the handles may be dropped once the call has returned.
    /// Returns: for each message what `message::ack` would have returned.
    /// Throws: `errc::invalid_argument` for an empty handle, or one of another database.
    decision<std::vector<bool>> ack_many(std::span<const message> messages) const;

    /// Acknowledges several messages if and when the transaction commits.
    ///
    /// Throws: `errc::lease_lost` if any of them is no longer yours, as `message::ack` does in a
    /// transaction. `errc::invalid_argument` for a transaction of another database.
    void ack_many(transaction& tx, std::span<const message> messages) const;

    /// Resumes a claim that was detached, here or in another process (see `message::detach`). It
    /// only reads: the lease is not extended.
    ///
    /// Dropping the handle fails the attempt, even if the handle is untouched.
    /// `fence`: from `message::detach`, from `message_fence::parse`, or of a claim that was made in
    /// SQL.
    ///
    /// Returns: the message as it was claimed. Nothing when the claim is over: another worker
    /// claimed the message, or it was finished. A lapsed lease can still be attached until another
    /// worker claims the message.
    /// Cancellation, errors: after either, nothing has changed, and the claim can still be
    /// attached.
    [[nodiscard]] asio::awaitable<std::optional<message>> attach(const message_fence& fence) const;

    /// Frees a parked group at once: its oldest message, given back with a delay, can be claimed
    /// before the delay is over. The group keeps its place in the rotation.
    ///
    /// Returns: true when the group was parked. False when its oldest message is leased or free,
    /// also because its delay is over, and when there is no such group; nothing has changed then.
    [[nodiscard]] asio::awaitable<bool> unpark(std::string_view group) const;
    /// Unparks a group if and when the transaction commits.
    ///
    /// Returns: what the overload without `tx` returns.
    /// Throws: `errc::invalid_argument` for a transaction of another database.
    [[nodiscard]] bool unpark(transaction& tx, std::string_view group) const;

    /// Reads the first message of a group without claiming it, whatever the group's state.
    ///
    /// Returns: nothing when the group has no messages.
    [[nodiscard]] asio::awaitable<std::optional<message_info>> peek(std::string_view group) const;

    /// Lists a page of a group's messages in the order of their delivery, whatever the group's
    /// state. It claims none of them.
    ///
    /// Returns: a page, empty when the group has no messages; see `list_page` for reading all.
    /// Throws: `errc::invalid_argument` for a limit of 0.
    [[nodiscard]] asio::awaitable<list_page<message_info>>
    messages(std::string_view group, const list_options& options = {}) const;

    /// Permanently removes the messages of a group, by default all. A message that is in flight
    /// stays. If a parked message is removed, its group continues at once.
    ///
    /// The newest messages go first. So a worker that serves the group meanwhile still gets the
    /// others in their order, and without a gap.
    ///
    /// Returns: how many were removed.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed, and `on_progress` has received their count.
    /// Cost: works in slices of at most 500 messages. Each slice is committed separately, so other
    /// operations do not wait long.
    [[nodiscard]] asio::awaitable<std::size_t>
    purge(std::string_view group, message_range range = {},
          const progress_callback& on_progress = {}) const;

    /// Moves the first message of a group out of the way, as `message::fail` does, so that the
    /// group continues. The message may be free or parked, or its lease may have lapsed. Its error
    /// is `message_info::last_error`, or else "skipped".
    ///
    /// `seq`: from `peek`, so that no other message is skipped by mistake.
    /// Returns: false when that is not the first message of the group, or when it is in flight; see
    /// `skip_options`. Nothing has changed then.
    /// Throws: `errc::invalid_argument` if the destination is the same group.
    [[nodiscard]] asio::awaitable<bool> skip(std::string_view group, std::int64_t seq,
                                             const message_destination& destination,
                                             const skip_options& options = {}) const;

    /// Counts messages and groups on one consistent snapshot of the database, without the write
    /// lock.
    ///
    /// Returns: zeros when there are no tables yet. It neither creates nor upgrades tables.
    /// Throws: `errc::storage_failure` on PostgreSQL, when there are no tables and
    /// `database_options::create_schema` is false.
    /// Cost: reads the oldest message of every group, about a quarter of a second for 100,000
    /// groups, and scans one index of the messages. Other operations continue meanwhile; see
    /// `database`.
    [[nodiscard]] asio::awaitable<transport_counts> counts() const;

    /// Lists a page of the groups, ordered by the bytes of their names. Orphans, which have no row,
    /// are left out (see `transport_counts`). Each page reads one consistent snapshot of the
    /// database, without the write lock.
    ///
    /// Returns: a page, empty when there are no more groups, or no tables yet; see `list_page` for
    /// reading all of them.
    /// Throws: `errc::invalid_argument` for a limit of 0, and the same errors as `counts`.
    /// Cost: depends on the size of the page, however many groups there are: one lookup per listed
    /// group, and a count of its messages, which `transport_group::has_more_messages` limits.
    [[nodiscard]] asio::awaitable<list_page<transport_group>>
    groups(const group_filter& filter = {}, const list_options& options = {}) const;

    /// Repairs what programs that publish in two commits leave behind when they die in between.
    /// Orphans get their group's row, with priority 0 and no routing key, in the order of their
    /// first messages. Ghosts are removed. See `transport_counts`.
    ///
    /// This never happens automatically: a program may be between its two commits, and its group
    /// would then have the wrong priority and key until it becomes empty.
    ///
    /// Returns: how many groups were repaired, orphans and ghosts together. `counts` tells them
    /// apart beforehand.
    /// Cancellation, errors: it can be cancelled, or fail, between two slices. Finished slices stay
    /// committed.
    /// Cost: checks each message and each group, in slices of at most 500. Each slice is committed
    /// separately, so other operations do not wait long.
    [[nodiscard]] asio::awaitable<std::size_t> repair() const;

    /// Handles are equal when they refer to the same transport of the same database object.
    [[nodiscard]] bool operator==(const transport& other) const noexcept;

private:
    friend class database;
    friend class message;
    friend class backend::transport;

    explicit transport(std::shared_ptr<const backend::transport> state) noexcept;

    std::shared_ptr<const backend::transport> state_;
};

} // namespace skein::inline v1_0
