#pragma once

#include "backend/events.hpp"
#include "runtime/engine.hpp"
#include "runtime/event_sink.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace skein::postgres {

/// The jobs that a sweep or a review has made dead letters, kept until they are logged and
/// reported. Claims sweep too; see `sql/functions/queues/sweep.sql`.
class swept_jobs {
public:
    void clear() noexcept { deaths_.clear(); }

    /// `lapsed_attempt` is the attempt whose lease had lapsed, or 0.
    void add(backend::reported_job job, std::int64_t lapsed_attempt, std::string_view error);

    /// Logs the jobs that have died because their worker was lost.
    void log(runtime::engine& engine) const noexcept;

    void report(runtime::event_sink& sink) const;

private:
    struct death {
        backend::reported_job job;
        std::string error;
        std::int64_t lapsed_attempt = 0;
    };

    std::vector<death> deaths_;
};

} // namespace skein::postgres
