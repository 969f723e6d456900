#include "command/process/child_process.hpp"

#include "command/failure.hpp"
#include "command/process/supervisor.hpp"
#include "command/terminal/input.hpp"

#include <asio/error.hpp>
#include <asio/this_coro.hpp>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <tuple>
#include <utility>

namespace skein::command {

namespace {

// Leaves room for the exit status and a summary within the 4096 bytes of a dead letter's error.
constexpr std::size_t kept_errors = 3800;

/// Returns pointers into `texts` for `execve`. The caller appends the terminating null.
std::vector<char*> pointers_to(const std::vector<std::string>& texts)
{
    std::vector<char*> pointers;
    pointers.reserve(texts.size() + 1);
    for (const std::string& text : texts) {
        pointers.push_back(const_cast<char*>(text.c_str()));
    }
    return pointers;
}

/// Returns the end for reading, which does not block, and the end for writing.
std::pair<file_descriptor, file_descriptor> make_pipe()
{
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        throw std::system_error(errno, std::generic_category(), "pipe");
    }
    ::fcntl(ends[0], F_SETFL, O_NONBLOCK);
    return {file_descriptor(ends[0]), file_descriptor(ends[1])};
}

/// Names the signals that end a process. Only glibc has a function for this.
std::string signal_name(int signal)
{
    constexpr auto names = std::to_array<std::pair<int, const char*>>(
        {{SIGHUP, "SIGHUP"},   {SIGINT, "SIGINT"},       {SIGQUIT, "SIGQUIT"}, {SIGILL, "SIGILL"},
         {SIGTRAP, "SIGTRAP"}, {SIGABRT, "SIGABRT"},     {SIGBUS, "SIGBUS"},   {SIGFPE, "SIGFPE"},
         {SIGKILL, "SIGKILL"}, {SIGUSR1, "SIGUSR1"},     {SIGSEGV, "SIGSEGV"}, {SIGUSR2, "SIGUSR2"},
         {SIGPIPE, "SIGPIPE"}, {SIGALRM, "SIGALRM"},     {SIGTERM, "SIGTERM"}, {SIGXCPU, "SIGXCPU"},
         {SIGXFSZ, "SIGXFSZ"}, {SIGVTALRM, "SIGVTALRM"}, {SIGPROF, "SIGPROF"}, {SIGPOLL, "SIGPOLL"},
         {SIGPWR, "SIGPWR"},   {SIGSYS, "SIGSYS"}});
    const auto entry = std::ranges::find(names, signal, &std::pair<int, const char*>::first);
    return entry != names.end() ? entry->second : "signal " + std::to_string(signal);
}

child_end end_of(const supervisor_report& report, const std::string& program)
{
    if (report.start_error != 0) {
        const bool is_missing = report.start_error == ENOENT;
        return {.code = is_missing ? 127 : 126,
                .text = program + " cannot be started: " +
                        std::generic_category().message(report.start_error) +
                        (is_missing ? " (the program, or the interpreter in its first line)" : ""),
                .has_started = false};
    }
    if (WIFEXITED(report.status)) {
        const int code = WEXITSTATUS(report.status);
        return {code, "exit code " + std::to_string(code), true, report.saw_sigterm};
    }
    const int signal = WTERMSIG(report.status);
    return {128 + signal, "killed by " + signal_name(signal), true, report.saw_sigterm};
}

} // namespace

void require_program(const std::string& name)
{
    const char* const path = std::getenv("PATH"); // NOLINT(concurrency-mt-unsafe): nobody sets any
    const bool is_searched = !name.contains('/') && path != nullptr;
    std::istringstream folders(is_searched ? path : ".");
    for (std::string folder; std::getline(folders, folder, ':');) {
        const std::filesystem::path program = std::filesystem::path(folder) / name;
        std::error_code ignored;
        if (::access(program.c_str(), X_OK) == 0 && !is_directory(program, ignored)) {
            return;
        }
    }
    throw failure(exit_code::misuse, name + ": there is no such program, or it is not executable");
}

