#include "sqlite/engine/checkpoint.hpp"

#include "sqlite/c_api/statement.hpp"
#include "sqlite/engine/engine.hpp"
#include "sqlite/engine/open.hpp"
#include "sqlite/store/free_pages.hpp"

#include <SQLiteCpp/Database.h>

#include <algorithm>
#include <exception>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// Writers that outran one checkpoint will outrun the next, so the write lock is used for this many
// logs. Trying without it first would let every log grow.
constexpr int logs_with_lock = 16;

// One short read can block a checkpoint by chance, but not this many in a row.
constexpr int blocked_before_warning = 4;

// A checkpoint costs about three syncs.
constexpr int commits_worth_a_checkpoint = 128;
constexpr int pages_of_small_commit = 8;

constexpr std::int64_t megabyte = std::int64_t{1024} * 1024;

// The size of the log at the first warning. A burst of writes stays below it.
constexpr std::int64_t first_warning = 64 * megabyte;

std::string text_of_current_exception()
{
    try {
        throw;
    } catch (const std::exception& failure) {
        return failure.what();
    } catch (...) {
        return "an exception of an unknown type";
    }
}

} // namespace

checkpointer::checkpointer(file_engine& owner, sqlite::connection connection,
                           store::disk_space& space)
    : owner_(owner), connection_(connection), space_(space),
      guard_(connection,
             [&owner] {
                 return open_secondary(owner.path(), owner.options(), connection_role::checkpoint);
             }),
      page_size_(sqlite::query_integer(connection, "PRAGMA page_size").value_or(1)),
      next_warning_(first_warning)
{
    limit_log_file();
    sqlite3_wal_hook(connection_.handle(), &checkpointer::on_commit, this);
}

checkpointer::~checkpointer()
{
    sqlite3_wal_hook(connection_.handle(), nullptr, nullptr);
    // Without the files of the log and its index, nobody could open the database on a full disk.
    space_.measure();
    if (space_.is_nearly_full() && !owner_.options().read_only) {
        int keeps_files = 1;
        sqlite3_file_control(connection_.handle(), "main", SQLITE_FCNTL_PERSIST_WAL, &keeps_files);
        sqlite3_exec(connection_.handle(), "PRAGMA journal_size_limit = -1", nullptr, nullptr,
                     nullptr);
    }
}

void checkpointer::run_if_due()
{
    if (std::exchange(should_shorten_, false)) {
        shorten_files();
    }
    // After a batch that has written nothing, the last checkpoint would only be repeated.
    if (!std::exchange(has_committed_, false) || pages_ < retry_at_) {
        return;
    }
    if (pages_ >= pages_between_checkpoints()) {
        copy_log();
    } else if (space_.is_log_file_wasteful()) {
        make_room();
    } else if (should_restart_early()) {
        commits_ = 0;
        static_cast<void>(run(checkpoint_guard::mode::beside_writers));
    } else {
        copy_growth();
    }
}

/// A sync takes far longer if the file has grown, and a small commit consists of little else. So
/// such commits use the beginning of the log again, rather than lengthen it. A small disk has rules
/// of its own for the log.
bool checkpointer::should_restart_early() const noexcept
{
    return commits_ >= commits_worth_a_checkpoint && pages_ >= most_pages_ &&
           pages_ < commits_ * pages_of_small_commit && !owner_.options().sqlite.log_size &&
           space_.is_ample();
}

/// SQLite tells the length of the log only to a connection that commits. So this goes by the log's
/// file, which it must therefore truncate. Writers that run checkpoints stay below the limit.
void checkpointer::run_for_other_writers()
{
    const std::uint64_t size = space_.read_log_file_size();
    if (size <= space_.log_file_limit()) {
        uncut_file_size_ = 0;
        return;
    }
    if (size < uncut_file_size_ + space_.log_size() / 8 || owner_.options().read_only) {
        return; // an immediate retry would do no better
    }
    // A writer that never pauses outruns any other checkpoint. Its next commit brings another try.
    if (run(checkpoint_guard::mode::only_with_write_lock).code != SQLITE_BUSY) {
        truncate_log();
        uncut_file_size_ = space_.read_log_file_size();
    }
}

void checkpointer::copy_growth()
{
    if (!owner_.options().read_only && space_.has_growth_at_risk()) {
        static_cast<void>(run(checkpoint_guard::mode::with_write_lock));
    }
}

void checkpointer::copy_log()
{
    using mode = checkpoint_guard::mode;
    const bool wants_lock = needs_write_lock();
    if (wants_lock && logs_with_lock_ == 0) {
        logs_with_lock_ = logs_with_lock;
    }
    const checkpoint_guard::outcome result =
        run(wants_lock ? mode::with_write_lock : mode::beside_writers);
    if (result.code == SQLITE_BUSY) {
        return; // another process is running a checkpoint
    }
    if (result.code != SQLITE_OK) {
        blocked_count_ = 0;
        back_off(std::string("its checkpoint has failed: ") + sqlite3_errstr(result.code));
        return;
    }
    has_tried_ = true;
    const bool can_restart = result.had_write_lock && held_back_ == 0;
    if ((wants_lock && !can_restart) || held_back_ > pages_between_checkpoints()) {
        ++blocked_count_;
        back_off(
            "readers keep it in use: look for a long-running SELECT or transaction in any process");
    } else {
        blocked_count_ = 0;
    }
}

