// The public `transfer`: it opens both endpoints on a thread of its own, and runs `move_all` there.

#include <skein/detail/defer_errors.hpp>
#include <skein/postgres/transfer.hpp>

#include "platform/files.hpp"
#include "platform/paths.hpp"
#include "postgres/wire/connection_string.hpp"
#include "postgres/wire/connector.hpp"
#include "postgres/wire/errors.hpp"
#include "runtime/asio.hpp"
#include "runtime/await.hpp"
#include "runtime/errors.hpp"
#include "runtime/io_thread.hpp"
#include "sqlite/engine/errors.hpp"
#include "sqlite/engine/open.hpp"
#include "transfer/mover.hpp"
#include "transfer/postgres_endpoint.hpp"
#include "transfer/sqlite_endpoint.hpp"

#include <skein/error.hpp>

#include <atomic>
#include <exception>
#include <memory>
#include <system_error>
#include <utility>

namespace skein::transfer {

namespace {

using postgres::transfer_counts;
using postgres::transfer_options;

/// Runs blocking work on a thread of its own, while a coroutine awaits it.
class transfer_run : public std::enable_shared_from_this<transfer_run> {
public:
    using work_function = std::function<transfer_counts(transfer_run&)>;

    transfer_run(const std::filesystem::path& file, work_function work)
        : file_(platform::to_utf8(file)), work_(std::move(work))
    {
    }

    void start(std::unique_ptr<runtime::caller> caller)
    {
        caller_ = std::move(caller);
        asio::post(thread_.executor(), [self = shared_from_this()] { self->run(); });
    }

    void cancel() noexcept { is_cancelled_ = true; }

    /// Calls `move_all`, which ends early if the caller cancels or is destroyed.
    transfer_counts move(endpoint& source, endpoint& target, make_plan_function make_plan,
                         transfer_options options) const
    {
        if (options.on_progress) {
            options.on_progress = [this, report = options.on_progress](std::size_t moved,
                                                                       std::size_t total) {
                // The user's function may refer to the frame of the waiting coroutine.
                if (caller_->pin()) {
                    const std::unique_ptr<runtime::caller, unpinner> pinned(caller_.get());
                    report(moved, total);
                }
            };
        }
        return move_all(source, target, make_plan, options, [this] {
            if (is_cancelled_ || caller_->is_gone()) {
                std::rethrow_exception(runtime::cancelled_failure());
            }
        });
    }

    transfer_counts result;

private:
    struct unpinner {
        void operator()(runtime::caller* pinned) const noexcept { pinned->unpin(); }
    };

    void run()
    {
        std::exception_ptr failure;
        try {
            result = work_(*this);
        } catch (const sqlite::api_error& cause) {
            failure =
                std::make_exception_ptr(cause.is_busy() ? sqlite::engine::busy_error(file_)
                                                        : sqlite::engine::to_error(cause, file_));
        } catch (...) {
            failure = sqlite::engine::translate(
                postgres::to_public_error(std::current_exception(), "postgresql", false), file_);
        }
        caller_->resume(std::move(failure)); // moved, so that only the caller's thread holds it
    }

