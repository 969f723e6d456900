#pragma once

// The parts of Asio that the library uses beyond those of the public headers.
#include <skein/asio.hpp>

#include SKEIN_ASIO_HEADER(associated_cancellation_slot.hpp)
#include SKEIN_ASIO_HEADER(associated_executor.hpp)
#include SKEIN_ASIO_HEADER(async_result.hpp)
#include SKEIN_ASIO_HEADER(bind_cancellation_slot.hpp)
#include SKEIN_ASIO_HEADER(bind_executor.hpp)
#include SKEIN_ASIO_HEADER(cancellation_signal.hpp)
#include SKEIN_ASIO_HEADER(cancellation_state.hpp)
#include SKEIN_ASIO_HEADER(cancellation_type.hpp)
#include SKEIN_ASIO_HEADER(co_spawn.hpp)
#include SKEIN_ASIO_HEADER(dispatch.hpp)
#include SKEIN_ASIO_HEADER(error.hpp)
#include SKEIN_ASIO_HEADER(execution/outstanding_work.hpp)
#include SKEIN_ASIO_HEADER(executor_work_guard.hpp)
#include SKEIN_ASIO_HEADER(io_context.hpp)
#include SKEIN_ASIO_HEADER(multiple_exceptions.hpp)
#include SKEIN_ASIO_HEADER(post.hpp)
#include SKEIN_ASIO_HEADER(prefer.hpp)
#include SKEIN_ASIO_HEADER(steady_timer.hpp)
#include SKEIN_ASIO_HEADER(strand.hpp)
#include SKEIN_ASIO_HEADER(system_executor.hpp)
#include SKEIN_ASIO_HEADER(use_awaitable.hpp)