void checkpointer::make_room()
{
    if (owner_.options().read_only || journal_of(connection_) != "wal") {
        return;
    }
    space_.measure();
    const bool is_copied = run(checkpoint_guard::mode::with_write_lock).code == SQLITE_OK;
    // Truncate the log only if that is necessary, since another program that fills the disk would
    // take the freed space.
    if ((space_.take_refused_growth() || space_.is_log_file_wasteful()) && is_copied) {
        static_cast<void>(run(checkpoint_guard::mode::truncating));
    }
}

void checkpointer::shorten_files_after_batch()
{
    should_shorten_ = journal_of(connection_) == "wal" &&
                      std::cmp_greater_equal(space_.returnable_bytes(), store::min_returned_bytes);
}

/// SQLite shortens the file in any checkpoint that reaches the end of the log.
void checkpointer::shorten_files()
{
    using mode = checkpoint_guard::mode;
    // Other writers wait only for the pages that they have added during the first checkpoint.
    if (run(mode::beside_writers).code != SQLITE_OK ||
        run(mode::with_write_lock).code != SQLITE_OK) {
        return;
    }
    space_.measure();
    if (!space_.is_nearly_full()) {
        truncate_log();
    }
}

void checkpointer::truncate_log()
{
    if (run(checkpoint_guard::mode::truncating).code == SQLITE_OK) {
        pages_ = 0;
        on_log_restart();
    }
}

checkpoint_guard::outcome checkpointer::run(checkpoint_guard::mode how)
{
    const runtime::steady_time begin = owner_.observed_now().value_or(runtime::steady_time());
    checkpoint_guard::outcome result;
    try {
        limit_log_file();
        result = guard_.checkpoint(how);
    } catch (...) { // no caller waits for a checkpoint
        if (!std::exchange(has_guard_failed_, true)) {
            owner_.log(log_level::warning,
                       "the write-ahead log grows until a checkpoint can be run: " +
                           text_of_current_exception());
        }
        return {.code = SQLITE_CANTOPEN};
    }
    has_guard_failed_ = false;
    if (result.code == SQLITE_OK && how != checkpoint_guard::mode::truncating) {
        held_back_ = result.in_log - result.copied;
        emit_finished(result.in_log, result.copied, begin);
    }
    return result;
}

/// SQLite shortens the log's file to this limit when the log restarts.
void checkpointer::limit_log_file()
{
    const std::uint64_t limit = space_.log_file_limit();
    if (limit != log_file_limit_) {
        connection_.execute("PRAGMA journal_size_limit = " + std::to_string(limit));
        log_file_limit_ = limit;
    }
}

int checkpointer::pages_between_checkpoints() const noexcept
{
    return static_cast<int>(space_.log_size() / static_cast<std::uint64_t>(page_size_));
}

bool checkpointer::is_held_back() const noexcept
{
    return held_back_ > pages_between_checkpoints() / 2;
}

void checkpointer::emit_finished(int in_log, int copied, runtime::steady_time begin)
{
    if (owner_.events().has_observer()) {
        const auto pages = static_cast<std::size_t>(std::max(copied - copied_, 0));
        owner_.events().emit_storage(
            storage_event::checkpoint_finished{.duration = owner_.steady_now() - begin,
                                               .pages = pages,
                                               .is_complete = copied == in_log});
    }
    copied_ = copied;
}

/// A log that is already too long has outgrown one checkpoint and would outgrow another, so it
/// needs the lock. But the backlog of a long reader is too much to copy while other writers wait.
bool checkpointer::needs_write_lock() const noexcept
{
    const bool is_too_long = pages_ / 2 >= pages_between_checkpoints();
    return held_back_ <= pages_between_checkpoints() &&
           (has_tried_ || is_too_long || logs_with_lock_ > 0);
}

void checkpointer::back_off(const std::string& reason)
{
    retry_at_ = pages_ + pages_between_checkpoints() / 8; // an immediate retry would do no better
    const std::int64_t bytes = pages_ * page_size_;
    if (bytes >= next_warning_ &&
        (blocked_count_ == 0 || blocked_count_ >= blocked_before_warning)) {
        next_warning_ = 2 * bytes;
        owner_.log(log_level::warning, "the write-ahead log has grown to " +
                                           std::to_string(bytes / megabyte) + " MB, because " +
                                           reason);
    }
}

int checkpointer::on_commit(void* self, sqlite3* /*handle*/, const char* /*schema*/, int pages)
{
    auto& owner = *static_cast<checkpointer*>(self);
    if (pages < owner.pages_) {
        owner.on_log_restart();
    }
    owner.pages_ = pages;
    owner.most_pages_ = std::max(owner.most_pages_, pages);
    ++owner.commits_;
    owner.has_committed_ = true;
    return SQLITE_OK;
}

void checkpointer::on_log_restart() noexcept
{
    commits_ = 0;
    retry_at_ = 0;
    copied_ = 0;
    held_back_ = 0;
    blocked_count_ = 0;
    has_tried_ = false;
    next_warning_ = first_warning;
    if (logs_with_lock_ > 0) {
        --logs_with_lock_;
    }
}

} // namespace skein::sqlite::engine
