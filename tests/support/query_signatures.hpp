#pragma once

#include "core/query.hpp"

#include <string>
#include <string_view>
#include <vector>

// Reads the signatures of generated queries, so that a test can compare them with a database.

namespace skein::support {

struct field {
    std::string name;
    std::string type; ///< such as "int" or "text[]"; without a question mark
};

/// Splits a signature such as "id: int, queue: text?".
inline std::vector<field> fields_of(std::string_view signature)
{
    std::vector<field> fields;
    while (!signature.empty()) {
        std::string_view text = signature.substr(0, signature.find(", "));
        signature.remove_prefix(text.size() == signature.size() ? text.size() : text.size() + 2);
        text.remove_suffix(text.ends_with('?') ? 1 : 0);
        const std::size_t colon = text.find(": ");
        fields.push_back({std::string(text.substr(0, colon)), std::string(text.substr(colon + 2))});
    }
    return fields;
}

/// What a .sql file declares about a query.
struct declared_query {
    template <template <class, class> class Query, class Parameters, class Result>
    explicit declared_query(const Query<Parameters, Result>& query)
        : name(query.name), text(query.text), parameters(fields_of(Parameters::signature))
    {
        if constexpr (requires { Result::row::signature; }) {
            columns = fields_of(Result::row::signature);
        }
    }

    std::string name;
    std::string text;
    std::vector<field> parameters;
    std::vector<field> columns; ///< empty unless the query returns a struct for each row
};

} // namespace skein::support
