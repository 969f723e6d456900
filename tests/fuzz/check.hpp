#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <string>

namespace skein::fuzz {

inline void check(bool holds, const char* promise)
{
    if (!holds) {
        std::cerr << "not true: " << promise << '\n';
        std::abort();
    }
}

/// Returns false if `work` throws a `Refusal`. Anything else that it throws is a finding.
template <class Refusal, class Work>
bool is_accepted(Work work)
{
    try {
        work();
        return true;
    } catch (const Refusal&) {
        return false;
    }
}

} // namespace skein::fuzz
