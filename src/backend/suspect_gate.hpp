#pragma once

#include "runtime/time.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace skein::backend {

/// Keeps apart the crash suspects that the workers and loops of one database object lease; see
/// `core::is_crash_suspect`. A job that kills its process then does not run beside another job that
/// the same crash has left with one attempt.
///
/// The lease of a suspect owns a pass, and their claims skip other suspects meanwhile.
/// They must not lease one even briefly, since the process may die at any moment.
///
/// A pass gives its suspect only a head start, because the handler may wait for the work of another
/// suspect: for room in a queue, a result, or anything else. That work is usually in another queue,
/// so the head start over other claimants is the shorter one. A `claimant` names the queues or the
/// transport from which a worker claims.
///
/// Used on the engine's strand. A pass may be dropped on any thread.
class suspect_gate {
public:
    using pass = std::shared_ptr<const void>;

    /// How soon a claim that may have skipped a suspect looks again.
    static constexpr std::chrono::seconds poll_interval{1};
    static constexpr std::chrono::seconds head_start_over_own{60};
    static constexpr std::chrono::seconds head_start_over_others{5};

    /// Whether any claim may have to skip a suspect.
    [[nodiscard]] bool is_in_use() const noexcept
    {
        return std::ranges::any_of(passes_,
                                   [](const auto& entry) { return !entry.second.held.expired(); });
    }

    [[nodiscard]] bool is_open(const std::string& claimant, runtime::steady_time now) const noexcept
    {
        return !has_own_suspect(claimant, now) &&
               std::ranges::none_of(passes_, [&](const auto& entry) {
                   return entry.second.is_younger_than(head_start_over_others, now);
               });
    }

    /// Closes the gate, which must be open for `claimant`.
    [[nodiscard]] pass enter(const std::string& claimant, runtime::steady_time now)
    {
        std::erase_if(passes_, [](const auto& entry) { return entry.second.held.expired(); });
        pass issued = std::make_shared<const char>();
        passes_[claimant] = {issued, now};
        return issued;
    }

    /// Reserves a pass for a claim that is sent to a server, before its result is known. Returns
    /// null if the gate is closed. Claimants that others have kept out enter in their order, so
    /// that busy workers cannot starve the one that has a suspect in its queue. After
    /// a `poll_interval`, a claimant passes those before it, which may seldom ask.
    [[nodiscard]] pass try_reserve(const std::string& claimant, runtime::steady_time now)
    {
        // One that has skipped a suspect asks again soon. The others must not hold up the line.
        std::erase_if(line_,
                      [&](const auto& entry) { return now - entry.asked_at >= 2 * poll_interval; });
        const auto place = std::ranges::find(line_, claimant, &refused_claimant::name);
        const bool has_turn = place == line_.begin() ||
                              (place != line_.end() && now - place->joined_at >= poll_interval);
        if (has_turn && is_open(claimant, now)) {
            pass issued = enter(claimant, now);
            if (!line_.empty()) {
                line_.erase(place);
            }
            return issued;
        }
        if (has_own_suspect(claimant, now)) {
            return nullptr;
        }
        if (place == line_.end()) {
            line_.push_back({claimant, now, now});
        } else {
            place->asked_at = now;
        }
        return nullptr;
    }

private:
    struct issued_pass {
        std::weak_ptr<const void> held;
        runtime::steady_time issued_at;

        [[nodiscard]] bool is_younger_than(std::chrono::seconds age,
                                           runtime::steady_time now) const noexcept
        {
            return !held.expired() && now - issued_at < age;
        }
    };

    struct refused_claimant {
        std::string name;
        runtime::steady_time joined_at;
        runtime::steady_time asked_at; ///< last
    };

    [[nodiscard]] bool has_own_suspect(const std::string& claimant,
                                       runtime::steady_time now) const noexcept
    {
        const auto own = passes_.find(claimant);
        return own != passes_.end() && own->second.is_younger_than(head_start_over_own, now);
    }

    std::map<std::string, issued_pass> passes_; ///< the latest one of each claimant
    std::vector<refused_claimant> line_;
};

} // namespace skein::backend
