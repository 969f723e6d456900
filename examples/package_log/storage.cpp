#include "storage.hpp"

#include "queue.hpp"

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Statement.h>

#include <exception>
#include <iostream>
#include <stdexcept>

namespace package_log {

sql sql_on(const SQLite::Database& file)
{
    return [&file](const std::string& text, const std::vector<std::string>& values) {
        SQLite::Statement statement(file, text);
        for (std::size_t each = 0; each != values.size(); ++each) {
            statement.bind(static_cast<int>(each + 1), values[each]);
        }
        sql_rows rows;
        while (statement.executeStep()) {
            rows.emplace_back();
            for (int column = 0; column != statement.getColumnCount(); ++column) {
                rows.back().push_back(statement.getColumn(column).getString());
            }
        }
        return rows;
    };
}

#ifdef PACKAGE_LOG_HAS_POSTGRES
sql sql_on(skein::postgres::transaction& tx)
{
    return [&tx](const std::string& text, const std::vector<std::string>& values) {
        auto found = tx.execute(text, {values.begin(), values.end()});
        sql_rows rows;
        while (found.next()) {
            rows.emplace_back();
            for (int column = 0; column != found.columns(); ++column) {
                rows.back().push_back(found.text(column));
            }
        }
        return rows;
    };
}
#endif

storage::storage(const std::string& where)
{
    if (!where.starts_with("postgres") && where.find('=') == std::string::npos) {
        file_.emplace(where);
        return;
    }
#ifdef PACKAGE_LOG_HAS_POSTGRES
    server_.emplace(where, skein::postgres::database_options{.schema = "package_log"});
#else
    throw std::runtime_error("this program was built without PostgreSQL");
#endif
}

skein::transport storage::transport() const
{
#ifdef PACKAGE_LOG_HAS_POSTGRES
    if (server_) {
        return server_->transport(queue_options);
    }
#endif
    return file_->transport(queue_options);
}

asio::awaitable<void> storage::close() const
{
#ifdef PACKAGE_LOG_HAS_POSTGRES
    if (server_) {
        return server_->close();
    }
#endif
    return file_->close();
}

scratch_schema::scratch_schema(storage where) : where_(std::move(where))
{
    execute("DROP SCHEMA IF EXISTS package_log CASCADE"); // a killed demo has left it
    execute("CREATE SCHEMA package_log");
}

scratch_schema::~scratch_schema()
{
    try {
        execute("DROP SCHEMA IF EXISTS package_log CASCADE");
    } catch (const std::exception& failure) {
        std::cerr << "package_log: its schema remains on the server: " << failure.what() << '\n';
    }
}

void scratch_schema::execute(const std::string& statement) const
{
    if (where_.is_server()) {
        const auto work = [&](skein::transaction& /*tx*/, const sql& run) { run(statement, {}); };
        skein::sync_wait(where_.transaction(work));
    }
}

} // namespace package_log
