#pragma once

#include <string_view>

// What the generated queries of both engines have in common; see "SQL files" in src/README.md.

namespace skein::core {

/// The first member of every struct of parameters. No argument converts to it, so the arguments of
/// a query must be given by name, and two of the same type cannot be swapped unnoticed.
class by_name {
public:
    constexpr by_name() noexcept {} // NOLINT(modernize-use-equals-default): not an aggregate
};

// What a query returns.

/// No rows. The call returns the number of rows that the statement has changed.
struct changes {};

/// Whether there is a row.
struct exists {};

/// The first row, if there is one. `Row` is a generated struct, or the type of the only column.
template <class Row>
struct one {
    using row = Row;
};

/// All rows.
template <class Row>
struct many {
    using row = Row;
};

/// A struct for a row, as opposed to a single value.
template <class Row>
concept generated_row = requires { Row::signature; };

/// The part of a query that does not depend on its types.
struct query_text {
    std::string_view name; ///< the path of its file without ".sql", a slash, and its own name
    std::string_view text; ///< with numbered parameters
};

} // namespace skein::core
