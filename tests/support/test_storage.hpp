#pragma once

#include "support/asio.hpp"
#include "support/temporary_directory.hpp"

#include <skein/database.hpp>

#include <filesystem>
#include <functional>
#include <memory>

namespace skein::support {

/// Where the databases of one test keep their data: a file, or a schema on the tests' server.
/// Copies name the same place.
class test_storage {
public:
    /// Without an executor, the database has a thread of its own.
    using opener = std::function<database(const asio::any_io_executor*, database_options)>;

    /// Makes the storages of the default constructor, if they are on a server. The option
    /// `--engine` of a test program sets it.
    static inline test_storage (*make_on_server)() = nullptr;

    /// A new and empty one, of the tested engine.
    test_storage();

    /// See postgres_storage.hpp: this code is not linked with `skein::postgres`.
    explicit test_storage(opener on_server);

    /// A file that the test has chosen.
    explicit test_storage(std::filesystem::path file);

    /// Opens a database with a thread of its own.
    [[nodiscard]] database open(database_options options) const;

    [[nodiscard]] database open(const asio::any_io_executor& executor,
                                database_options options) const;

    [[nodiscard]] bool is_on_server() const noexcept { return on_server_ != nullptr; }

    /// Empty on PostgreSQL.
    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

private:
    std::shared_ptr<temporary_directory> directory_;
    std::filesystem::path path_;
    opener on_server_; ///< empty for a file
};

[[nodiscard]] inline engine_kind tested_engine() noexcept
{
    return test_storage::make_on_server != nullptr ? engine_kind::postgres : engine_kind::sqlite;
}

} // namespace skein::support
