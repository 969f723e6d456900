#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skein::support {

/// A running program whose standard input and output are connected to this process. Failures are
/// thrown as std::system_error.
class native_process {
public:
    /// The arguments are in UTF-8.
    native_process(const std::filesystem::path& program, const std::vector<std::string>& arguments);
    native_process(const native_process&) = delete;
    native_process& operator=(const native_process&) = delete;

    /// Closes the child's input and waits for its end.
    ~native_process();

    void write(std::string_view bytes);

    /// Waits for output, and returns its size. Returns 0 if the child has ended or closed it.
    [[nodiscard]] std::size_t read(std::span<char> buffer);

    /// Closes the child's input, so that it ends by itself; its output can still be read.
    void close_input();

    /// Raises SIGTERM in the child.
    void request_stop();

    /// Keeps all threads of the child from running until `resume` is called.
    void suspend();
    void resume();

    /// Ends the child with SIGKILL, and waits until it is gone.
    void kill();

    /// Waits for the child's end. Returns its exit status, or the negated number of the signal that
    /// has killed it.
    int wait();

    [[nodiscard]] int id() const noexcept { return id_; }

private:
    struct handles;

    std::unique_ptr<handles> handles_;
    int id_ = -1;
    std::optional<int> status_;
};

[[nodiscard]] int this_process_id();

/// Ends this process as `native_process::kill` does.
[[noreturn]] void kill_this_process();

/// Runs `work` in a forked child, which ends without the rest of the test. Returns the result of
/// `work`, or something negative if the child was killed; an alarm kills it if it hangs.
int in_child(const std::function<int()>& work);

} // namespace skein::support
