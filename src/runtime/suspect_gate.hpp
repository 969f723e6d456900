#pragma once

#include "runtime/time.hpp"

#include <chrono>
#include <memory>
#include <string>

namespace skein::runtime {

/// Lets the workers of one database object lease one crash suspect at a time; see
/// `core::is_crash_suspect`. A job that kills its process then never runs beside another job that
/// the same crash has left with one attempt.
///
/// The lease of the suspect owns the gate's only pass. While that exists, the claims of workers
/// skip all other suspects. They must not lease one even briefly, since the process may die at any
/// moment.
///
/// Used on the engine's strand. A pass may be dropped on any thread.
class suspect_gate {
public:
    using pass = std::shared_ptr<const void>;

    /// How soon a claim that may have skipped a suspect looks again.
    static constexpr std::chrono::seconds poll_interval{1};

    [[nodiscard]] bool is_open() const noexcept { return pass_.expired(); }

    /// Closes the gate, which must be open.
    [[nodiscard]] pass enter()
    {
        pass issued = std::make_shared<const char>();
        pass_ = issued;
        return issued;
    }

    /// For a claim that is sent to a server, and needs the pass before it knows what it will find.
    /// Returns null if the pass is taken. `claimant` is then the next to get it, so that busy
    /// workers cannot keep it from the one that has a suspect in its queue.
    [[nodiscard]] pass try_reserve(const std::string& claimant, steady_time now)
    {
        const bool is_promised = now < promised_until_;
        if (is_open() && (!is_promised || promised_to_ == claimant)) {
            promised_until_ = steady_time::min();
            return enter();
        }
        if (!is_promised) {
            promised_to_ = claimant;
            promised_until_ = now + 2 * poll_interval;
        }
        return nullptr;
    }

private:
    std::weak_ptr<const void> pass_;
    std::string promised_to_;
    steady_time promised_until_ = steady_time::min();
};

} // namespace skein::runtime
