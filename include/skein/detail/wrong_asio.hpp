#pragma once

// Says what to do when a source uses Boost.Asio and skein uses standalone Asio, or the reverse.
// This header must come before skein includes its own Asio.

// Each message is a single literal, because #include takes no more.
// clang-format off
#ifdef SKEIN_USE_BOOST_ASIO
#define SKEIN_DETAIL_WRONG_ASIO "This skein was built for Boost.Asio. For standalone Asio, build skein with -DSKEIN_USE_BOOST_ASIO=OFF. To use both, include skein first, and give it only coroutines of Boost.Asio"
#if defined(ASIO_AWAITABLE_HPP) && !defined(BOOST_ASIO_DETAIL_CONFIG_HPP)
#include SKEIN_DETAIL_WRONG_ASIO // unlike #error, this ends the compilation
#endif
#else
#define SKEIN_DETAIL_WRONG_ASIO "This skein was built for standalone Asio. For Boost.Asio, build skein with -DSKEIN_USE_BOOST_ASIO=ON. To use both, include skein first, and give it only coroutines of standalone Asio"
#if defined(BOOST_ASIO_AWAITABLE_HPP) && !defined(ASIO_DETAIL_CONFIG_HPP)
#include SKEIN_DETAIL_WRONG_ASIO // unlike #error, this ends the compilation
#endif
// g++ quotes the next line when a source goes on with `namespace asio = boost::asio`.
namespace asio {} // For Boost.Asio, build skein with -DSKEIN_USE_BOOST_ASIO=ON.
#endif
// clang-format on
