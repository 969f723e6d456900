#pragma once

#include "command/session.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace skein::command {

/// The arguments of a `skein find` that searches all states; see `job_search`.
struct search_arguments {
    std::optional<std::string> queue;
    std::optional<std::string> text;
    std::optional<std::string> kind;
    std::optional<std::string> key;
    std::optional<std::string> header;
    std::optional<std::string> error;
    std::optional<std::string> payload;
    std::optional<std::string> after;
};

/// Prints up to `limit` matching jobs, and on standard error how far the search has come. It does
/// both even if it is interrupted or fails.
[[nodiscard]] asio::awaitable<exit_code> print_search(session ctx, search_arguments args,
                                                      std::size_t limit);

} // namespace skein::command
