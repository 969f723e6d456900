#pragma once

#include "backend/bulk.hpp"

namespace skein::sqlite::operations {

/// Implements `backend::driver::shrink`: removes the free pages of the file, and then shortens the
/// file and its write-ahead log. It does nothing to a file without incremental auto-vacuum.
[[nodiscard]] backend::bulk_operation shrink_file();

} // namespace skein::sqlite::operations
