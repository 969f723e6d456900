#pragma once

#include "command/any_database.hpp"
#include "command/output.hpp"

#include <asio/awaitable.hpp>

#include <string>

namespace skein::command {

/// What a command works with. Cheap to copy.
class session {
public:
    session(output to, std::string database, duration patience)
        : out(to), database_(std::move(database)), patience_(patience)
    {
    }

    output out;

    /// Opens the database that `--db` or SKEIN_DB names. It is closed with the last copy.
    ///
    /// Throws: `failure` if none is named, or if a file that must exist is missing.
    [[nodiscard]] any_database open(intent how) const;

    /// Returns what `--db` or SKEIN_DB says. Throws a `failure` if that is nothing.
    [[nodiscard]] const std::string& database() const;

    /// Waits for a yes before something is destroyed. Without a terminal, only `--yes` is one.
    ///
    /// `question`: "Remove 3 dead letters of 'mail'?".
    /// `is_given`: whether the command line said `--yes`.
    /// Throws: `failure` if the answer is no.
    [[nodiscard]] asio::awaitable<void> confirm(std::string question, bool is_given) const;

private:
    std::string database_;
    duration patience_;
};

} // namespace skein::command
