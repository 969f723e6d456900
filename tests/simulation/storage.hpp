#pragma once

#include "support/asio.hpp"

#include <skein/database.hpp>

#include <filesystem>
#include <memory>
#include <string>

namespace skein::simulation {

/// The real file or server of one run, and what can go wrong with it. Processes are identified by
/// their names.
class storage {
public:
    storage() = default;
    storage(const storage&) = delete;
    storage& operator=(const storage&) = delete;
    virtual ~storage() = default;

    [[nodiscard]] virtual database open(const std::string& process,
                                        const asio::any_io_executor& executor,
                                        database_options options) = 0;

    /// Makes the writes of a process to the file fail, or closes its way to the server.
    virtual void cut_off(const std::string& process) = 0;
    virtual void restore(const std::string& process) = 0;
    /// Called before the handlers of a process run.
    virtual void switch_to(const std::string& /*process*/) {}

    /// The folder of the file; empty on a server.
    [[nodiscard]] virtual std::filesystem::path folder() const { return {}; }

    /// Another program takes the write lock. Returns false on a server, which has no such lock.
    virtual bool lock() { return false; }
    virtual void unlock() {}

    /// Another program adds a job in SQL, and returns its id.
    virtual std::int64_t enqueue_in_sql(const std::string& queue, const std::string& payload,
                                        clock::wall_time now) = 0;
    /// Another program does a pending job and removes it, in one transaction. Returns its id, or 0
    /// if there is none.
    virtual std::int64_t work_in_sql(const std::string& /*queue*/, clock::wall_time /*now*/)
    {
        return 0;
    }
};

[[nodiscard]] std::unique_ptr<storage> make_file_storage();
[[nodiscard]] std::unique_ptr<storage> make_server_storage();

} // namespace skein::simulation
