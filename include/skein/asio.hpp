#pragma once

/// \file
/// The Asio that skein was built with: standalone Asio or, with the CMake option
/// `SKEIN_USE_BOOST_ASIO`, Boost.Asio. In skein's headers, `asio` names whichever it is. The target
/// `skein::skein` defines the macro of the same name for the programs that link it.
///
/// A source that has included only the other Asio before skein is refused, with a message that
/// names the option. To use both Asios in one source, include skein or its Asio first.
///
/// A program must also use the same version of Asio as the library, and the same macros that change
/// Asio's types, such as `ASIO_ENABLE_HANDLER_TRACKING`. Otherwise it does not compile.

// clang-format off: these checks must come before any header of Asio
#include <skein/detail/old_compiler.hpp>
#include <skein/detail/wrong_asio.hpp>
// clang-format on

#include <skein/detail/asio_configuration.hpp>
#include <skein/detail/built_asio.hpp>
#include <skein/export.hpp>

#include <string_view>
#include <system_error>

// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is part of a file's name
#ifdef SKEIN_USE_BOOST_ASIO
#include <boost/system/system_error.hpp>
/// Names a header of the Asio that skein was built with: `#include SKEIN_ASIO_HEADER(ip/tcp.hpp)`.
#define SKEIN_ASIO_HEADER(name) <boost/asio/name>
#else
/// Names a header of the Asio that skein was built with: `#include SKEIN_ASIO_HEADER(ip/tcp.hpp)`.
#define SKEIN_ASIO_HEADER(name) <asio/name>
#endif
// NOLINTEND(bugprone-macro-parentheses)
// clang-format on

#include SKEIN_ASIO_HEADER(any_io_executor.hpp)
#include SKEIN_ASIO_HEADER(awaitable.hpp)
#include SKEIN_ASIO_HEADER(execution_context.hpp)
#include SKEIN_ASIO_HEADER(this_coro.hpp)

namespace skein::inline v1_0 {

#ifdef SKEIN_USE_BOOST_ASIO
namespace asio = boost::asio;
using asio_error_code = boost::system::error_code;
using asio_system_error = boost::system::system_error;
#else
/// What Asio passes to a completion handler; `boost::system::error_code` with Boost.Asio.
using asio_error_code = std::error_code;

/// What a cancelled wait throws, with the code `asio::error::operation_aborted`, as Asio's own
/// waits do. With Boost.Asio it is `boost::system::system_error`, which is not a
/// `std::system_error`. `skein::error` is a `std::system_error` with either Asio.
using asio_system_error = std::system_error;
#endif

} // namespace skein::inline v1_0

static_assert(std::string_view(SKEIN_DETAIL_BUILT_ASIO) == SKEIN_DETAIL_ASIO_CONFIGURATION,
              "skein was built with " SKEIN_DETAIL_BUILT_ASIO
              ", but this source is compiled with " SKEIN_DETAIL_ASIO_CONFIGURATION
              "; use the same Asio and the same macros as skein, or build skein again with yours");
