#include "postgres/wire/schema_choice.hpp"

#include "postgres/sql/schema.hpp"
#include "postgres/wire/call.hpp"

#include <skein/error.hpp>

#include <absl/strings/str_join.h>

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace skein::postgres {

namespace {

std::string objection_to_public(const std::string& rivals)
{
    return "schema: none is named, so skein would be installed in public, but it is installed in " +
           rivals + " already; " + ambiguity_remedy +
           ". For a second installation, run `skein init`";
}

} // namespace

schema_choice choose_schema(rows search_path)
{
    std::string first;
    std::optional<std::string> rivals;
    std::vector<std::string> installed;
    for (const auto& row : sql::schema::search_path.read(std::move(search_path))) {
        if (first.empty()) {
            first = row.schema;
            rivals = row.rivals;
        }
        if (row.has_installation) {
            installed.push_back(row.schema);
        }
    }
    if (installed.empty()) {
        return {.name = first, .objection = rivals ? objection_to_public(*rivals) : ""};
    }
    if (installed.front() != first) {
        throw error(errc::invalid_argument,
                    "schema: the search path begins with " + quote_identifier(first) +
                        ", but skein is installed in " + quote_identifier(installed.front()) +
                        "; " + ambiguity_remedy);
    }
    schema_choice choice{.name = first};
    std::string doubts;
    for (std::size_t index = 1; index != installed.size(); ++index) {
        doubts += ", and ignores the one in " + quote_identifier(installed[index]);
    }
    if (!doubts.empty()) {
        choice.ambiguity =
            "skein uses the installation in the schema " + quote_identifier(choice.name) + doubts;
    }
    return choice;
}

schema_choice named_schema(const std::string& name, rows leading_tables)
{
    const std::vector<std::string> tables =
        sql::schema::leading_tables.read(std::move(leading_tables));
    if (tables.empty()) {
        return {.name = name};
    }
    return {
        .name = name,
        .leading_tables =
            "your own statements search and create tables in the schema " + quote_identifier(name) +
            " first, because these tables in it are not skein's: " + absl::StrJoin(tables, ", ")};
}

} // namespace skein::postgres
