// Includes one Asio before a skein that uses the other. The tests run without Boost, so its include
// guard stands in for it.

#if defined(SKEIN_USE_BOOST_ASIO) || defined(USES_BOTH)
#include <asio/awaitable.hpp>
#endif
#if !defined(SKEIN_USE_BOOST_ASIO)
#define BOOST_ASIO_AWAITABLE_HPP
#endif

#include <skein/asio.hpp>
