#pragma once

#include <cstdint> // first, since SQLiteCpp 3.2 uses it without including it

#include <SQLiteCpp/SQLiteCpp.h>

#include <functional>
#include <string>

namespace benchmarks {

/// Runs `work`, which writes a file in bulk while nobody else has it open. Then syncs the file, so
/// that the disk is idle when the measurement begins.
void fill_file(const std::string& path, const std::function<void(SQLite::Database&)>& work);

} // namespace benchmarks
