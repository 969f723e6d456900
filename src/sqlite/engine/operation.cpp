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
    run(tx);
}

} // namespace skein::sqlite::engine
