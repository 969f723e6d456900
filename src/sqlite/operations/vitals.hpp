#pragma once

#include "sqlite/store/schema/file_tables.hpp"

#include <skein/inspection/inventory.hpp>

namespace skein::sqlite::operations {

/// Adds the vitals of the queues and transports that `contents` has counted.
void read_vitals(store::file_tables& tables, inventory& contents);

} // namespace skein::sqlite::operations
