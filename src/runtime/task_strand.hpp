#pragma once

#include "runtime/asio.hpp"

// The strands on which skein runs the user's tasks, so that a cancellation can be emitted safely.
//
// Such a strand serializes only its own task. The handlers of a `run` and the tasks of an inner
// group must still use all threads, so they get strands beside it instead of strands over it. A
// strand that the user has made is always respected.

#include <functional>

namespace skein::runtime {

/// Makes a strand for one task, over `without_task_strand(executor)`.
[[nodiscard]] asio::any_io_executor make_task_strand(const asio::any_io_executor& executor);

[[nodiscard]] bool is_task_strand(const asio::any_io_executor& executor) noexcept;

/// Returns the executor beneath a task's strand, and any other executor as it is.
[[nodiscard]] asio::any_io_executor without_task_strand(const asio::any_io_executor& executor);

/// Returns a task strand that is `inner`, but calls `prologue` there before each of its functions.
[[nodiscard]] asio::any_io_executor with_prologue(asio::any_io_executor inner,
                                                  std::function<void()> prologue);

} // namespace skein::runtime
