#include "sqlite/operations/backup.hpp"

#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/sql/file.hpp"
#include "sqlite/store/restore.hpp"

#include <skein/error.hpp>

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

namespace skein::sqlite::operations {

namespace {

// Copying this many pages takes a few milliseconds.
constexpr int pages_per_slice = 1000;

/// Writes a copy of a database with the backup API of SQLite. SQLite must not lock the copy: on
/// NFS, its locks conflict with the one that `platform::temporary_file` holds.
class backup_writer {
public:
    backup_writer(std::string name, const database_options& options)
        : name_(std::move(name)),
          database_(engine::uri_of(name_, "nolock=1"), SQLite::OPEN_READWRITE | SQLite::OPEN_URI),
          handle_(database_.getHandle())
    {
        if (options.sqlite.on_open) {
            // `on_open` may attach a file that another process has locked.
            database_.setBusyTimeout(
                static_cast<int>(std::min(options.sqlite.busy_timeout.count() * 1000, 2e9)));
            options.sqlite.on_open(database_, connection_role::backup);
        }
        database_.exec("PRAGMA main.journal_mode = OFF"); // a copy that fails is removed
    }
    backup_writer(const backup_writer&) = delete;
    backup_writer& operator=(const backup_writer&) = delete;
    ~backup_writer() { sqlite3_backup_finish(backup_); }

    void begin(sqlite3* source)
    {
        backup_ = sqlite3_backup_init(handle_, "main", source, "main");
        if (backup_ == nullptr) {
            throw last_error();
        }
    }

    /// Returns whether there is more to copy.
    bool copy_slice()
    {
        const int result = sqlite3_backup_step(backup_, pages_per_slice);
        if (result != SQLITE_OK && result != SQLITE_DONE) {
            throw engine::to_error(sqlite::api_error(result, sqlite3_errstr(result)), name_);
        }
        return result != SQLITE_DONE;
    }

private:
    [[nodiscard]] error last_error() const
    {
        return engine::to_error(sqlite::connection(handle_).last_error(), name_);
    }

    std::string name_;
    SQLite::Database database_;
    sqlite3* handle_;
    sqlite3_backup* backup_ = nullptr;
};

/// Writing to the copy of a file in WAL mode needs a log, which "nolock" rules out. Files that this
/// connection attached would have no locks either, so `on_open` is called only to give its key.
void mark_as_backup(const std::string& name, const database_options& options)
{
    SQLite::Database copy(engine::uri_without_locks(name),
                          SQLite::OPEN_READWRITE | SQLite::OPEN_URI);
    if (options.sqlite.on_open && !SQLite::Database::isUnencrypted(name)) {
        options.sqlite.on_open(copy, connection_role::backup);
    }
    const sqlite::connection connection(copy.getHandle());
    // The triggers of a file that has been moved would refuse the mark.
    sqlite3_db_config(connection.handle(), SQLITE_DBCONFIG_ENABLE_TRIGGER, 0, nullptr);
    try {
        connection.execute("PRAGMA main.locking_mode = EXCLUSIVE");
        store::mark_as_backup(connection);
        connection.execute("PRAGMA main.wal_checkpoint"); // closing would not report a failure
    } catch (const sqlite::api_error& failure) {
        if (failure.primary_code() != SQLITE_CORRUPT) { // the copy of a damaged file is kept
            throw engine::to_error(failure, name);
        }
    }
}

/// Removes the temporary files that killed processes have left. Empty files are kept, because they
/// may be new and not locked yet.
void remove_abandoned(const std::filesystem::path& prefix)
{
    const std::filesystem::path::string_type start = prefix.filename().native();
    std::error_code failure;
    for (const auto& entry : std::filesystem::directory_iterator(prefix.parent_path(), failure)) {
        const std::filesystem::path::string_type name = entry.path().filename().native();
        if (name.size() == start.size() + platform::temporary_file::suffix_length &&
            name.starts_with(start) && entry.file_size(failure) != 0) {
            platform::temporary_file::remove_if_abandoned(entry.path());
        }
    }
}

/// Runs a step that creates or renames a file, and reports its failure as one of the target.
template <class Step>
auto for_target(const std::filesystem::path& target, Step step)
{
    try {
        return step();
    } catch (const std::system_error& failure) {
        const bool is_full = failure.code() == std::errc::no_space_on_device;
        throw error(is_full ? errc::disk_full : errc::storage_failure,
                    platform::to_utf8(target) + ": " + failure.code().message());
    }
}

/// Creates the file that a backup writes and then renames to the target.
platform::temporary_file make_partial_file(const std::filesystem::path& target)
{
    const std::filesystem::path prefix = std::filesystem::absolute(target) += ".part-";
    remove_abandoned(prefix);
    return for_target(target, [&] { return platform::temporary_file(platform::to_utf8(prefix)); });
}

} // namespace

backup::backup(std::shared_ptr<const engine::file_engine> file, std::filesystem::path target)
    : read_op(engine::read_length::report), file_(std::move(file)), target_(std::move(target))
{
}

void backup::run(const engine::read_context& context)
{
    const sqlite::connection connection(context.database.getHandle());
    const std::filesystem::path source = platform::from_utf8(sqlite::database_file(connection));
    engine::require_free_target("to", target_);
    std::error_code failure;
    const auto written_at = std::filesystem::last_write_time(source, failure);
    const platform::temporary_file partial = make_partial_file(target_);
    try {
        copy(context, partial.name());
        mark_as_backup(partial.name(), file_->options());
    } catch (const SQLite::Exception& refusal) {
        throw engine::to_error(refusal, platform::to_utf8(target_));
    }
    if (sqlite::is_unlocked(connection) &&
        written_at != std::filesystem::last_write_time(source, failure)) {
        // Without locks, the copy may be torn.
        throw engine::file_replaced_error(platform::to_utf8(source));
    }
    const std::filesystem::file_status source_status = std::filesystem::status(source, failure);
    if (!failure) {
        // The copy must not be more widely readable than the original.
        for_target(target_, [&] {
            std::filesystem::permissions(platform::from_utf8(partial.name()),
                                         source_status.permissions());
        });
    }
    engine::require_free_target("to", target_); // the target may be in use by now
    for_target(target_, [&] { partial.rename_to(target_); });
}

void backup::copy(const engine::read_context& context, const std::string& partial) const
{
    sqlite3* const source = context.database.getHandle();
    backup_writer writer(partial, file_->options());
    writer.begin(source);
    sqlite::statement check(sqlite::connection(source), sql::file::check_for_interrupt);
    while (writer.copy_slice()) {
        check.start().step();
    }
}

} // namespace skein::sqlite::operations
