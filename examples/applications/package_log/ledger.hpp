#pragma once

#include "log_file.hpp"

#include <skein/transaction.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

/// The program's own tables, in the same database as the messages. Reports are counted from them,
/// not from counters in the processes.
namespace package_log::ledger {

/// The two processes that share the work, by array index.
inline const std::array<std::string, 2> workers{"worker 1", "worker 2"};

/// One number per worker.
using shares = std::array<std::size_t, workers.size()>;

void create(skein::transaction& tx);

/// Records that a worker has started and claims from now on.
void sign_in(skein::transaction& tx, const std::string& worker);

[[nodiscard]] std::size_t count_signed_in(skein::read_transaction& tx);

/// Records that a worker got the message and begins with it. Committed separately, before the work,
/// so that a killed worker leaves it behind.
void note_delivery(skein::transaction& tx, std::int64_t seq, const std::string& worker);

/// The effect of an event: the package's state, and that the event was processed. Call it in the
/// transaction that acknowledges the message.
void process(skein::transaction& tx, std::int64_t seq, const std::string& worker,
             const std::string& package, const package_event& event);

/// How many events each worker has processed.
struct progress {
    shares by_worker{};

    [[nodiscard]] std::size_t total() const { return by_worker[0] + by_worker[1]; }
};

[[nodiscard]] progress measure(skein::read_transaction& tx);

/// How many messages each worker was given and has not finished.
[[nodiscard]] shares in_hand(skein::read_transaction& tx);

struct totals {
    std::size_t processed = 0;    ///< different events
    std::size_t repeated = 0;     ///< effects beyond one per event
    std::size_t out_of_order = 0; ///< events whose package had already seen a later line
    std::size_t redelivered = 0;  ///< deliveries beyond one per message
};

[[nodiscard]] totals count(skein::read_transaction& tx);

struct package_state {
    std::string state;
    std::string version;

    friend bool operator==(const package_state&, const package_state&) = default;
};
using package_states = std::map<std::string, package_state>;

/// The state of each package after the processed events.
[[nodiscard]] package_states states(skein::read_transaction& tx);

} // namespace package_log::ledger
