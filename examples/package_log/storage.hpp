#pragma once

#include <skein/skein.hpp>
#ifdef PACKAGE_LOG_HAS_POSTGRES
#include <skein/postgres/database.hpp>
#endif

#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace package_log {

/// The rows that a statement returns, as texts.
using sql_rows = std::vector<std::vector<std::string>>;

/// Runs a statement on the program's own tables, with values for `$1`, `$2` and so on.
using sql = std::function<sql_rows(const std::string& statement, std::vector<std::string> values)>;

[[nodiscard]] sql sql_on(const SQLite::Database& file);
#ifdef PACKAGE_LOG_HAS_POSTGRES
[[nodiscard]] sql sql_on(skein::postgres::transaction& tx);
#endif

/// Where the messages and the program's own tables are: in a SQLite file, or on a PostgreSQL
/// server. Only this class knows the difference.
class storage {
public:
    /// `where`: the path of a file, or a server: "postgresql://db/app", "host=db dbname=app".
    explicit storage(const std::string& where);

    [[nodiscard]] skein::transport transport() const;

    /// Runs `look(sql)`, which only reads.
    template <class Look>
    auto read(Look look) const
    {
        using result = asio::awaitable<std::invoke_result_t<Look&, const sql&>>;
#ifdef PACKAGE_LOG_HAS_POSTGRES
        if (server_) {
            const auto work = [=](skein::postgres::transaction& tx) { return look(sql_on(tx)); };
            return result(server_->transaction(work));
        }
#endif
        const auto work = [=](const SQLite::Database& file) { return look(sql_on(file)); };
        return result(file_->read(work));
    }

    /// Runs `work(tx, sql)` in a transaction.
    template <class Work>
    asio::awaitable<void> transaction(Work work) const
    {
#ifdef PACKAGE_LOG_HAS_POSTGRES
        if (server_) {
            const auto on_server = [=](skein::postgres::transaction& tx) { work(tx, sql_on(tx)); };
            return server_->transaction(on_server);
        }
#endif
        const auto in_file = [=](skein::transaction& tx) { work(tx, sql_on(tx.database())); };
        return file_->transaction(in_file);
    }

    [[nodiscard]] asio::awaitable<void> close() const;

    [[nodiscard]] bool is_server() const noexcept { return !file_; }

private:
    // One of the two is set.
    std::optional<skein::database> file_;
#ifdef PACKAGE_LOG_HAS_POSTGRES
    std::optional<skein::postgres::database> server_;
#endif
};

/// On a server, the schema `package_log`: new, and removed in the end. A file needs none.
class scratch_schema {
public:
    explicit scratch_schema(storage where);
    scratch_schema(const scratch_schema&) = delete;
    scratch_schema& operator=(const scratch_schema&) = delete;
    ~scratch_schema();

private:
    void execute(const std::string& statement) const;

    const storage where_;
};

} // namespace package_log