child_process::child_process(const asio::any_io_executor& executor, const child_options& options)
    : program_(options.command.front()), events_(executor)
{
    std::vector<char*> arguments = pointers_to(options.command);
    arguments.push_back(nullptr);
    std::vector<char*> environment = pointers_to(options.environment);
    for (char** inherited = environ; *inherited != nullptr; ++inherited) {
        environment.push_back(*inherited); // of duplicate variables, the first wins
    }
    environment.push_back(nullptr);

    file_descriptor input;
    file_descriptor output_end;
    file_descriptor errors_end;
    if (options.input) {
        input = memory_file(*options.input);
        std::tie(errors_, errors_end) = make_pipe();
        events_.add(errors_.number());
    }
    if (options.keeps_output) {
        std::tie(output_, output_end) = make_pipe();
        events_.add(output_.number());
    }
    file_descriptor report_end;
    std::tie(report_, report_end) = make_pipe();
    events_.add(report_.number());
    file_descriptor lifeline_end;
    std::tie(lifeline_, lifeline_end) = make_pipe();
    supervisor_ = start_supervisor(
        {.arguments = arguments.data(),
         .environment = environment.data(),
         .standard = {input.number(), output_end.number(), errors_end.number()},
         .report = report_end.number(),
         .lifeline = {lifeline_.number(), lifeline_end.number()},
         // A background process group could not read from the terminal.
         .has_own_group = options.input.has_value() || ::isatty(STDIN_FILENO) == 0});
}

child_process::~child_process()
{
    if (!end_) {
        ::kill(supervisor_, kill_tree);
        ::waitpid(supervisor_, nullptr, 0);
    }
}

asio::awaitable<child_end> child_process::run()
{
    bool is_cancelled = false;
    try {
        co_await wait();
    } catch (const std::system_error&) {
        is_cancelled = true;
    }
    if (is_cancelled && !has_ended()) {
        co_await asio::this_coro::reset_cancellation_state(asio::enable_terminal_cancellation());
        ::kill(supervisor_, terminate_tree);
        co_await wait();
    }
    if (was_interrupted_) {
        throw std::system_error(asio::error::operation_aborted);
    }
    co_return *end_;
}

asio::awaitable<void> child_process::wait()
{
    while (!has_ended()) {
        co_await events_.wait();
        relay_errors();
        collect_output();
    }
    relay_errors();
    collect_output();
}

bool child_process::has_ended()
{
    supervisor_report report;
    const ::ssize_t size = end_ ? -1 : ::read(report_.number(), &report, sizeof report);
    if (size >= 0) {
        ::waitpid(supervisor_, nullptr, 0);
        if (size == 0) { // the supervisor was killed, and the command with it
            report.status = SIGKILL;
        }
        was_interrupted_ = report.was_interrupted;
        end_ = end_of(report, program_);
    }
    return end_.has_value();
}

std::string_view child_process::read_some(file_descriptor& pipe, std::span<char> buffer)
{
    const ::ssize_t count =
        pipe.number() < 0 ? -1 : ::read(pipe.number(), buffer.data(), buffer.size());
    if (count == 0) {
        stop_reading(pipe);
    }
    return {buffer.data(), static_cast<std::size_t>(std::max<::ssize_t>(count, 0))};
}

void child_process::stop_reading(file_descriptor& pipe) noexcept
{
    events_.remove(pipe.number()); // a new supervisor may still have a copy of it
    pipe.close();
}

void child_process::relay_errors()
{
    std::array<char, 4096> buffer{};
    for (std::string_view text; !(text = read_some(errors_, buffer)).empty();) {
        error_text_ += text;
        error_text_.erase(0, error_text_.size() - std::min(error_text_.size(), kept_errors));
        if (::write(STDERR_FILENO, text.data(), text.size()) < 0) {
            break; // our standard error is closed; the command continues
        }
    }
}

void child_process::collect_output()
{
    std::array<char, 16384> buffer{};
    for (std::string_view text; !(text = read_some(output_, buffer)).empty();) {
        output_text_ += text;
        if (has_printed_too_much()) {
            stop_reading(output_); // its next write ends it with SIGPIPE
        }
    }
}

bool child_process::has_printed_too_much() const noexcept
{
    return output_text_.size() > max_text_size;
}

std::string child_process::last_errors() const
{
    std::string text = error_text_;
    std::ranges::replace(text, '\0', ' ');                       // a NUL would truncate `what()`
    return text.substr(0, text.find_last_not_of(" \t\r\n") + 1); // npos + 1 is 0
}

} // namespace skein::command
