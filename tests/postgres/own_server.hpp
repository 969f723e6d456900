#pragma once

#include "support/paths.hpp"
#include "support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace skein::support {

/// A PostgreSQL server that no other test uses, so that it may be killed.
class own_server {
public:
    struct with_settable_clock {};

    /// A command of tests/postgres_server that starts something, and its arguments.
    struct started_by {
        std::string command;
        std::string arguments;
    };

    own_server() { control("start"); }
    explicit own_server(with_settable_clock /*tag*/) { control("preload", paths::server_clock); }
    explicit own_server(const started_by& start) { control(start.command, start.arguments); }
    ~own_server() { control("stop"); }

    /// Kills its processes.
    void kill() const { control("kill"); }

    /// Kills its processes, and starts it again.
    void crash() const { control("crash"); }

    /// Makes a standby the primary.
    void promote() const { control("promote"); }

    /// Lets 2.4 billion transaction ids pass, with a restart.
    void wrap_transaction_ids() const { control("wrap"); }

    /// Runs a program of its version, such as pg_dump.
    void run_tool(const std::string& command_line) const { control("tool", command_line); }

    /// Names it for `started_by`.
    [[nodiscard]] std::string file() const { return file_.string(); }

    /// Needs `with_settable_clock`. The clock then stands still.
    void set_clock(std::chrono::seconds since_1970) const
    {
        control("clock", std::to_string(since_1970.count()));
    }

    [[nodiscard]] std::string connection() const
    {
        std::ifstream file(file_);
        std::string text;
        std::getline(file, text);
        return text;
    }

private:
    void control(const std::string& command, const std::string& arguments = "") const
    {
        const std::string line = std::string(paths::postgres_server_program) + ' ' + command + ' ' +
                                 file_.string() + ' ' + arguments;
        EXPECT_EQ(std::system(line.c_str()), 0);
    }

    temporary_directory directory_;
    const std::filesystem::path file_ = directory_ / "server";
};

} // namespace skein::support
