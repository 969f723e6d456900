#include "api/arguments/deadlines.hpp"

#include "api/arguments/common.hpp"
#include "runtime/errors.hpp"

#include <skein/error.hpp>

#include <string>
#include <string_view>

namespace skein::arguments {

namespace {

std::chrono::nanoseconds checked_deadline(std::string_view option, duration length,
                                          accepted_length accepted)
{
    return checked_length(option, length, accepted) < longest_run
               ? std::chrono::ceil<std::chrono::nanoseconds>(length)
               : no_limit;
}

} // namespace

deadlines checked_deadlines(std::optional<duration> time_limit, duration soft_deadline,
                            duration hard_deadline)
{
    using enum accepted_length;
    const deadlines checked{.time_limit = checked_deadline(
                                "time_limit", time_limit.value_or(longest_run), more_than_zero),
                            .soft = checked_deadline("soft_deadline", soft_deadline, zero_or_more),
                            .hard = checked_deadline("hard_deadline", hard_deadline, zero_or_more)};
    if (checked.hard < checked.soft) {
        throw error(errc::invalid_argument,
                    "hard_deadline: " + runtime::seconds_text(hard_deadline) +
                        " is not accepted; expected soft_deadline or more");
    }
    return checked;
}

} // namespace skein::arguments
