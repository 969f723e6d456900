#pragma once

/// \file
/// The Asio that skein was built with: standalone Asio or, with the CMake option
/// `SKEIN_USE_BOOST_ASIO`, Boost.Asio. In skein's headers, `asio` names whichever it is. The target
/// `skein::skein` defines the macro of the same name for the programs that link it.
///
/// A source that has included only the other Asio before skein is refused, with a message that
/// names the option. To use both Asios in one source, include skein or its Asio first.

#include <skein/detail/wrong_asio.hpp>
#include <skein/export.hpp>

#include <system_error>

// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses): the argument is part of a file's name
#ifdef SKEIN_USE_BOOST_ASIO
#include <boost/system/system_error.hpp>
/// Names a header of the Asio that skein was built with: `#include SKEIN_ASIO_HEADER(ip/tcp.hpp)`.
#define SKEIN_ASIO_HEADER(name) <boost/asio/name>
/// Not for users: the namespace that tells the linker which Asio a source was compiled for.
#define SKEIN_ASIO_LINK_CHECK built_with_boost_asio
#else
/// Names a header of the Asio that skein was built with: `#include SKEIN_ASIO_HEADER(ip/tcp.hpp)`.
#define SKEIN_ASIO_HEADER(name) <asio/name>
/// Not for users: the namespace that tells the linker which Asio a source was compiled for.
#define SKEIN_ASIO_LINK_CHECK built_with_standalone_asio
#endif
// NOLINTEND(bugprone-macro-parentheses)
// clang-format on

#include SKEIN_ASIO_HEADER(any_io_executor.hpp)
#include SKEIN_ASIO_HEADER(awaitable.hpp)
#include SKEIN_ASIO_HEADER(execution_context.hpp)
#include SKEIN_ASIO_HEADER(this_coro.hpp)

namespace skein::inline v0_4 {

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

} // namespace skein::inline v0_4

// The linker does not see return types, so it would let a source that was compiled for one Asio
// await a library that was built with the other. Each source therefore calls a function that only
// the right library has.
namespace skein::detail::SKEIN_ASIO_LINK_CHECK {

SKEIN_EXPORT bool is_linked() noexcept;

inline const bool is_checked = is_linked();

} // namespace skein::detail::SKEIN_ASIO_LINK_CHECK
