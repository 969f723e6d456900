#pragma once

#include "command/payload_reader.hpp"
#include "command/subcommands.hpp"

#include <skein/payload.hpp>

#include <functional>
#include <string>
#include <vector>

namespace skein::command {

/// Where the payloads of a command come from: from its arguments or, without any, from standard
/// input.
struct payload_options {
    std::vector<std::string> values;
    payload_format format = payload_format::json;
};

/// Adds the arguments, and `--text` where payloads are JSON.
void add_payloads(CLI::App& command, payload_options& options);

/// Adds `--header NAME=VALUE`, which can be repeated.
void add_headers(CLI::App& command, skein::headers& headers);

/// What the program prints for a payload that was sent; an empty text prints nothing.
struct sent_payload {
    std::string text;
    json_object object;
};

/// Sends payloads in one commit: all of them or none.
using payload_sender = std::function<asio::awaitable<std::vector<sent_payload>>(
    skein::database, std::vector<std::string>)>;

/// Opens or creates the database, and sends all payloads. Lines of standard input are sent as they
/// arrive, in batches. The syntax of a regular file is checked before its first line is sent.
///
/// Throws: if there is no payload, or one cannot be sent. Standard error then says how many lines
/// were sent.
[[nodiscard]] asio::awaitable<exit_code> send_payloads(session ctx, payload_options options,
                                                       payload_sender send);

} // namespace skein::command
