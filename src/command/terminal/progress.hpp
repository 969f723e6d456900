#pragma once

#include <chrono>
#include <cstddef>
#include <string>

namespace skein::command {

/// A line on standard error that counts what is done. Shown on a terminal only.
///
/// If an exception ends the work, the last count is printed in any case.
class progress {
public:
    /// `unit`: what is counted, such as "lines".
    explicit progress(std::string unit);
    ~progress();
    progress(const progress&) = delete;
    progress& operator=(const progress&) = delete;

    void advance(std::size_t count);

    /// Sets the count, and the total if that is known; otherwise `total` is 0.
    void reach(std::size_t done, std::size_t total);

private:
    using steady = std::chrono::steady_clock;

    void show() const;

    std::string unit_;
    bool is_shown_;
    std::size_t done_ = 0;
    std::size_t total_ = 0; ///< 0: not known
    steady::time_point begin_ = steady::now();
    steady::time_point shown_at_ = begin_;
};

} // namespace skein::command
