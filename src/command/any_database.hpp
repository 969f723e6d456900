#pragma once

#include <skein/database.hpp>
#ifdef SKEIN_COMMAND_HAS_POSTGRES
#include <skein/postgres/database.hpp>
#endif

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skein::command {

/// What a command does with a database.
enum class intent {
    look,   ///< changes nothing, and needs no right to write
    change, ///< changes what is there, or waits for it; the file keeps its journal mode
    add,    ///< adds something, and makes the file if there is none
};

/// Whether it is a connection to a server, as PostgreSQL's own programs take it.
[[nodiscard]] bool is_server(std::string_view name);

/// The database that a command works on: a file, or a PostgreSQL server. A handle like both.
class any_database {
public:
    /// Opens a database.
    ///
    /// `name`: a path, or a connection such as "postgresql://db/app" or "host=db dbname=app".
    /// `patience`: how long to wait for a locked file, or an unreachable server.
    any_database(const std::string& name, intent how, duration patience);

    [[nodiscard]] skein::queue queue(std::string_view name,
                                     const queue_options& options = {}) const;
    [[nodiscard]] skein::transport transport(const transport_options& options = {}) const;
    [[nodiscard]] skein::results results() const;
    [[nodiscard]] skein::stream stream(std::string_view topic) const;
    [[nodiscard]] skein::channel channel(std::string_view name) const;
    [[nodiscard]] skein::scheduler scheduler() const;
    [[nodiscard]] named_lock lock(std::string_view name, duration ttl,
                                  std::string_view owner) const;

    [[nodiscard]] asio::awaitable<maintenance_report>
    maintain_once(const maintenance_options& options) const;

    /// Return what is there, and what is wrong with it, as `skein::database` does.
    [[nodiscard]] asio::awaitable<inventory> inspect() const;
    [[nodiscard]] asio::awaitable<std::vector<finding>> check() const;

    /// Begins or ends counting the jobs of each queue that come and end.
    [[nodiscard]] asio::awaitable<void> count_throughput(bool is_on) const;

    /// Waits for the next commit, as `skein::database::changed` does.
    [[nodiscard]] asio::awaitable<std::int64_t> changed(std::int64_t seen) const;

    [[nodiscard]] asio::awaitable<std::optional<job_info>> find_job(std::int64_t id) const;

    /// Gives dead letters the `last_error`, `attempts` and `died_at` of these, by their ids.
    [[nodiscard]] asio::awaitable<void> restore_deaths(std::vector<job_info> letters) const;

    [[nodiscard]] bool is_file() const noexcept { return database_.index() == 0; }

    /// Calls a function with the database itself, a `skein::database` or a `postgres::database`.
    template <class Function>
    decltype(auto) visit(const Function& function) const
    {
        return std::visit(function, database_);
    }

    /// Returns the database as a file. Throws a `failure` if it is a server.
    ///
    /// `what`: what the command does, for the failure: "backup".
    [[nodiscard]] const skein::database& file(std::string_view what) const;

private:
#ifdef SKEIN_COMMAND_HAS_POSTGRES
    using either = std::variant<skein::database, postgres::database>;
#else
    using either = std::variant<skein::database>;
#endif

    [[nodiscard]] static either open(const std::string& name, intent how, duration patience);

    either database_;
};

} // namespace skein::command
