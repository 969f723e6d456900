#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace skein::model {

/// Removes steps as long as `fails(steps)` holds: first large parts, at last single ones.
template <class Step, class Fails>
[[nodiscard]] std::vector<Step> shrunk(std::vector<Step> steps, Fails fails)
{
    for (std::ptrdiff_t part = std::ssize(steps) / 2; part != 0;) {
        const std::size_t before = steps.size();
        for (std::ptrdiff_t end = std::ssize(steps); end >= part; end -= part) {
            std::vector<Step> fewer = steps;
            fewer.erase(fewer.begin() + end - part, fewer.begin() + end);
            if (fails(fewer)) {
                steps = std::move(fewer);
            }
        }
        if (part != 1 || steps.size() == before) {
            part /= 2;
        }
    }
    return steps;
}

} // namespace skein::model
