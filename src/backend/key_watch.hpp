#pragma once

#include "backend/transport.hpp"
#include "runtime/engine.hpp"
#include "runtime/operation.hpp"
#include "runtime/time.hpp"

#include <memory>
#include <string>
#include <vector>

// A claim that waits in an engine looks again after each change of its transport. Thousands of
// them, each for a routing key of its own, would make every message cost thousands of queries. So
// only a few wait there. The others wait for their keys, and one query finds the keys with work.

namespace skein::backend {

/// Whether routing keys alone decide which groups a claim accepts.
[[nodiscard]] inline bool selects_by_key(const core::claim_filter& filter) noexcept
{
    return filter.routing_keys && !filter.routing_keys->empty() && !filter.or_without_key &&
           filter.min_priority == 0;
}

/// Counts a claim that selects by key, for as long as it waits.
class keyed_claim {
public:
    explicit keyed_claim(const runtime::engine& database) noexcept;
    keyed_claim(const keyed_claim&) = delete;
    keyed_claim& operator=(const keyed_claim&) = delete;
    ~keyed_claim();

    /// Whether it is one of the few that may wait in the engine.
    [[nodiscard]] bool is_among_few() const noexcept { return is_among_few_; }

private:
    const runtime::engine& database_;
    bool is_among_few_;
};

/// An operation that ends when a group with one of the keys may be free, or after `timeout`. It
/// also ends if the database cannot tell, so that the claim that follows meets the error.
[[nodiscard]] std::shared_ptr<runtime::operation>
make_key_wait(std::shared_ptr<const transport> source, std::vector<std::string> keys,
              runtime::timeout timeout);

} // namespace skein::backend
