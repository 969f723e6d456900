#pragma once

#include <skein/clock.hpp>

#include <cstddef>

namespace skein::inline v0_3 {

/// When a batch of jobs or events is complete; see `batched`.
struct batch_options {
    /// How many a batch has at most; 1 to 1000.
    std::size_t max_size = 100;

    /// How long a batch waits for more once it has its first one; zero to 24 hours. With zero, it
    /// takes only those that are there already.
    duration max_wait = duration::zero();
};

} // namespace skein::inline v0_3

namespace skein::detail {

template <class Handler>
class batched_handler;

/// Whether a handler or a sink is made by `batched`.
template <class Handler>
inline constexpr bool is_batched = false;
template <class Handler>
inline constexpr bool is_batched<batched_handler<Handler>> = true;

} // namespace skein::detail
