#pragma once

#include "backend/queue.hpp"
#include "backend/stream.hpp"
#include "core/job.hpp"

#include <skein/asio.hpp>
#include <skein/job_info.hpp>
#include <skein/maintenance.hpp>

#include <functional>
#include <memory>
#include <variant>

namespace skein::api {

/// Calls `visit` for each live job or dead letter that matches a filter, in the order of its list.
[[nodiscard]] asio::awaitable<void>
visit_jobs(std::shared_ptr<const backend::queue> queue,
           std::variant<core::job_filter, core::dead_letter_filter> filter,
           std::function<void(job_info&)> visit);

/// Does what `stream::prune` does. With `event_retention::at_most`, it lists the events first.
[[nodiscard]] asio::awaitable<std::size_t>
prune_topic(const std::shared_ptr<const backend::topic>& topic, const event_retention& limits);

} // namespace skein::api
