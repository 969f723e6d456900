#pragma once

#include <absl/container/inlined_vector.h>

namespace skein::runtime {

/// What an operation has of each job or message. Most have one, which needs no allocation here.
template <class Element>
using small_vector = absl::InlinedVector<Element, 1>;

} // namespace skein::runtime
