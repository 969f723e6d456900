#include "command/process/own_process.hpp"

#include "command/failure.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string>
#include <system_error>

namespace skein::command {

namespace {

/// A writable pipe accepts this many bytes without blocking (PIPE_BUF).
constexpr std::size_t pipe_capacity = 4096;

/// Waits until standard output is writable. Throws if a stop signal arrives first.
void wait_to_write(int signals)
{
    std::array<::pollfd, 2> awaited{{{STDOUT_FILENO, POLLOUT, 0}, {signals, POLLIN, 0}}};
    while (::poll(awaited.data(), awaited.size(), -1) < 0 && errno == EINTR) {
    }
    if (awaited[0].revents == 0 && awaited[1].revents != 0) {
        throw failure(exit_code::broken_pipe, "stopped while nobody read the output");
    }
}

} // namespace

bool leads_to_terminal(int descriptor) noexcept
{
    return ::isatty(descriptor) != 0;
}

window_size output_window() noexcept
{
    ::winsize size = {};
    ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
    const window_size usual;
    return {size.ws_col == 0 ? usual.columns : size.ws_col,
            size.ws_row == 0 ? usual.rows : size.ws_row};
}

bool has_input() noexcept
{
    ::pollfd input{.fd = standard_input, .events = POLLIN, .revents = 0};
    return ::poll(&input, 1, 0) == 1;
}

std::size_t read_input(std::span<char> buffer)
{
    const ::ssize_t count = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (count < 0) {
        throw std::system_error(errno, std::generic_category(), "standard input");
    }
    return static_cast<std::size_t>(count);
}

std::optional<std::int64_t> input_position() noexcept
{
    struct ::stat status = {};
    if (::fstat(standard_input, &status) != 0 || !S_ISREG(status.st_mode)) {
        return std::nullopt;
    }
    return ::lseek(standard_input, 0, SEEK_CUR);
}

void seek_input(std::int64_t position)
{
    if (::lseek(standard_input, static_cast<::off_t>(position), SEEK_SET) < 0) {
        throw std::system_error(errno, std::generic_category(), "standard input");
    }
}

void write_output(std::string_view text, int signals)
{
    while (!text.empty()) {
        wait_to_write(signals);
        const ::ssize_t written =
            ::write(STDOUT_FILENO, text.data(), std::min(text.size(), pipe_capacity));
        if (written >= 0) {
            text.remove_prefix(static_cast<std::size_t>(written));
        } else if (errno == EPIPE) {
            throw failure(exit_code::broken_pipe, "nobody reads the output");
        } else if (errno != EINTR && errno != EAGAIN) {
            throw failure(exit_code::unusable, "the output cannot be written: " +
                                                   std::generic_category().message(errno));
        }
    }
}

bool has_lost_output_reader() noexcept
{
    ::pollfd request{STDOUT_FILENO, 0, 0};
    return ::poll(&request, 1, 0) == 1 && (request.revents & POLLERR) != 0;
}

int own_process_id() noexcept
{
    return ::getpid();
}

void request_own_termination() noexcept
{
    ::kill(::getpid(), SIGTERM);
}

std::filesystem::path make_temporary_folder()
{
    std::string name = std::filesystem::temp_directory_path() / "skein-XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) {
        throw std::system_error(errno, std::generic_category(), name);
    }
    return name;
}

} // namespace skein::command
