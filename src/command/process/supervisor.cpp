#include "command/process/supervisor.hpp"

#include "command/process/stop_signals.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string_view>
#include <system_error>

namespace skein::command {

namespace {

using std::chrono::steady_clock;

/// Returns the beginning of a file below /proc; empty if it cannot be read.
template <std::size_t size>
std::string_view read_beginning(const char* path, std::array<char, size>& buffer) noexcept
{
    const int file = ::open(path, O_RDONLY | O_CLOEXEC);
    const ::ssize_t count = ::read(file, buffer.data(), size);
    ::close(file);
    return {buffer.data(), count > 0 ? static_cast<std::size_t>(count) : 0};
}

/// Returns 0 if the process is gone.
::pid_t parent_of(::pid_t process) noexcept
{
    std::array<char, 32> path{"/proc/"};
    char* const end =
        std::to_chars(path.data() + std::strlen(path.data()), &path.back(), process).ptr;
    std::ranges::copy(std::string_view("/stat"), end);
    std::array<char, 256> buffer{};
    const std::string_view line = read_beginning(path.data(), buffer); // "7 (name) S 1 …"
    const std::size_t name_end = line.rfind(')');
    ::pid_t parent = 0;
    if (name_end != std::string_view::npos && name_end + 4 < line.size()) {
        std::from_chars(&line[name_end + 4], line.data() + line.size(), parent);
    }
    return parent;
}

bool is_descendant(::pid_t process) noexcept
{
    while (process > 1) {
        process = parent_of(process);
        if (process == ::getpid()) {
            return true;
        }
    }
    return false;
}

/// Sends a signal once to every descendant of this process. `group` is a process group that holds
/// only descendants, or 0. It is signalled atomically, so that no fork in it escapes.
void signal_descendants(int signal, ::pid_t group) noexcept
{
    if (group != 0) {
        ::kill(-group, signal);
    }
    const int folder = ::open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    // `readdir` would allocate. These are the offsets in the kernel's `linux_dirent64`.
    constexpr std::size_t length_at = 16;
    constexpr std::size_t name_at = 19;
    std::array<char, 8192> entries{};
    for (long size = 0;
         (size = ::syscall(SYS_getdents64, folder, entries.data(), entries.size())) > 0;) {
        for (const char* entry = entries.data(); entry < entries.data() + size;) {
            const char* const name = entry + name_at;
            std::uint16_t length = 0;
            std::memcpy(&length, entry + length_at, sizeof length);
            entry += length;
            ::pid_t process = 0;
            std::from_chars(name, name + std::strlen(name), process);
            if (is_descendant(process) && ::getpgid(process) != group) {
                ::kill(process, signal);
            }
        }
    }
    ::close(folder);
}

/// Makes the system call itself, because only glibc 2.34 has a function for it.
void close_descriptors(unsigned first, unsigned last) noexcept
{
#ifdef SYS_close_range
    if (::syscall(SYS_close_range, first, last, 0) == 0) {
        return;
    }
#endif
    // Linux before 5.9. The process's limit may be a billion, which would take minutes.
    constexpr unsigned highest_tried = 65535;
    for (unsigned descriptor = first; descriptor <= std::min(last, highest_tried); ++descriptor) {
        ::close(static_cast<int>(descriptor));
    }
}

/// Renames this process, so that a signal sent to skein by name (`pkill -f`) misses the supervisor.
/// Linux takes the command line from the memory of the arguments, so that is overwritten.
void rename_process() noexcept
{
    constexpr std::string_view name = "supervisor";
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): a literal
    ::prctl(PR_SET_NAME, name.data());
    std::array<char, 4096> buffer{};
    const std::string_view arguments = read_beginning("/proc/self/cmdline", buffer);
    if (arguments.size() > name.size() && arguments.starts_with(program_invocation_name)) {
        std::memset(program_invocation_name, 0, arguments.size());
        std::ranges::copy(name, program_invocation_name);
    }
}

/// When one end of a pipe is closed, Linux signals the owner of the other. So this process group
/// gets SIGKILL as soon as the supervisor or its parent has died, also if both are killed at once.
void tie_group_to(const std::array<int, 2>& lifeline) noexcept
{
    for (const int end : lifeline) {
        ::fcntl(end, F_SETOWN, -::getpid());
        ::fcntl(end, F_SETSIG, SIGKILL);
        ::fcntl(end, F_SETFL, O_ASYNC);
    }
}

void send_report(int pipe, const supervisor_report& report) noexcept
{
    [[maybe_unused]] const ::ssize_t written = ::write(pipe, &report, sizeof report);
}

/// Executes the command in the supervisor's child. If that fails, the child reports it itself. It
/// cannot leave the error in the supervisor's memory, since ThreadSanitizer turns `vfork` into
/// `fork`, as POSIX allows.
[[noreturn]] void become_command(const supervisor_options& options, ::pid_t group) noexcept
{
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::setpgid(0, group);
    if (options.has_own_group) {
        tie_group_to(options.lifeline);
    }
    restore_signals();
    for (int target = 0; target < 3; ++target) {
        if (const int source = options.standard[static_cast<std::size_t>(target)]; source >= 0) {
            ::dup2(source, target);
        }
    }
    ::execvpe(options.arguments[0], options.arguments, options.environment);
    send_report(options.report, {.start_error = errno});
    ::_exit(EXIT_FAILURE);
}

/// The supervisor process. It blocks all signals and handles them synchronously.
class supervisor {
public:
    explicit supervisor(const supervisor_options& options) noexcept : options_(options) {}

