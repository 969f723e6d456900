// The program's own process: its standard streams, its id and its temporary folders.

#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string_view>

namespace skein::command {

/// The descriptors of the standard streams.
inline constexpr int standard_input = 0;
inline constexpr int standard_output = 1;
inline constexpr int standard_error = 2;

[[nodiscard]] bool leads_to_terminal(int descriptor) noexcept;

struct window_size {
    std::size_t columns = 80;
    std::size_t rows = 24;
};

/// Returns the size of the terminal at standard output; the usual one if that is unknown.
[[nodiscard]] window_size output_window() noexcept;

/// Returns whether `read_input` would return at once.
[[nodiscard]] bool has_input() noexcept;

/// Reads from standard input, and returns the number of bytes: 0 at its end. Throws
/// `std::system_error`.
[[nodiscard]] std::size_t read_input(std::span<char> buffer);

/// Returns the position in standard input if that is a regular file, which can be read again.
[[nodiscard]] std::optional<std::int64_t> input_position() noexcept;

/// Seeks to a result of `input_position`. Throws `std::system_error`.
void seek_input(std::int64_t position);

/// Writes all of the text to standard output. Throws `failure`, also if the write would block while
/// the descriptor `signals` is readable.
void write_output(std::string_view text, int signals);

/// Returns whether standard output is a pipe whose reading end is closed.
[[nodiscard]] bool has_lost_output_reader() noexcept;

[[nodiscard]] int own_process_id() noexcept;

/// Sends SIGTERM to the whole process, not only to the calling thread.
void request_own_termination() noexcept;

/// Creates a folder that only this user can read. Throws `std::system_error`.
[[nodiscard]] std::filesystem::path make_temporary_folder();

} // namespace skein::command
