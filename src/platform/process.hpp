// Support for running inside a host program, which may fork, handle signals and unload libraries.

#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <thread>

namespace skein::platform {

/// The name of this machine; "localhost" if it has none.
[[nodiscard]] std::string host_name();
[[nodiscard]] std::int64_t process_id() noexcept;

/// What runs around a fork. Each may be null.
struct fork_handlers {
    void (*before)() = nullptr;
    void (*in_parent)() = nullptr;
    void (*in_child)() = nullptr;
};

/// Registers the handlers for the life of the process. Throws `std::system_error`.
void add_fork_handlers(const fork_handlers& handlers);

/// Starts a thread that handles none of the program's signals. Throws `std::system_error`.
[[nodiscard]] std::thread start_background_thread(const char* name, std::function<void()> work);

} // namespace skein::platform
