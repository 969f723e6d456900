// The SQL interface that both engines have, which examples/reference/sql.md describes. These
// functions check their arguments, and leave all rules to the store.

#pragma once

#include "extension/call.hpp"
#include "extension/table_functions.hpp"

#include <vector>

namespace skein::extension {

struct interface_functions {
    std::vector<function> values;
    std::vector<table_function> tables;
};

[[nodiscard]] interface_functions enqueue_interface();
[[nodiscard]] interface_functions lease_interface();
[[nodiscard]] interface_functions limit_interface();
[[nodiscard]] interface_functions log_interface();
[[nodiscard]] interface_functions message_interface();
[[nodiscard]] interface_functions report_interface();

} // namespace skein::extension
