#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/posix/stream_descriptor.hpp>

#include <string>
#include <string_view>
#include <utility>

namespace skein::command {

/// Owns a file descriptor; -1 is none.
class file_descriptor {
public:
    explicit file_descriptor(int number = -1) noexcept : number_(number) {}
    file_descriptor(file_descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
    file_descriptor& operator=(file_descriptor&& other) noexcept
    {
        std::swap(number_, other.number_);
        return *this;
    }
    ~file_descriptor() { close(); }

    void close() noexcept;

    [[nodiscard]] int number() const noexcept { return number_; }

private:
    int number_;
};

/// Returns a file in memory that has this text, to be read from its beginning.
[[nodiscard]] file_descriptor memory_file(std::string_view text);

/// Writes a line to standard error, from any thread. If that would block because nobody reads, the
/// line is dropped, and a later line says how many were. Lines are cut after 4,000 bytes.
void log_without_blocking(std::string_view line);

/// Waits until one of several file descriptors can be read, and leaves their flags alone: asio
/// would make each non-blocking, and standard input is shared with the shell.
class readable_descriptors {
public:
    explicit readable_descriptors(const asio::any_io_executor& executor);

    /// Adds a descriptor; closing it removes it.
    ///
    /// Returns: false for a regular file, which can always be read and is not added.
    bool add(int descriptor);
    void remove(int descriptor) noexcept;

    /// Waits. Can be cancelled at any time.
    [[nodiscard]] asio::awaitable<void> wait();

private:
    asio::posix::stream_descriptor set_;
};

} // namespace skein::command
