#pragma once

#include <string>
#include <utility>

namespace skein::inline v0_3 {

/// How far the work on a job has come, as set by its worker with `job::set_progress`.
///
/// It has a constructor so that a temporary is safe in a `co_await` with g++ 12.
class job_progress {
public:
    /// Makes a progress with this `fraction` and `text`.
    explicit job_progress(double done, std::string what = {})
        : fraction(done), text(std::move(what))
    {
    }

    double fraction = 0; ///< from 0 to 1
    std::string text;    ///< the current step; may be empty

    friend bool operator==(const job_progress&, const job_progress&) = default;
};

} // namespace skein::inline v0_3
