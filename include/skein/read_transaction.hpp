#pragma once

#include <skein/export.hpp>
#include <skein/sql_result.hpp>
#include <skein/sql_value.hpp>

#include <concepts>
#include <string_view>
#include <vector>

namespace SQLite {
class Database;
}

namespace skein::runtime {
class open_read;
}

namespace skein::inline v0_3 {

/// The transaction in which a callback of `database::read` or `database::read_long` runs. All its
/// statements see the same state of the database. It is valid only while that callback runs.
class SKEIN_EXPORT read_transaction {
public:
    read_transaction(const read_transaction&) = delete;
    read_transaction& operator=(const read_transaction&) = delete;

    /// Run one statement of your own, on either engine, as `transaction::execute` describes.
    ///
    /// Throws: also `errc::invalid_argument` for a statement that writes. On PostgreSQL, the whole
    /// read then fails, as it does after any error that the server reports.
    template <std::convertible_to<sql_value>... Values>
    sql_result execute(std::string_view sql, const Values&... values) const
    {
        return execute(sql, std::vector<sql_value>{sql_value(values)...});
    }
    sql_result execute(std::string_view sql, const std::vector<sql_value>& values) const;

    /// Return the connection to the file, for SQLiteCpp. Because of the conversion, a callback may
    /// also declare its parameter as `const SQLite::Database&`.
    ///
    /// Throws: `errc::invalid_argument` on PostgreSQL.
    [[nodiscard]] const SQLite::Database& sqlite() const;
    operator const SQLite::Database&() const // NOLINT(google-explicit-constructor)
    {
        return sqlite();
    }

private:
    friend class runtime::open_read;

    explicit read_transaction(runtime::open_read& open) noexcept : open_(open) {}

    runtime::open_read& open_;
};

} // namespace skein::inline v0_3
