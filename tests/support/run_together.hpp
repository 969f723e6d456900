#pragma once

#include "support/manual_database.hpp"

#include <vector>

namespace skein::support {

/// Starts `call(handle)` for all jobs or messages before the database runs, so that the calls share
/// a group commit. Returns their results in the same order.
template <class Handles, class Call>
auto run_together(manual_database& db, Handles&& handles, Call call)
{
    using result = typename decltype(call(handles.front()))::value_type;
    db.settle();
    std::vector<operation<result>> started;
    started.reserve(handles.size());
    for (auto& handle : handles) {
        started.push_back(db.start(call(handle)));
    }
    db.settle();
    std::vector<result> results;
    results.reserve(started.size());
    for (operation<result>& finished : started) {
        results.push_back(finished.result());
    }
    return results;
}

} // namespace skein::support
