#pragma once

#include "command/session.hpp"
#include "command/terminal/output.hpp"

#include <skein/job_info.hpp>
#include <skein/list_page.hpp>

#include <CLI/App.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace skein::command {

/// Returns a job as JSON, in the format that all commands share.
[[nodiscard]] json_object object_of(const job_info& job);

/// Adds a member for each state, and the list `estimated`.
void add_counts(json_object& object, const queue_counts& counts);

/// Returns a queue of an inventory as JSON, in the format that all commands share.
[[nodiscard]] json_object describe_queue(const inventory& snapshot, const std::string& name);

enum class queue_column { hidden, shown };

/// Prints live, finished or dead jobs, as a table or as JSON.
void print_jobs(const output& out, const std::vector<job_info>& jobs,
                queue_column queues = queue_column::hidden);

/// Prints a page as JSON, or else adds it to `rows`. A table needs all of its rows at once, so it
/// gets only the beginning of a long payload, in a form that people can read.
void print_or_collect(const output& out, std::vector<job_info>&& page, std::vector<job_info>& rows);

using page_reader = std::function<asio::awaitable<list_page<job_info>>(list_options)>;

/// Prints jobs, page by page.
///
/// `limit`: how many. Absent: 100, and a hint if there are more.
[[nodiscard]] asio::awaitable<exit_code> print_pages(output out, std::optional<std::size_t> limit,
                                                     page_reader read);

/// Adds `-n`.
void add_count(CLI::App& command, std::optional<std::size_t>& limit);

} // namespace skein::command
