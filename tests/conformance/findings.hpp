#pragma once

#include "support/manual_database.hpp"

#include <skein/database.hpp>

#include <vector>

namespace skein::support {

/// What `check` finds. If it happens to see another connection's write on the server, it pauses in
/// real time and looks again. `manual_database::run` would not wait for that.
inline std::vector<finding> findings_of(manual_database& db, const check_options& options = {})
{
    db.settle();
    auto checking = db.launch(db.database().check(options));
    while (!checking.is_done()) {
        db.context().restart();
        db.context().run_one();
        db.settle();
    }
    return checking.result();
}

} // namespace skein::support
