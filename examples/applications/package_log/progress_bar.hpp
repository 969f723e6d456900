#pragma once

#include "ledger.hpp"
#include "terminal.hpp"

#include <chrono>
#include <cstddef>
#include <string>

namespace package_log {

/// Shows progress: a bar on a terminal, a line per quarter elsewhere.
class progress_bar {
public:
    progress_bar(terminal output, std::size_t total) : output_(output), total_(total) {}
    progress_bar(const progress_bar&) = delete;
    progress_bar& operator=(const progress_bar&) = delete;
    ~progress_bar() { end(); }

    void show(const ledger::progress& progress);

    /// Shows the text beside the bar from now on.
    void remark(const std::string& text);

    /// Ends the line, so that later output begins on a new one.
    void end();

private:
    [[nodiscard]] std::string bar() const;
    void draw();
    void print_quarters();

    terminal output_;
    std::size_t total_;
    ledger::progress progress_;
    std::string remark_;
    std::size_t quarters_ = 0;                       ///< printed
    std::chrono::steady_clock::time_point drawn_at_; ///< the epoch: not drawn yet
};

} // namespace package_log
