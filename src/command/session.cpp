#include "command/session.hpp"

#include "command/failure.hpp"
#include "command/input.hpp"

#include <unistd.h>

#include <iostream>
#include <vector>

namespace skein::command {

any_database session::open(intent how) const
{
    return {database(), how, patience_};
}

const std::string& session::database() const
{
    if (database_.empty()) {
        throw failure(exit_code::misuse,
                      "which database? Give --db with a file or a PostgreSQL connection, or set "
                      "SKEIN_DB");
    }
    return database_;
}

asio::awaitable<void> session::confirm(std::string question, bool is_given) const
{
    if (is_given) {
        co_return;
    }
    if (::isatty(STDIN_FILENO) == 0) {
        throw failure(exit_code::misuse, question + " If so, give --yes");
    }
    std::cerr << question << " [y/N] " << std::flush;
    input terminal;
    const std::vector<std::string> answer = co_await terminal.next_lines();
    if (answer.empty() || !(answer.front().starts_with('y') || answer.front().starts_with('Y'))) {
        throw failure(exit_code::nothing, "nothing was changed");
    }
}

} // namespace skein::command
