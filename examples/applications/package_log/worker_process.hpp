#pragma once

#include <sys/types.h>

#include <string>

namespace package_log {

/// This program, run again as a worker. A new process, not a fork: SQLite's files must not be
/// carried over a fork.
class worker_process {
public:
    worker_process(std::string database, std::string name);
    worker_process(const worker_process&) = delete;
    worker_process& operator=(const worker_process&) = delete;
    ~worker_process() { kill(); }

    /// SIGKILL: has the effect of a power cut or the kernel's out-of-memory killer.
    void kill() noexcept;

    /// Asks the process to end and waits for it.
    ///
    /// Throws if it ended in any other way.
    void stop();

    /// Throws if the process has ended by itself, which a worker never does.
    void check();

private:
    std::string name_;
    ::pid_t pid_ = 0; ///< 0: ended and waited for
};

} // namespace package_log
