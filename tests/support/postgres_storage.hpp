#pragma once

#include "support/paths.hpp"
#include "support/postgres_server.hpp"
#include "support/test_storage.hpp"

#include <skein/postgres/open.hpp>

#include <chrono>
#include <fstream>
#include <string>
#include <utility>

namespace skein::support {

/// Whether storages reach the server through its pooler.
inline bool uses_pooler = false;

/// The pooler that ctest starts in front of the server.
[[nodiscard]] inline std::string pooler_connection()
{
    std::ifstream file(paths::postgres_server + std::string("_pooler"));
    std::string connection = "host=/no/pooler/runs";
    std::getline(file, connection);
    return connection;
}

/// Unless a test has chosen a timeout, makes it one that only guards against hanging. On a busy
/// machine the default is too short for large calls, and for the migrations of other tests to end.
inline void allow_slow_server(database_options& options)
{
    if (options.postgres.timeout == postgres_options().timeout) {
        options.postgres.timeout = std::chrono::minutes(1);
    }
}

/// A schema on the server of the tests.
[[nodiscard]] inline test_storage postgres_storage_in(const std::string& schema)
{
    const auto open = [schema](const asio::any_io_executor* executor, database_options options) {
        options.postgres.schema = schema;
        allow_slow_server(options);
        std::string connection = postgres_connection();
        if (uses_pooler) {
            options.postgres.listen_connection = std::exchange(connection, pooler_connection());
        }
        return executor != nullptr ? postgres::open(*executor, connection, std::move(options))
                                   : postgres::open(connection, std::move(options));
    };
    return test_storage(open);
}

/// A new one.
[[nodiscard]] inline test_storage postgres_storage()
{
    return postgres_storage_in(new_schema_name());
}

} // namespace skein::support
