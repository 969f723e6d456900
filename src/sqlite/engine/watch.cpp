#include "sqlite/engine/watch.hpp"

#include "platform/file_events/file_events.hpp"
#include "sqlite/c_api/file_identity.hpp"
#include "sqlite/engine/open.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

namespace skein::sqlite::engine {

namespace {

// Each hint uses one of the user's few inotify instances, which other programs need too.
constexpr int max_automatic_hints = 16;

// The pace changes after this many hints, each within the fixed interval of the last, or this many
// polls without a commit. A few commits in a row do not change it.
constexpr int hints_in_a_burst = 16;
constexpr int polls_until_quiet = 16;

// Waking the thread is most of the cost of a poll, so only fewer polls make waiting cheaper.
constexpr int polls_until_idle = 1000;

/// In newer versions of SQLite, a shared in-memory database has no file name.
bool can_be_shared(sqlite::connection connection)
{
    return !sqlite::database_file(connection).empty() || sqlite::vfs_name(connection) == "memdb";
}

} // namespace

std::unique_ptr<wal_hint> make_wal_hint(const asio::any_io_executor& executor,
                                        sqlite::connection connection, std::string& reason)
{
    if (journal_of(connection) != "wal") {
        reason = "the file has no write-ahead log";
        return nullptr;
    }
    try {
        return wal_hint::make(executor, sqlite::write_ahead_log_file(connection));
    } catch (const std::runtime_error& failure) { // the base of the system's and Asio's errors
        reason = failure.what();
    }
    return nullptr;
}

configured_hint make_configured_hint(const runtime::engine& owner, watch mode,
                                     const asio::any_io_executor& executor,
                                     sqlite::connection connection)
{
    if (mode == watch::timer) {
        return {};
    }
    const bool is_automatic = mode == watch::automatic;
    std::string reason = "too many inotify instances are in use";
    std::unique_ptr<wal_hint> hint;
    const bool is_allowed = !is_automatic || wal_hint::count() < max_automatic_hints;
    if (is_allowed) {
        hint = make_wal_hint(executor, connection, reason);
    }
    if (hint) {
        return {std::move(hint), false};
    }
    owner.log(is_automatic ? log_level::info : log_level::warning,
              "watch::hybrid is not possible, so the timer is used: " + reason);
    return {nullptr, is_allowed && journal_of(connection) == "wal"};
}

watcher::watcher(sqlite::connection connection, const runtime::fork_detector& forks, clock& time,
                 const asio::any_io_executor& strand, std::chrono::microseconds interval,
                 std::function<configured_hint()> find_hint, std::function<void()> on_change)
    : connection_(connection), version_(connection), forks_(forks), time_(time),
      timer_(time.make_alarm(strand)), interval_(interval), find_hint_(std::move(find_hint)),
      on_change_(std::move(on_change)), has_others_(can_be_shared(connection))
{
}

void watcher::prepare() noexcept
{
    if (!prepared_at_) {
        prepared_at_ = sqlite::known_version(connection_);
    }
}

bool watcher::start()
{
    if (seen_version_ || !has_others_) {
        return false;
    }
    if (find_hint_) {
        configured_hint source = find_hint_();
        hint_ = std::move(source.hint);
        find_hint_ = nullptr;
        interval_ = hint_ ? std::min(interval_, core::poll_pacer::idle_pause) : interval_;
        quiet_interval_ = 4 * interval_;
        if (source.is_refused) {
            quiet_interval_ =
                std::max<std::chrono::microseconds>(quiet_interval_, platform::quiet_poll_interval);
        }
    }
    if (hint_) {
        hint_->take(); // later writes are reported once it listens
    }
    seen_version_ = version_.read();
    const bool has_new_commit = prepared_at_ != sqlite::known_version(connection_);
    if (hint_) {
        pacer_ = core::poll_pacer();
        if (has_new_commit) {
            pacer_->back_off(); // see `on_own_commit`
        }
        listen();
    } else {
        use_fixed_interval();
    }
    arm();
    return has_new_commit;
}

void watcher::stop() noexcept
{
    prepared_at_.reset();
    if (seen_version_) {
        seen_version_.reset();
        timer_->clear();
        if (hint_) {
            hint_->cancel();
        }
    }
}

/// Commits whose hints preceded ours are visible by now, because the write lock is exclusive. But
/// the hint of a commit right after ours may be consumed together with ours, so the watcher keeps
/// polling.
bool watcher::on_own_commit()
{
    if (seen_version_ && !hint_ && std::exchange(quiet_polls_, 0) == polls_until_idle) {
        arm(); // at the short interval, since another process may answer soon
    }
    if (!seen_version_ || !pacer_) {
        return false;
    }
    hint_->take();
    const bool has_new_commit = has_changed();
    if (is_burst()) {
        hint_->cancel();
        use_fixed_interval();
    } else {
        pacer_->back_off();
    }
    arm();
    return has_new_commit;
}

void watcher::arm()
{
    const std::chrono::microseconds fixed_pause =
        quiet_polls_ == polls_until_idle ? quiet_interval_ : interval_;
    timer_->set(pacer_ ? pacer_->pause() : fixed_pause, [this] { poll(); });
}

void watcher::listen()
{
    hint_->await([this] { on_hint(); });
}

void watcher::poll()
{
    if (forks_.is_child()) {
        return;
    }
    bool has_new_commit = has_changed();
    quiet_polls_ = has_new_commit ? 0 : std::min(quiet_polls_ + 1, polls_until_idle);
    if (pacer_) {
        pacer_->on_poll(has_new_commit, time_.steady_now());
    } else if (hint_ && quiet_polls_ >= polls_until_quiet) {
        hint_->take();
        has_new_commit = has_changed();
        pacer_ = core::poll_pacer();
        listen();
    }
    report(has_new_commit);
}

void watcher::on_hint()
{
    if (forks_.is_child()) {
        return;
    }
    if (!hint_->take()) {
        listen(); // caused by our own commit, and already consumed
        return;
    }
    const bool has_new_commit = has_changed();
    if (is_burst()) {
        use_fixed_interval();
    } else {
        pacer_->on_hint(has_new_commit, time_.steady_now());
        listen();
    }
    report(has_new_commit);
}

/// Serves the waiters before it sets the timer: that is slow in a virtual machine, and the timer
/// would expire in the middle of their claims.
void watcher::report(bool has_new_commit)
{
    if (has_new_commit) {
        on_change_();
    }
    if (seen_version_) {
        arm();
    }
}

bool watcher::has_changed()
{
    try {
        const std::int64_t version = version_.read();
        const bool has_new_commit = version != *seen_version_;
        seen_version_ = version;
        return has_new_commit;
    } catch (const std::exception&) {
        return true; // another connection is writing; keep the last version
    }
}

/// Counts a hint, and returns whether hints arrive faster than the fixed interval.
bool watcher::is_burst()
{
    const runtime::steady_time now = time_.steady_now();
    hints_in_a_row_ = now - last_hint_ < interval_ ? hints_in_a_row_ + 1 : 1;
    last_hint_ = now;
    return hints_in_a_row_ >= hints_in_a_burst;
}

void watcher::use_fixed_interval()
{
    pacer_.reset();
    quiet_polls_ = 0;
    hints_in_a_row_ = 0;
}

std::int64_t commit_source::number(sqlite::connection connection)
{
    if (!number_) {
        number_.emplace(connection);
    }
    return number_->read();
}

commit_waiter::commit_waiter(std::shared_ptr<commit_source> commits, std::int64_t seen)
    : waiter(kind::reader, {}), commits_(std::move(commits)), seen_version_(seen),
      wait_key_(key_prefix + std::to_string(seen))
{
}

poll_result commit_waiter::poll(store::file_tables& file, clock::wall_time /*now*/)
{
    result = commits_->number(file.connection());
    return {result != seen_version_ ? poll_result::kind::answer : poll_result::kind::nothing};
}

serve_result commit_waiter::serve(std::span<waiter* const> waiters, batch* /*tx*/)
{
    for (waiter* const member : waiters) {
        static_cast<commit_waiter&>(*member).result = result;
    }
    return {.served = waiters.size()};
}

} // namespace skein::sqlite::engine
