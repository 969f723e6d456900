#pragma once

#include "support/asio.hpp"
#include "support/operation.hpp"
#include "support/temporary_directory.hpp"
#include "support/test_storage.hpp"

#include <skein/database.hpp>
#include <skein/testing/manual_clock.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

struct sqlite3;

namespace skein::runtime {
class engine;
}

namespace skein::support {

/// The moment this many seconds after the epoch. Tests begin at 100.
inline clock::wall_time at(std::int64_t second)
{
    return clock::wall_time(std::chrono::seconds{second});
}

/// The reverse of `at`.
inline std::int64_t second_of(clock::wall_time time_point)
{
    return std::chrono::floor<std::chrono::seconds>(time_point.time_since_epoch()).count();
}

/// A database that does nothing by itself: its strand runs on the test's context, in calls of
/// `settle`, and its clock stands at 100 s until the test moves it.
class manual_database {
public:
    using shared_clock = std::shared_ptr<testing::manual_clock>;

    /// The default options of tests. A file is not synced, since no test cuts the power.
    [[nodiscard]] static database_options quick()
    {
        if (tested_engine() == engine_kind::postgres) {
            return {};
        }
        return {.durability = durability::off};
    }

    /// The options of a database that leaves the schema to another program.
    [[nodiscard]] static database_options leaving_schema()
    {
        database_options options = quick();
        options.create_schema = false;
        return options;
    }

    /// On a new storage of the tested engine.
    explicit manual_database(database_options options = quick());

    /// On a storage that others use too; with the clock of another database, time passes for both
    /// at once.
    explicit manual_database(test_storage storage, database_options options = quick(),
                             shared_clock clock = nullptr);
    explicit manual_database(const std::filesystem::path& path, database_options options = quick(),
                             shared_clock clock = nullptr);

    manual_database(const manual_database&) = delete;
    manual_database& operator=(const manual_database&) = delete;
    ~manual_database();

    [[nodiscard]] skein::database& database() noexcept { return *database_; }
    [[nodiscard]] testing::manual_clock& clock() noexcept { return *clock_; }
    [[nodiscard]] const shared_clock& clock_to_share() const noexcept { return clock_; }
    [[nodiscard]] asio::io_context& context() noexcept { return *context_; }
    [[nodiscard]] const std::filesystem::path& path() const noexcept { return storage_.path(); }
    [[nodiscard]] const test_storage& storage() const noexcept { return storage_; }
    [[nodiscard]] skein::clock::wall_time now() const noexcept { return clock_->wall_now(); }

    /// What another process would have: the same storage and clock, and nothing else in common.
    [[nodiscard]] manual_database beside(database_options options = quick()) const
    {
        return manual_database(storage_, std::move(options), clock_);
    }

    /// Runs until no handler is ready and the server, if there is one, has answered every call.
    void settle();

    /// Runs this many handlers, or fewer if it has settled before.
    void poll(int steps);

    /// Moves the clock, then settles: whatever has fallen due has happened.
    void advance(duration step);

    /// Lets time pass in steps of this length, as a real clock does.
    void pass(duration length, duration step);

    /// The warnings in its log, unless the options have a log of their own.
    [[nodiscard]] const std::vector<std::string>& warnings() const noexcept { return *warnings_; }

    /// Starts a coroutine, which runs while the test settles.
    template <class Result>
    [[nodiscard]] operation<Result> start(asio::awaitable<Result> work)
    {
        return operation<Result>(*context_, std::move(work));
    }

    /// Starts a coroutine and settles: afterwards it has ended, or it waits.
    template <class Result>
    [[nodiscard]] operation<Result> launch(asio::awaitable<Result> work)
    {
        operation<Result> started = start(std::move(work));
        settle();
        return started;
    }

    /// Runs until a commit of another database has ended this wait. A file is checked for such
    /// commits every millisecond, so that much time passes; a server tells of them when it likes.
    template <class Result>
    void await_foreign_commit(const operation<Result>& wait)
    {
        advance(std::chrono::milliseconds{1});
        while (!wait.is_done()) {
            await_server();
            settle();
        }
    }

    /// Starts a coroutine and settles. Returns its result or rethrows its exception; throws if it
    /// still waits.
    template <class Result>
    Result run(asio::awaitable<Result> work)
    {
        if (storage_.is_on_server()) {
            settle(); // a server may do in any order what is under way together, such as a
                      // give-back
        }
        return launch(std::move(work)).result();
    }

    /// The database's own SQLite connection, to read or to trace. Only between calls of `settle`.
    [[nodiscard]] sqlite3* handle();

    /// Closes the database and opens it again, with the same options, clock and context.
    void reopen();

    /// Drops the last handle of the database, then settles.
    void drop_database();

private:
    void open();
    void keep_warnings();
    [[nodiscard]] bool awaits_server() const;
    void await_server();

    test_storage storage_;
    database_options options_;
    shared_clock clock_;
    std::unique_ptr<asio::io_context> context_;
    std::shared_ptr<std::vector<std::string>> warnings_ =
        std::make_shared<std::vector<std::string>>();
    std::optional<skein::database> database_;
    std::weak_ptr<runtime::engine> engine_; ///< may still be closing when `database_` is gone
};

} // namespace skein::support
