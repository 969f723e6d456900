#pragma once

#include <skein/log.hpp>

#include <string>

namespace skein::inline v0_3 {

/// Something that `database::check` has found.
struct finding {
    log_level level = log_level::info; ///< how bad it is
    std::string what;                  ///< a sentence without its full stop
    std::string advice;                ///< what to do about it, likewise
};

} // namespace skein::inline v0_3
