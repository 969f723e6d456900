#include "support/postgres_server.hpp"

#include "support/paths.hpp"
#include "support/platform/process.hpp"

#include <chrono>
#include <fstream>
#include <mutex>
#include <stdexcept>
#include <utility>

namespace skein::support {

namespace {

std::mutex schema_names_mutex;
std::vector<std::string> schema_names;

} // namespace

std::string postgres_connection()
{
    std::ifstream file(paths::postgres_server);
    std::string connection;
    if (!std::getline(file, connection)) {
        throw std::runtime_error(
            std::string("no PostgreSQL server runs for the tests; ctest starts "
                        "one, or you: tests/postgres_server shared ") +
            paths::postgres_server);
    }
    return connection;
}

std::string new_schema_name(char separator)
{
    // Process ids come again, and an earlier process may have left a role or a schema behind.
    static const std::string second = std::to_string(
        std::chrono::steady_clock::now().time_since_epoch() / std::chrono::seconds(1) % 100'000);
    static int last = 0;
    const std::lock_guard lock(schema_names_mutex);
    return schema_names.emplace_back(std::string("test") + separator +
                                     std::to_string(this_process_id()) + separator + second +
                                     separator + std::to_string(++last));
}

std::vector<std::string> take_schema_names()
{
    const std::lock_guard lock(schema_names_mutex);
    return std::exchange(schema_names, {});
}

} // namespace skein::support
