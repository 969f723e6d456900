#pragma once

#include "support/child_process.hpp"

#include <chrono>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// A SQLite connection in a real other process that knows nothing of skein: plain SQL, without a
/// busy timeout. Each call returns when the other process has answered, so that its effect has
/// happened.
class other_process {
public:
    /// SQLite's refusal in the other process, with its extended result code.
    struct refusal : std::runtime_error {
        refusal(int code, const std::string& message);
        int code;
    };

    /// Opens the file, and creates it if it does not exist.
    explicit other_process(const std::filesystem::path& database);

    /// Opens the file with another build of the helper program.
    other_process(const std::filesystem::path& program, const std::filesystem::path& database);

    /// Runs statements, which may not contain newlines. Returns the rows, their columns joined by
    /// "|", NULL as "NULL". Throws `refusal`.
    std::vector<std::string> sql(std::string_view statements);

    /// Takes the write lock, and releases it by committing.
    void lock() { sql("BEGIN IMMEDIATE"); }
    void unlock() { sql("COMMIT"); }

    /// Takes the write lock, and commits by itself after a while. Returns at once, with the lock
    /// held by the other process; the next call waits until it is released.
    void lock_for(std::chrono::milliseconds while_);

    /// Kills the other process, which closes nothing and ends no transaction.
    void kill() { process_.kill(); }

    [[nodiscard]] child_process& process() noexcept { return process_; }

private:
    std::vector<std::string> answer();

    child_process process_;
};

} // namespace skein::support
