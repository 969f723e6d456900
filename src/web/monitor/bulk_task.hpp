#pragma once

#include "web/monitor/audit.hpp"

#include <skein/job_info.hpp>
#include <skein/list_page.hpp>
#include <skein/parameters.hpp>

#include <asio/awaitable.hpp>
#include <asio/cancellation_signal.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace skein::web {

/// The jobs that a question has counted, to which its action is limited. Null: no limit.
using counted_ids = std::shared_ptr<const std::vector<std::int64_t>>;

/// Returns a page of the jobs that a task applies to.
using job_finder = std::function<asio::awaitable<list_page<job_info>>(list_options)>;

/// Acts on one job. Returns false if the job has changed meanwhile.
using job_action = std::function<asio::awaitable<bool>(std::int64_t)>;

/// Acts on all jobs that match a filter, and returns their number.
using bulk_action = std::function<asio::awaitable<std::size_t>(const progress_callback&)>;

/// What a task does: `in_bulk` where the library has such an operation, otherwise `one_by_one` with
/// the jobs that `find` lists.
struct bulk_task_actions {
    job_finder find;
    bulk_action in_bulk;
    job_action one_by_one;
};

/// An action on many jobs that runs in the background while a page shows its progress.
struct bulk_task {
    enum class phase { working, done, stopped, failed };

    std::int64_t id = 0;
    std::string title; ///< "Cancel"
    std::string queue; ///< its name
    std::string back;  ///< the address of the page that it was started from
    audit_entry audit;
    std::size_t total = 0; ///< the jobs that it is about
    std::string rest;      ///< see `job_command::describe_rest`

    phase state = phase::working;
    std::size_t changed = 0;
    std::string last_error;
    asio::cancellation_signal stop;
};

/// Reads a whole list, and returns its ids. Each comes once, even if its job moves meanwhile.
[[nodiscard]] asio::awaitable<std::vector<std::int64_t>> list_ids(job_finder find);

/// Acts on several jobs concurrently, so that they share commits.
///
/// Returns: how many were affected; the others had changed meanwhile.
[[nodiscard]] asio::awaitable<std::size_t> act_on(std::vector<std::int64_t> ids, job_action act);

} // namespace skein::web
