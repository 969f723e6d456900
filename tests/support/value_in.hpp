#pragma once

#include <cstdint> // first, since SQLiteCpp 3.2 uses it without including it

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <string>

namespace skein::support {

/// The first column of a query's first row, or "nothing".
inline std::string value_in(const SQLite::Database& file, const char* query)
{
    SQLite::Statement statement(file, query);
    return statement.executeStep() ? statement.getColumn(0).getString() : "nothing";
}

} // namespace skein::support
