#pragma once

#include <functional>
#include <string>
#include <vector>

namespace skein::crash {

struct ending {
    long calls = 0; ///< how many system calls were counted
    bool is_killed = false;
    int status = 0; ///< as `waitpid` gives it
};

/// Runs a program under ptrace. Before each system call by which one of its threads changes a file,
/// takes a lock or sends something, asks `is_fatal(how many came before)`, and kills the program
/// with SIGKILL if so. A kill at any other call leaves the same behind as at the next of these.
///
/// Several threads may each run a program. What it prints is dropped.
ending run_traced(std::vector<std::string> command, const std::function<bool(long)>& is_fatal);

} // namespace skein::crash
