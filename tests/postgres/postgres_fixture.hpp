#pragma once

#include "support/postgres_server.hpp"
#include "support/postgres_storage.hpp"

#include <skein/postgres/open.hpp>
#include <skein/skein.hpp>

#include <libpq-fe.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <thread>

namespace skein::support {

/// A connection of another program.
class plain_server_connection {
public:
    explicit plain_server_connection(const std::string& connection)
        : handle_(PQconnectdb(connection.c_str()), PQfinish)
    {
        PQsetNoticeReceiver(handle_.get(), [](void*, const PGresult*) {}, nullptr);
    }

    [[nodiscard]] PGconn* handle() const noexcept { return handle_.get(); }

    /// Runs statements. Returns the first value of the last one.
    std::string sql(const std::string& statements) const
    {
        const std::unique_ptr<PGresult, void (*)(PGresult*)> found(
            PQexec(handle_.get(), statements.c_str()), PQclear);
        const ExecStatusType status = PQresultStatus(found.get());
        EXPECT_TRUE(status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK)
            << PQerrorMessage(handle_.get());
        const bool has_value = PQntuples(found.get()) > 0 && PQnfields(found.get()) > 0;
        return has_value ? PQgetvalue(found.get(), 0, 0) : "";
    }

private:
    std::unique_ptr<PGconn, void (*)(PGconn*)> handle_;
};

/// Waits until a server or another thread has made a condition true. If that never happens, the
/// test's time limit ends the wait.
template <class Condition>
void wait_until(Condition is_true)
{
    while (!is_true()) {
        std::this_thread::sleep_for(std::chrono::milliseconds(2));
    }
}

/// The error with which an operation fails.
template <class Result>
error error_of(asio::awaitable<Result> work)
{
    try {
        sync_wait(std::move(work));
    } catch (const error& failure) {
        return failure;
    }
    ADD_FAILURE() << "it has not failed";
    return error(errc::closed, "");
}

/// A database in a schema of its own, on its own thread.
class postgres_fixture : public ::testing::Test {
protected:
    explicit postgres_fixture(std::string server = postgres_connection())
        : server_(std::move(server))
    {
    }

    [[nodiscard]] database open(database_options options = {}) const
    {
        support::allow_slow_server(options);
        options.postgres.schema = schema_;
        return postgres::open(server_, options);
    }

    const std::string server_;
    const std::string schema_ = new_schema_name();
    const database db_ = open();
    const plain_server_connection other_{server_};
};

} // namespace skein::support
