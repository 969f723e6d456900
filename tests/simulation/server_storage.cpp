#include "simulation/storage.hpp"

#include <stdexcept>

#ifdef SKEIN_TESTS_HAVE_POSTGRES
#include "support/postgres_server.hpp"
#include "support/temporary_directory.hpp"

#include <skein/postgres/open.hpp>

#include <libpq-fe.h>

#include <filesystem>
#include <utility>

namespace skein::simulation {

namespace {

/// Each process reaches the folder of the server's socket through a link of its own.
class server_storage final : public storage {
public:
    ~server_storage() override
    {
        for (const auto& link : std::filesystem::directory_iterator(links_.path())) {
            end_sessions(link.path().filename());
        }
        PQclear(PQexec(other_program_.get(), ("DROP SCHEMA " + schema_ + " CASCADE").c_str()));
    }

    database open(const std::string& process, const asio::any_io_executor& executor,
                  database_options options) override
    {
        restore(process);
        options.durability = durability::off;
        options.postgres.schema = schema_;
        options.postgres.connections = 2;
        return postgres::open(executor,
                              connection_ + " host=" + (links_ / process).string() +
                                  " application_name=" + schema_ + process,
                              std::move(options));
    }

    void cut_off(const std::string& process) override
    {
        std::filesystem::remove(links_ / process);
        end_sessions(process);
    }

    void restore(const std::string& process) override
    {
        const std::string host = connection_.substr(std::size("host=") - 1);
        std::filesystem::create_directory_symlink(host.substr(0, host.find(' ')), links_ / process);
    }

    std::int64_t enqueue_in_sql(const std::string& queue, const std::string& payload,
                                clock::wall_time /*now*/) override
    {
        return sql("SET search_path = " + schema_ + "; SELECT skein_enqueue('" + queue + "', '" +
                   payload + "')");
    }

private:
    void end_sessions(const std::string& process)
    {
        while (sql("SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity"
                   " WHERE application_name = '" +
                   schema_ + process + "'") != 0) {
        }
    }

    /// Returns the number that the last statement yields.
    std::int64_t sql(const std::string& statements)
    {
        const std::unique_ptr<PGresult, decltype(&PQclear)> result(
            PQexec(other_program_.get(), statements.c_str()), PQclear);
        if (PQresultStatus(result.get()) != PGRES_TUPLES_OK) {
            throw std::runtime_error(PQerrorMessage(other_program_.get()));
        }
        return std::stoll(PQgetvalue(result.get(), 0, 0));
    }

    const std::string connection_ = support::postgres_connection();
    const std::string schema_ = support::new_schema_name('_');
    support::temporary_directory links_;
    std::unique_ptr<PGconn, decltype(&PQfinish)> other_program_{
        PQconnectdb((connection_ + " options=-cclient_min_messages=error").c_str()), PQfinish};
};

} // namespace

std::unique_ptr<storage> make_server_storage()
{
    return std::make_unique<server_storage>();
}

} // namespace skein::simulation

#else

std::unique_ptr<skein::simulation::storage> skein::simulation::make_server_storage()
{
    throw std::logic_error("this program was built without PostgreSQL");
}

#endif
