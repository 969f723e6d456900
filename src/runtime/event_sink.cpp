#include "runtime/event_sink.hpp"

#include "runtime/errors.hpp"

namespace skein::runtime {

void event_sink::warn_once(const std::exception_ptr& thrown) noexcept
{
    if (std::exchange(has_thrown_, true)) {
        return;
    }
    try {
        warn_("the observer has thrown an exception (later ones are not logged): " +
              text_of(thrown));
    } catch (...) { // NOLINT(bugprone-empty-catch): the warning is best effort
    }
}

} // namespace skein::runtime
