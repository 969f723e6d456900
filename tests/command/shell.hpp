#pragma once

#include "support/child_process.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace skein::support {

/// What a script has left.
struct script_end {
    int code = 0;
    std::string text; ///< standard output and errors, in the order in which they came

    friend bool operator==(const script_end&, const script_end&) = default;
    friend std::ostream& operator<<(std::ostream& out, const script_end& end)
    {
        return out << end.text << "[exit code " << end.code << ']';
    }
};

/// Runs shell scripts as a user does: `skein` is in the path, SKEIN_DB names a database of the
/// test's own, and the working directory has nothing else at first.
class shell : public ::testing::Test {
protected:
    void SetUp() override { output_of("skein init"); }

    /// Runs a script to its end.
    script_end run(std::string_view script) const;

    /// Returns what a script prints; it must succeed.
    std::string output_of(std::string_view script) const;

    /// Returns the arguments for /bin/sh, to start a script and to go on.
    std::vector<std::string> arguments_for(std::string_view script) const;

    temporary_directory folder_;
    std::string database_ = folder_ / "app.db";
};

/// A shell whose database does not exist yet.
class empty_shell : public shell {
protected:
    void SetUp() override {}
};

} // namespace skein::support
