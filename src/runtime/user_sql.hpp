#pragma once

#include <skein/error.hpp>
#include <skein/sql.hpp>
#include <skein/transaction.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// What the engines share to run a user's own statements.

namespace skein::runtime {

/// What an engine returns for a statement.
struct statement_result {
    std::vector<std::string> columns;
    std::vector<sql_value> values; ///< row after row
    std::size_t rows = 0;          ///< on PostgreSQL, there may be rows without columns
    std::size_t changed_rows = 0;
};

/// The engines differ in their quotes and comments.
enum class sql_dialect { sqlite, postgres };

/// Throws `errc::invalid_argument` for what `transaction::execute` refuses on both engines. Returns
/// the first word of the statement, in lower case.
[[nodiscard]] std::string
check_statement(std::string_view sql, const std::vector<sql_value>& values, sql_dialect dialect);

/// Returns the number of a placeholder such as `$2`, or 0 for any other string.
[[nodiscard]] std::size_t placeholder_number(std::string_view token) noexcept;

[[nodiscard]] error write_in_read_error();

/// The read of a user's callback, as `skein::read_transaction` refers to it.
class open_read {
public:
    open_read() = default;
    open_read(const open_read&) = delete;
    open_read& operator=(const open_read&) = delete;

    /// Returns the handle that the user's callback receives.
    [[nodiscard]] read_transaction handle() noexcept { return read_transaction(*this); }

    // These are like the functions of `open_transaction`.
    [[nodiscard]] virtual statement_result execute(std::string_view text,
                                                   const std::vector<sql_value>& values) = 0;
    [[nodiscard]] virtual const SQLite::Database& database() const = 0;

protected:
    ~open_read() = default;
};

} // namespace skein::runtime
