#pragma once

#include <skein/clock.hpp>

#include <map>
#include <memory>
#include <string>

namespace skein::postgres {

/// Remembers the queues that have no chores, so that their claims can be plain ones; see
/// sql/functions/queues/plain_claim.sql. A queue is named by its source. Used on the strand.
class prepared_queues {
public:
    /// The times at which a queue has no chores, unless it is woken.
    struct period {
        clock::wall_time begin;
        clock::wall_time end;
    };

    /// Call it before a full claim is sent, and store the answer of that claim in the result. The
    /// result expires if the queue is woken meanwhile, because the claim may have missed that.
    [[nodiscard]] std::weak_ptr<period> watch(const std::string& source)
    {
        std::shared_ptr<period>& known = queues_[source].known;
        if (known == nullptr) {
            known = std::make_shared<period>();
        }
        return known;
    }

    [[nodiscard]] bool contains(const std::string& source, clock::wall_time now) const noexcept
    {
        const auto entry = queues_.find(source);
        if (entry == queues_.end()) {
            return false;
        }
        const auto& [known, excluded_until] = entry->second;
        return known != nullptr && known->begin <= now && now < known->end && excluded_until <= now;
    }

    /// Leaves a queue out until that time, whatever its full claims say.
    void exclude(const std::string& source, clock::wall_time until) noexcept
    {
        if (const auto entry = queues_.find(source); entry != queues_.end()) {
            entry->second.excluded_until = until;
        }
    }

    void forget(const std::string& source) noexcept
    {
        if (const auto entry = queues_.find(source); entry != queues_.end()) {
            entry->second.known.reset();
        }
    }

    /// The regular poll of all waiters calls this, so unused queues do not pile up.
    void forget_all() noexcept { queues_.clear(); }

private:
    struct memory {
        std::shared_ptr<period> known;
        clock::wall_time excluded_until = clock::wall_time::min();
    };

    std::map<std::string, memory> queues_;
};

} // namespace skein::postgres
