// The watchers as C functions, for programs that find them in the shared library by name.

#include "extension/export.hpp"
#include "extension/sqlite_routines.hpp"
#include "extension/watch/update_watcher.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <new>
#include <optional>
#include <stdexcept>
#include <string_view>

namespace skein::extension {

namespace {

/// What a handle points to. Shared, so that a running wait outlives the close.
using handle = std::shared_ptr<update_watcher>;

constexpr int failed = -2;

/// Truncates the text to the buffer and always terminates it.
void copy_error(std::string_view text, char* error, std::size_t size) noexcept
{
    if (error != nullptr && size > 0) {
        const std::size_t length = std::min(text.size(), size - 1);
        std::memcpy(error, text.data(), length);
        error[length] = '\0';
    }
}

std::int64_t signed_of(std::uint64_t number) noexcept
{
    constexpr std::uint64_t largest = std::numeric_limits<std::int64_t>::max();
    return static_cast<std::int64_t>(std::min(number, largest));
}

void* try_open(const char* path, const char* backend, std::optional<std::uint64_t> interval)
{
    if (!has_sqlite()) {
        throw std::runtime_error("no connection of this process has loaded the extension yet; load "
                                 "it before you open a watcher");
    }
    const auto request = make_watcher_request(
        path == nullptr ? "" : path,
        backend == nullptr ? std::nullopt : std::optional(std::string_view(backend)),
        interval.transform(signed_of));
    auto watcher = std::make_unique<handle>(std::make_shared<update_watcher>(request));
    return watcher.release();
}

void* open(const char* path, const char* backend, std::optional<std::uint64_t> interval,
           char* error, std::size_t size) noexcept
{
    copy_error("", error, size);
    try {
        return try_open(path, backend, interval);
    } catch (const std::exception& failure) {
        copy_error(failure.what(), error, size);
    } catch (...) {
        copy_error("unknown failure", error, size);
    }
    return nullptr;
}

int wait(const handle* watcher, std::uint64_t timeout) noexcept
{
    if (watcher == nullptr) {
        return code_of(wait_result::ended);
    }
    try {
        const handle kept_alive = *watcher;
        return code_of(kept_alive->wait(std::chrono::milliseconds{signed_of(timeout)}));
    } catch (...) {
        return failed;
    }
}

void close(handle* watcher) noexcept
{
    if (watcher != nullptr) {
        (*watcher)->close();
        delete watcher;
    }
}

} // namespace

} // namespace skein::extension

/// Watches the database file `path` at the default interval. `backend` may be null. Returns a
/// handle for `honker_watcher_close`; null on failure, with the reason in `error`, a buffer of
/// `size` bytes that may be null.
extern "C" SKEIN_EXTENSION_EXPORT void* honker_watcher_open(const char* path, const char* backend,
                                                            char* error, std::size_t size)
{
    return skein::extension::open(path, backend, std::nullopt, error, size);
}

/// Like `honker_watcher_open`, with an interval in milliseconds, which must not be zero.
extern "C" SKEIN_EXTENSION_EXPORT void* honker_watcher_open_v2(const char* path,
                                                               const char* backend,
                                                               std::uint64_t interval, char* error,
                                                               std::size_t size)
{
    return skein::extension::open(path, backend, interval, error, size);
}

/// Waits at most `timeout` milliseconds until others have committed since the last report. Returns
/// 1 if they have, 0 if not, -1 if the watcher has ended or the handle is null, and -2 after a
/// failure.
extern "C" SKEIN_EXTENSION_EXPORT int honker_watcher_wait(void* watcher, std::uint64_t timeout)
{
    return skein::extension::wait(static_cast<const skein::extension::handle*>(watcher), timeout);
}

/// Closes a watcher; running waits end with -1. Accepts a null handle.
extern "C" SKEIN_EXTENSION_EXPORT void honker_watcher_close(void* watcher)
{
    skein::extension::close(static_cast<skein::extension::handle*>(watcher));
}
