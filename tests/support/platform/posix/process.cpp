#include "support/platform/process.hpp"

#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <system_error>
#include <thread>

extern char** environ;

namespace skein::support {

namespace {

void require(int code, const char* description)
{
    if (code != 0) {
        throw std::system_error(code, std::system_category(), description);
    }
}

pid_t spawn(const std::filesystem::path& program, const std::vector<std::string>& arguments,
            int socket)
{
    std::string name = program.string();
    std::vector<std::string> copies = arguments;
    std::vector<char*> pointers{name.data()};
    for (std::string& copy : copies) {
        pointers.push_back(copy.data());
    }
    pointers.push_back(nullptr);

    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, socket, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, socket, STDOUT_FILENO);
    pid_t id = -1;
    const int code = posix_spawn(&id, name.c_str(), &actions, nullptr, pointers.data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    require(code, name.c_str());
    return id;
}

int wait_for_exit(pid_t child)
{
    int status = 0;
    while (waitpid(child, &status, 0) < 0) {
        require(errno == EINTR ? 0 : errno, "waitpid");
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

#if defined(__linux__) && (defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__))

/// Lists how often each other thread has been switched out. Returns nothing if one is not asleep.
std::optional<std::string> context_switches_of_sleeping_threads()
{
    std::string switches;
    for (const auto& thread : std::filesystem::directory_iterator("/proc/self/task")) {
        if (thread.path().filename() == std::to_string(gettid())) {
            continue;
        }
        std::ifstream status(thread.path() / "status");
        for (std::string line; std::getline(status, line);) {
            if (line.starts_with("State:") && !line.ends_with("(sleeping)")) {
                return std::nullopt;
            }
            if (line.find("ctxt_switches:") != std::string::npos) {
                switches += line;
            }
        }
    }
    return switches;
}

/// Waits until all other threads sleep. The sanitizers may not lock their allocators
/// around a fork, so a child can hang if another thread was allocating or freeing memory. Two
/// readings must agree, because a thread may wake one that has already been read.
void prepare_allocator_for_fork()
{
    for (;;) {
        const auto switches = context_switches_of_sleeping_threads();
        if (switches && switches == context_switches_of_sleeping_threads()) {
            return;
        }
        std::this_thread::yield();
    }
}

#else

/// The allocator of the C library survives a fork, so other threads may keep running.
void prepare_allocator_for_fork() {}

#endif

} // namespace

int in_child(const std::function<int()>& work)
{
    prepare_allocator_for_fork();
    const pid_t child = fork();
    require(child < 0 ? errno : 0, "fork");
    if (child == 0) {
        alarm(120);
        try {
            _exit(work());
        } catch (...) {
            _exit(111);
        }
    }
    return wait_for_exit(child);
}

struct native_process::handles {
    int socket = -1;
};

native_process::native_process(const std::filesystem::path& program,
                               const std::vector<std::string>& arguments)
    : handles_(std::make_unique<handles>())
{
    // A child that inherited the socket of another one would keep it open.
    int ends[2];
    require(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 ? 0 : errno,
            "socketpair");
    try {
        id_ = spawn(program, arguments, ends[1]);
    } catch (...) {
        close(ends[0]);
        close(ends[1]);
        throw;
    }
    close(ends[1]);
    handles_->socket = ends[0];
}

native_process::~native_process()
{
    close_input();
    try {
        wait();
    } catch (const std::system_error&) {
        // The child has already ended.
    }
    close(handles_->socket);
}

void native_process::write(std::string_view bytes)
{
    while (!bytes.empty()) {
        const ssize_t count = send(handles_->socket, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        require(count < 0 ? errno : 0, "the other process does not listen");
        bytes.remove_prefix(static_cast<std::size_t>(count));
    }
}

std::size_t native_process::read(std::span<char> buffer)
{
    for (;;) {
        const ssize_t count = ::read(handles_->socket, buffer.data(), buffer.size());
        if (count >= 0 || errno != EINTR) {
            return count < 0 ? 0 : static_cast<std::size_t>(count);
        }
    }
}

void native_process::close_input()
{
    shutdown(handles_->socket, SHUT_WR);
}

void native_process::request_stop()
{
    ::kill(id_, SIGTERM);
}

void native_process::suspend()
{
    ::kill(id_, SIGSTOP);
}

void native_process::resume()
{
    ::kill(id_, SIGCONT);
}

void native_process::kill()
{
    if (!status_) {
        ::kill(id_, SIGKILL);
        wait();
    }
}

int native_process::wait()
{
    if (!status_) {
        status_ = wait_for_exit(id_);
    }
    return *status_;
}

int this_process_id()
{
    return getpid();
}

void kill_this_process()
{
    std::raise(SIGKILL);
    std::abort();
}

} // namespace skein::support
