#pragma once

#include <skein/inspection/worker_info.hpp>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace skein::api {

inline constexpr const char* unknown_kind_advice =
    "start a worker with a handler for that kind, or remove the jobs or messages of that kind";

/// What the live workers of one queue or transport have reported about kinds.
class known_kinds {
public:
    [[nodiscard]] static known_kinds of_queue(const std::vector<worker_info>& workers,
                                              const std::string& name)
    {
        const auto is_its_worker = [&](const worker_info& worker) {
            return std::ranges::contains(worker.queues, name);
        };
        return {workers, name, is_its_worker};
    }

    [[nodiscard]] static known_kinds of_transport(const std::vector<worker_info>& workers,
                                                  const std::string& prefix)
    {
        const auto is_its_worker = [&](const worker_info& worker) {
            return worker.transport == prefix;
        };
        return {workers, prefix, is_its_worker};
    }

    /// Whether there are workers, and each has either given this kind back or takes only others.
    [[nodiscard]] bool excludes(const std::string& kind) const
    {
        const auto lacks_kind = [&](const report& worker) {
            const bool takes_only_others =
                !worker.kinds.empty() && std::ranges::count(worker.kinds, kind) == 0;
            return takes_only_others || worker.refused.contains(kind);
        };
        return !reports_.empty() && std::ranges::all_of(reports_, lacks_kind);
    }

    /// Returns the kinds that a worker has given back, and that no other worker knows either.
    [[nodiscard]] std::set<std::string> missing() const
    {
        std::set<std::string> kinds;
        for (const report& worker : reports_) {
            kinds.insert(worker.refused.begin(), worker.refused.end());
        }
        std::erase_if(kinds, [&](const std::string& kind) { return !excludes(kind); });
        return kinds;
    }

private:
    struct report {
        std::vector<std::string> kinds;
        std::set<std::string> refused;
    };

    template <class Predicate>
    known_kinds(const std::vector<worker_info>& workers, const std::string& source,
                Predicate serves)
    {
        for (const worker_info& worker : workers) {
            if (worker.is_alive && serves(worker)) {
                const auto refused = worker.unknown_kinds.find(source);
                reports_.push_back({worker.kinds, refused != worker.unknown_kinds.end()
                                                      ? refused->second
                                                      : std::set<std::string>()});
            }
        }
    }

    std::vector<report> reports_;
};

} // namespace skein::api