    [[noreturn]] void run(::pid_t parent) noexcept
    {
        ::prctl(PR_SET_PDEATHSIG, kill_tree);
        ::prctl(PR_SET_CHILD_SUBREAPER, 1);
        if (::getppid() != parent) {
            ::_exit(EXIT_FAILURE);
        }
        ::signal(SIGCHLD, SIG_DFL); // NOLINT(cert-err33-c): if it is ignored, no status is kept
        rename_process();
        start_command();
        while (reap()) {
            if (command_ == 0) {
                terminate(); // what the command has left behind
            }
            if (kill_at_ && steady_clock::now() >= *kill_at_) {
                signal_descendants(SIGKILL, group_);
            }
            handle_signal();
        }
        ::sigset_t pending;
        ::sigpending(&pending);
        report_.saw_sigterm = ::sigismember(&pending, SIGTERM) == 1;
        send_report(options_.report, report_);
        ::_exit(EXIT_SUCCESS);
    }

private:
    void start_command() noexcept
    {
        const ::pid_t parents_group = ::getpgrp();
        ::setpgid(0, 0); // a signal for that group must not end the supervisor, too
        // Copying the memory once more would take longer than many commands. This process has one
        // thread, and nothing to do until the command is executed.
        // NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
        const ::pid_t started = ::vfork(); // NOLINT(bugprone-unsafe-functions)
        if (started == 0) {
            become_command(options_, options_.has_own_group ? 0 : parents_group);
        }
        // NOLINTEND(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork)
        command_ = started;
        if (command_ < 0) {
            report_.start_error = errno;
            return;
        }
        group_ = options_.has_own_group ? command_ : 0;
        // Close the inherited connections and files, so that they close when the parent closes
        // them.
        ::dup2(options_.lifeline[1], 0);
        close_descriptors(1, static_cast<unsigned>(options_.report) - 1);
        close_descriptors(static_cast<unsigned>(options_.report) + 1, ~0U);
    }

    /// Returns whether processes are left.
    bool reap() noexcept
    {
        while (true) {
            int status = 0;
            const ::pid_t ended = ::waitpid(-1, &status, WNOHANG);
            if (ended <= 0) {
                return ended == 0;
            }
            if (ended == command_) {
                report_.status = status;
                command_ = 0;
                group_ = 0; // the kernel may now reuse its id
            }
        }
    }

    void terminate() noexcept
    {
        if (!kill_at_) {
            kill_at_ = steady_clock::now() + time_to_terminate;
            signal_descendants(SIGTERM, group_);
        }
    }

    void handle_signal() noexcept
    {
        ::sigset_t awaited;
        ::sigemptyset(&awaited);
        for (const int signal : {SIGCHLD, terminate_tree, kill_tree}) {
            ::sigaddset(&awaited, signal);
        }
        constexpr ::timespec between_kills{0, 50'000'000};
        const int signal = ::sigtimedwait(&awaited, nullptr, kill_at_ ? &between_kills : nullptr);
        if (signal == terminate_tree) {
            report_.was_interrupted = command_ != 0;
            terminate();
        } else if (signal == kill_tree) {
            kill_at_ = steady_clock::now();
        }
    }

    const supervisor_options& options_;
    supervisor_report report_;
    ::pid_t command_ = 0; ///< 0 once it has ended
    ::pid_t group_ = 0;
    std::optional<steady_clock::time_point> kill_at_;
};

} // namespace

::pid_t start_supervisor(const supervisor_options& options)
{
    const ::pid_t parent = ::getpid();
    ::sigset_t all_signals;
    ::sigset_t before;
    ::sigfillset(&all_signals);
    ::pthread_sigmask(SIG_SETMASK, &all_signals, &before); // a signal may arrive during its setup
    const ::pid_t started = ::fork();
    if (started == 0) {
        supervisor(options).run(parent);
    }
    const int reason = errno;
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (started < 0) {
        throw std::system_error(reason, std::generic_category(), "fork");
    }
    return started;
}

} // namespace skein::command
