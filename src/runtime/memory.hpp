#pragma once

#include <chrono>
#include <new>
#include <thread>
#include <utility>

namespace skein::runtime {

/// Runs `step`, and repeats it with pauses while it throws `std::bad_alloc`. Returns its result.
///
/// For small steps without which somebody would wait forever, and could not even be told why.
template <class Step>
auto once_there_is_memory(Step step)
{
    while (true) {
        try {
            return step();
        } catch (const std::bad_alloc&) {
            std::this_thread::sleep_for(std::chrono::microseconds{100});
        }
    }
}

/// Appends what must not be lost for want of memory.
template <class Sequence>
void append(Sequence& to, typename Sequence::value_type element)
{
    once_there_is_memory([&] { to.push_back(std::move(element)); });
}

} // namespace skein::runtime
