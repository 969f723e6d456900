#include "sqlite/engine/operation.hpp"

#include <stdexcept>

namespace skein::sqlite::engine {

void file_operation::run_inside(batch& /*tx*/)
{
    throw std::logic_error("this operation cannot run in a transaction");
}

void write_op::run_together(std::span<write_op* const> group, batch& batch)
{
    for (write_op* const op : group) {
        op->run(batch);
    }
}

void write_op::run_inside(batch& tx)
{
    // Even a single statement needs the savepoint: SQLite does not undo one that a trigger ends
    // with RAISE(FAIL).
    tx.run_atomically([this](batch& own) {
        run(own);
        return true; // `run_atomically` needs a result
    });
}

} // namespace skein::sqlite::engine
