#include "postgres/wire/query.hpp"

#include <algorithm>

namespace skein::postgres {

std::string statement_name(const core::query_text& query)
{
    constexpr std::string_view folder = "/sql";
    std::string name =
        "skein" + std::string(query.name.substr(query.name.find(folder) + folder.size()));
    std::ranges::replace(name, '/', '_');
    return name;
}

} // namespace skein::postgres
