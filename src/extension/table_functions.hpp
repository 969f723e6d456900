// Functions that return rows, which SQLite knows as virtual tables with hidden columns.
//
// A statement that names a table of the main schema begins to read the file before the function
// runs. SQLite then refuses the write lock at once if another connection has it, instead of
// waiting. So each function that writes also gets a table in `temp`, which is found first.

#pragma once

#include "extension/call.hpp"

#include <memory>
#include <string_view>
#include <vector>

namespace skein::extension {

struct table_function {
    const char* name;
    std::vector<std::string_view> parameters;
    std::size_t optional_count = 0; ///< how many of the last parameters a call may leave out
    std::vector<std::string_view> columns;
    /// Such a function must take the write lock before it reads. Triggers and views cannot call it.
    bool writes = false;
    result_rows (*run)(function_call&);
};

/// Registers the functions on the connection. Whatever they throw becomes the error of the calling
/// statement. Throws `sqlite::api_error`.
void define(const std::shared_ptr<host_connection>& host,
            const std::vector<table_function>& functions);

/// Makes the host release its statements just before its connection closes, which SQLite would
/// otherwise refuse or put off. Only virtual tables are told of that time, so this adds an empty
/// one, `skein_at_close`, which is in no schema. Throws `sqlite::api_error`.
void release_at_close(const std::shared_ptr<host_connection>& host);

} // namespace skein::extension
