#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace skein::engine {

/// Finds out by one system call that no file of a directory was created, renamed or deleted, and
/// that the directory is still in its place. The time of its last change tells.
class directory_watch {
public:
    /// Watches the directory of this file.
    explicit directory_watch(const std::string& file);

    /// Whether it is as it was at the last call that returned false. Also false when in doubt, and
    /// at least every 50 ms: a mount leaves no trace in the directory, and some file systems do not
    /// keep its time.
    [[nodiscard]] bool is_unchanged() noexcept;

private:
    using moment = std::chrono::sys_time<std::chrono::nanoseconds>;

    struct state {
        std::uint64_t device = 0;
        std::uint64_t inode = 0;
        moment changed_at;

        bool operator==(const state&) const = default;
    };

    [[nodiscard]] std::optional<state> read() const noexcept;

    std::string path_;
    std::optional<state> seen_; ///< only if a later change must show
    moment seen_at_;
};

} // namespace skein::engine
