#pragma once

#include <sys/types.h>

#include <functional>

namespace benchmarks {

/// A copy of this process that does one piece of work. The parent must have no threads and no open
/// database at that moment.
class child {
public:
    /// `work` runs in the child, which ends with it.
    explicit child(const std::function<void()>& work);
    child(const child&) = delete;
    child& operator=(const child&) = delete;

    /// Kills the child unless it was waited for. The child also dies with this process.
    ~child();

    /// Waits until the child ends. Throws if it died, or if its work threw (it has printed why).
    void wait();

private:
    pid_t id_;
};

inline void run_in_child(const std::function<void()>& work)
{
    child(work).wait();
}

} // namespace benchmarks