    const std::string file_;
    const work_function work_;
    std::unique_ptr<runtime::caller> caller_;
    std::atomic<bool> is_cancelled_ = false;
    runtime::io_thread thread_; // last, because it uses the other members
};

asio::awaitable<transfer_counts> await_counts(std::shared_ptr<transfer_run> run)
{
    co_await runtime::await_run(run);
    co_return std::move(run->result);
}

asio::awaitable<void> await_end(std::shared_ptr<transfer_run> run)
{
    co_await runtime::await_run(std::move(run));
}

/// `open`: called on the thread of the run.
asio::awaitable<std::vector<std::string>>
find_other_tables(std::filesystem::path file, std::function<std::unique_ptr<endpoint>()> open)
{
    const auto names = std::make_shared<std::vector<std::string>>();
    const auto work = [names, open](const transfer_run& /*run*/) {
        *names = open()->other_tables();
        return transfer_counts();
    };
    const auto run = std::make_shared<transfer_run>(file, work);
    co_await runtime::await_run(run);
    co_return std::move(*names);
}

/// Fills `<file>.part`, and renames it once everything is in it.
transfer_counts fill_file(const transfer_run& run, const std::filesystem::path& file,
                          endpoint& server, const transfer_options& options)
{
    const auto refuse_name = [&] {
        throw error(errc::invalid_argument,
                    platform::to_utf8(file) + ": the file already exists; choose another name");
    };
    if (std::filesystem::exists(file)) {
        const std::unique_ptr<endpoint> existing = open_sqlite(file, options);
        if (!is_target_of(server, *existing)) {
            refuse_name();
        }
        return run.move(server, *existing, &plan_to_sqlite, options);
    }
    sqlite::engine::require_free_target("file", file);
    std::filesystem::path partial = file;
    partial += ".part";
    transfer_counts counts =
        run.move(server, *create_sqlite(partial, options), &plan_to_sqlite, options);
    if (!options.dry_run) {
        if (std::filesystem::exists(file)) {
            refuse_name(); // another program has created it meanwhile
        }
        sqlite::engine::require_free_target("file", file);
        std::filesystem::rename(partial, file);
        platform::sync_folder_of(file);
    }
    return counts;
}

} // namespace

} // namespace skein::transfer

namespace skein::postgres {

namespace moving = skein::transfer; // the class hides this name

transfer::transfer(std::filesystem::path file, std::string server, transfer_options options)
    : file_(std::move(file)), server_(checked_connection(std::move(server))),
      options_(std::move(options))
{
    if (!file_.empty()) {
        sqlite::engine::require_path("file", file_);
    }
}

asio::awaitable<transfer_counts> transfer::to_server() const
{
    return detail::defer_errors([&] {
        const auto work = [*this](const moving::transfer_run& run) {
            const auto file = moving::open_sqlite(file_, options_);
            const auto server = moving::open_postgres(server_, options_.schema);
            return run.move(*file, *server, &moving::plan_to_postgres, options_);
        };
        return moving::await_counts(std::make_shared<moving::transfer_run>(file_, work));
    });
}

asio::awaitable<transfer_counts> transfer::to_file() const
{
    return detail::defer_errors([&] {
        const auto work = [*this](const moving::transfer_run& run) {
            const auto server = moving::open_postgres(server_, options_.schema);
            return moving::fill_file(run, file_, *server, options_);
        };
        return moving::await_counts(std::make_shared<moving::transfer_run>(file_, work));
    });
}

asio::awaitable<std::vector<std::string>> transfer::other_tables_in_file() const
{
    return moving::find_other_tables(file_,
                                     [*this] { return moving::open_sqlite(file_, options_); });
}

asio::awaitable<std::vector<std::string>> transfer::other_tables_on_server() const
{
    return moving::find_other_tables(
        file_, [*this] { return moving::open_postgres(server_, options_.schema); });
}

asio::awaitable<void> transfer::reopen_file() const
{
    return detail::defer_errors([&] {
        const auto work = [*this](const moving::transfer_run& /*run*/) {
            moving::undo_transfer(*moving::open_sqlite(file_, options_));
            return transfer_counts();
        };
        return moving::await_end(std::make_shared<moving::transfer_run>(file_, work));
    });
}

asio::awaitable<void> transfer::reopen_server() const
{
    return detail::defer_errors([&] {
        const auto work = [*this](const moving::transfer_run& /*run*/) {
            moving::undo_transfer(*moving::open_postgres(server_, options_.schema));
            return transfer_counts();
        };
        return moving::await_end(std::make_shared<moving::transfer_run>(file_, work));
    });
}

} // namespace skein::postgres
