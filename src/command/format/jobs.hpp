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

enum class queue_column { hidden, shown };

/// Prints live, finished or dead jobs: a table, or the objects above.
void print_jobs(const output& out, const std::vector<job_info>& jobs,
                queue_column queues = queue_column::hidden);

/// Prints a page as JSON, or else adds it to `rows`. A table needs all of its rows at once, so it
/// gets only the beginning of a long payload.
void print_or_collect(const output& out, std::vector<job_info>&& page, std::vector<job_info>& rows);

using page_reader = std::function<asio::awaitable<list_page<job_info>>(list_options)>;

/// Prints jobs, page by page.
///
/// `limit`: how many. Absent: 100, and a hint if there are more.
[[nodiscard]] asio::awaitable<exit_code> print_pages(output out, std::optional<std::size_t> limit,
                                                     page_reader read);

/// Returns the ids of the jobs on all pages, in ascending order.
[[nodiscard]] asio::awaitable<std::vector<std::int64_t>> list_ids(page_reader read);

/// Lists jobs, and asks about their number: "Cancel ", "job" and "?" give "Cancel 3 jobs?".
///
/// Returns: their ids. The answer applies to these, and not to others that match by then.
/// Throws: as `confirm`.
[[nodiscard]] asio::awaitable<std::vector<std::int64_t>>
confirm_jobs(page_reader read, std::string before, std::string noun, std::string after);

/// Prints "3 jobs would be cancelled" on standard error, after the list of a `--dry-run`.
[[nodiscard]] exit_code end_dry_run(std::size_t count, std::string_view noun,
                                    std::string_view outcome);

/// Adds `-n`.
void add_count(CLI::App& command, std::optional<std::size_t>& limit);

} // namespace skein::command
