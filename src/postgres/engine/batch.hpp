#pragma once

#include "postgres/engine/migrator.hpp"
#include "postgres/engine/op.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace skein::postgres {

/// The operations that share one call: commands of one kind, or the first waiters of a wait queue.
struct call_group {
    std::vector<std::shared_ptr<command>> commands;
    std::vector<std::shared_ptr<waiter>> waiters;
    bool needs_own_call = false; ///< see `call_plan`

    [[nodiscard]] std::size_t size() const noexcept { return commands.size() + waiters.size(); }

    [[nodiscard]] bool only_reads() const noexcept
    {
        return !commands.empty() && commands.front()->only_reads();
    }

    [[nodiscard]] bool has_only_plain_acks() const noexcept
    {
        return !commands.empty() && std::ranges::all_of(commands, &command::is_plain_ack);
    }

    /// Calls `visit(op&)` for each of its operations.
    template <class Visit>
    void for_each(Visit visit) const
    {
        for (const std::shared_ptr<command>& member : commands) {
            visit(*member);
        }
        for (const std::shared_ptr<waiter>& member : waiters) {
            visit(*member);
        }
    }

    [[nodiscard]] call encode() const
    {
        return commands.empty() ? waiters.front()->encode(waiters)
                                : commands.front()->encode(commands);
    }
};

/// The calls that one connection sends together. Each is a transaction of its own, except that a
/// plain poll may share that of plain acks; see `batch_run`.
using batch = std::vector<call_group>;

[[nodiscard]] std::size_t count_operations(const batch& groups) noexcept;

/// Whether the batch consists of reads whose callers no longer wait for them.
[[nodiscard]] bool has_only_abandoned_reads(const batch& groups) noexcept;

/// Whether two batches together are within the limits of one.
[[nodiscard]] bool fit_together(const batch& first, const batch& second) noexcept;

/// Adds a command to the group of its kind, or to a new one.
void add_command(batch& groups, std::shared_ptr<command> next);

/// Appends a group of its own for each operation of `group`.
void append_singly(batch& groups, const call_group& group);

/// The first command if the batch is that of a lane (see `command::lane`); otherwise null.
[[nodiscard]] std::shared_ptr<const command> lane_leader(const batch& groups) noexcept;

/// The modules that `migrator::ensure` must check before a batch can run.
[[nodiscard]] std::vector<shared_module> unchecked_modules(const migrator& schema,
                                                           const batch& groups);

/// The commands that wait for a connection, in the order of their arrival.
class command_queue {
public:
    void add(std::shared_ptr<command> arrived);

    /// The share of one of `connections`; empty if nothing waits. A lane is a batch of its own.
    /// Commands that are complete, because they were cancelled, are dropped.
    [[nodiscard]] batch take_batch(std::size_t connections);

    /// Called when the batch of a lane has ended. Its next command, if any, joins the queue.
    void release_lane(const std::string& lane);

    /// Fails all commands with `errc::closed`. `database`: its name.
    void close(const std::string& database);

    /// Commands that wait behind the running batch of their lane do not count.
    [[nodiscard]] bool is_empty() const noexcept { return ready_.empty(); }
    [[nodiscard]] std::size_t size() const noexcept { return ready_.size(); }

private:
    using command_list = std::deque<std::shared_ptr<command>>;

    [[nodiscard]] call_group take_lane(std::shared_ptr<command> leader);

    command_list ready_;
    /// Each lane whose leader is ready or running, with the commands behind it.
    std::map<std::string, command_list> lanes_;
};

} // namespace skein::postgres
