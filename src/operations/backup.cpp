#include "operations/backup.hpp"

#include "engine/refusal.hpp"
#include "sqlite/file_identity.hpp"
#include "sqlite/statement.hpp"

#include <skein/error.hpp>

#include <SQLiteCpp/Database.h>

#include <string>
#include <system_error>
#include <utility>

namespace skein::operations {

namespace {

// Some milliseconds of work.
constexpr int pages_in_slice = 1000;

/// SQLite asks whether the reading is still wanted only while a statement runs, and only after so
/// many steps.
constexpr const char* take_some_steps =
    "WITH RECURSIVE steps (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM steps WHERE i < 2000)"
    " SELECT count(*) FROM steps";

/// A copy that is being written.
class copied_file {
public:
    explicit copied_file(const std::filesystem::path& path) : name_(path.string())
    {
        if (sqlite3_open_v2(name_.c_str(), &copy_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE,
                            nullptr) != SQLITE_OK) {
            const error failure = refusal();
            sqlite3_close(copy_);
            throw error(failure);
        }
    }
    copied_file(const copied_file&) = delete;
    copied_file& operator=(const copied_file&) = delete;
    ~copied_file()
    {
        sqlite3_backup_finish(backup_);
        sqlite3_close(copy_);
    }

    void begin(sqlite3* from)
    {
        backup_ = sqlite3_backup_init(copy_, "main", from, "main");
        if (backup_ == nullptr) {
            throw refusal();
        }
    }

    /// Returns whether there is more to copy.
    bool add_slice()
    {
        const int result = sqlite3_backup_step(backup_, pages_in_slice);
        if (result != SQLITE_OK && result != SQLITE_DONE) {
            throw engine::to_error(sqlite::error(result, sqlite3_errstr(result)), name_);
        }
        return result != SQLITE_DONE;
    }

private:
    [[nodiscard]] error refusal() const
    {
        return engine::to_error(sqlite::connection(copy_).last_error(), name_);
    }

    std::string name_;
    sqlite3* copy_ = nullptr;
    sqlite3_backup* backup_ = nullptr;
};

/// SQLite would play an old log over the new file, and so damage it.
void refuse_logs_beside(const std::filesystem::path& to)
{
    for (const char* const ending : {"-wal", "-journal"}) {
        std::filesystem::path log = to;
        log += ending;
        std::error_code unknown;
        if (std::filesystem::exists(log, unknown)) {
            throw error(errc::storage_failure,
                        to.string() + ": a program uses this database, or was killed in it: " +
                            log.string() + " exists. End that program, and remove both files");
        }
    }
}

} // namespace

backup::backup(std::filesystem::path to)
    : reading(engine::reading_length::report), to_(std::move(to))
{
}

void backup::run(const engine::reading_place& here)
{
    refuse_logs_beside(to_);
    std::filesystem::path part = to_;
    part += ".part";
    std::error_code failure;
    std::filesystem::remove(part, failure); // of a backup that was killed
    try {
        copy(here, part);
        refuse_logs_beside(to_); // work may have begun there meanwhile
    } catch (...) {
        std::filesystem::remove(part, failure);
        throw;
    }
    std::filesystem::rename(part, to_, failure);
    if (failure) {
        throw error(errc::storage_failure, to_.string() + ": " + failure.message());
    }
}

void backup::copy(const engine::reading_place& here, const std::filesystem::path& part)
{
    sqlite3* const from = here.database.getHandle();
    copied_file copied(part);
    const std::string source = sqlite::database_file(sqlite::connection(from));
    std::error_code unknown;
    const std::filesystem::file_status allowed = std::filesystem::status(source, unknown);
    if (!unknown) {
        // Nobody may read the copy who may not read the file.
        std::filesystem::permissions(part, allowed.permissions());
    }
    copied.begin(from);
    sqlite::statement check(sqlite::connection(from), take_some_steps);
    while (copied.add_slice()) {
        check.start().step();
    }
}

} // namespace skein::operations
