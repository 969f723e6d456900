#include "memory/storage.hpp"

#include "postgres/postgres_fixture.hpp"
#include "support/plain_connection.hpp"
#include "support/temporary_directory.hpp"

#include <vector>

namespace skein::support {

namespace {

class file_storage final : public storage {
public:
    bool is_server() const noexcept override { return false; }

    std::string sql(const std::string& statements) override
    {
        const std::vector<std::string> rows = plain_connection(path_).sql(statements);
        return rows.empty() ? "" : rows.back();
    }

    database open(const std::optional<asio::any_io_executor>& executor) override
    {
        const database_options options{.durability = durability::off};
        return executor ? database(*executor, path_, options) : database(path_, options);
    }

private:
    temporary_directory directory_;
    const std::filesystem::path path_ = directory_ / "app.db";
};

class server_storage final : public storage {
public:
    server_storage() { sql("CREATE SCHEMA " + quoted_ + "; SET search_path = " + quoted_); }
    ~server_storage() override
    {
        // A call that is still under way could deadlock with the drop.
        sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
            " WHERE application_name = current_schema()");
        sql("DROP SCHEMA " + quoted_ + " CASCADE");
    }

    bool is_server() const noexcept override { return true; }
    std::string sql(const std::string& statements) override { return other_.sql(statements); }

    database open(const std::optional<asio::any_io_executor>& executor) override
    {
        const database_options options{.durability = durability::off,
                                       .postgres = {.schema = schema_}};
        return executor ? postgres::open(*executor, connection_, options)
                        : postgres::open(connection_, options);
    }

private:
    const std::string schema_ = new_schema_name();
    const std::string quoted_ = '"' + schema_ + '"';
    const std::string connection_ = postgres_connection() + " application_name='" + schema_ + "'";
    const plain_server_connection other_{postgres_connection()};
};

} // namespace

std::unique_ptr<storage> new_file()
{
    return std::make_unique<file_storage>();
}

std::unique_ptr<storage> new_schema()
{
    return std::make_unique<server_storage>();
}

} // namespace skein::support
