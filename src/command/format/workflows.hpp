#pragma once

#include "command/terminal/output.hpp"

#include <skein/database.hpp>
#include <skein/job_info.hpp>

#include <asio/awaitable.hpp>

namespace skein::command {

/// Prints all that is known of a job: its facts, its steps, and the jobs that it is related to.
[[nodiscard]] asio::awaitable<void> print_job(output out, skein::database db, job_info job);

} // namespace skein::command
