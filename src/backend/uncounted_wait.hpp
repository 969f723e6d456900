#pragma once

#include "backend/lease.hpp"
#include "runtime/engine.hpp"

namespace skein::backend {

/// Excludes its lifetime from a handler's time limit.
class uncounted_wait {
public:
    uncounted_wait(lease& held, const runtime::engine& database) : held_(held), database_(database)
    {
        held_.handler.begin_wait(database_.steady_now());
    }
    uncounted_wait(const uncounted_wait&) = delete;
    uncounted_wait& operator=(const uncounted_wait&) = delete;
    ~uncounted_wait() { held_.handler.end_wait(database_.steady_now()); }

private:
    lease& held_;
    const runtime::engine& database_;
};

} // namespace skein::backend
