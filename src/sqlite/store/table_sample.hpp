#pragma once

#include "sqlite/c_api/connection.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace skein::sqlite::store {

/// The rowids from `first` to `last`, each of whose rows stands for `weight` rows of the table.
struct sample_window {
    std::int64_t first = 0;
    std::int64_t last = 0;
    double weight = 1;
};

/// Chooses up to `max_windows` windows of at most 32 rows from a table, which must exist.
///
/// Rowids may have huge gaps, such as between an old job and today's backlog. So the widest stretch
/// of rows is halved again and again, and each stretch gets one window. Most windows stay where
/// they are while rows come and go, so that an estimate does not jump between two looks.
[[nodiscard]] std::vector<sample_window> sample_table(sqlite::connection connection,
                                                      const std::string& table,
                                                      std::size_t max_windows = 256);

} // namespace skein::sqlite::store
