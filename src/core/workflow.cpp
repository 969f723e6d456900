#include "core/workflow.hpp"

#include "core/format.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace skein::core {

namespace {

constexpr std::array<std::string_view, 5> step_kind_names{"function", "children", "sleep", "signal",
                                                          "jobs"};

const char* words_for_failure(job_outcome outcome) noexcept
{
    switch (outcome) {
    case job_outcome::dead:
        return " has died";
    case job_outcome::cancelled:
        return " was cancelled";
    case job_outcome::dropped:
        return " was dropped";
    default:
        return " has ended, and the database no longer knows how";
    }
}

} // namespace

std::string_view text_of(step_kind kind) noexcept
{
    return step_kind_names[static_cast<std::size_t>(kind)];
}

step_kind step_kind_of(std::string_view name) noexcept
{
    const auto index = std::ranges::find(step_kind_names, name) - step_kind_names.begin();
    return index == std::ssize(step_kind_names) ? step_kind::function
                                                : static_cast<step_kind>(index);
}

std::string describe_step(step_kind kind, std::string_view name)
{
    const char* const what = kind == step_kind::sleep      ? "the sleep '"
                             : kind == step_kind::signal   ? "the wait for the signal '"
                             : kind == step_kind::jobs     ? "the wait for '"
                             : kind == step_kind::children ? "the children '"
                                                           : "the step '";
    return what + std::string(name) + "'";
}

std::string order_error(std::string_view reached, std::string_view stored)
{
    return core::format("its handler has reached {} where the job has stored {}", reached, stored);
}

std::string dependency_error(std::int64_t dependency_id, job_outcome outcome)
{
    return core::format("{}job {}{}", dependency_error_prefix, dependency_id,
                        words_for_failure(outcome));
}

std::string unknown_dependency_error(std::int64_t dependency_id)
{
    return "after: there has never been a job " + std::to_string(dependency_id) +
           "; pass the ids of committed jobs, or of jobs enqueued earlier in this transaction";
}

} // namespace skein::core
