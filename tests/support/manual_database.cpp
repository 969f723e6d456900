#include "support/manual_database.hpp"

#include "backend/driver.hpp"
#include "runtime/engine.hpp"
#include "support/asio.hpp"
#include "support/run_coroutine.hpp"

#include <SQLiteCpp/Database.h>

#include <stdexcept>

namespace skein::support {

manual_database::manual_database(database_options options)
    : manual_database(test_storage(), std::move(options))
{
}

manual_database::manual_database(const std::filesystem::path& path, database_options options,
                                 shared_clock clock)
    : manual_database(test_storage(path), std::move(options), std::move(clock))
{
}

manual_database::manual_database(test_storage storage, database_options options, shared_clock clock)
    : storage_(std::move(storage)), options_(std::move(options)),
      clock_(clock ? std::move(clock) : std::make_shared<testing::manual_clock>()),
      context_(std::make_unique<asio::io_context>())
{
    keep_warnings();
    open();
}

manual_database::~manual_database()
{
    drop_database();
}

void manual_database::settle()
{
    support::settle(*context_);
    while (awaits_server()) {
        await_server();
        support::settle(*context_);
    }
}

bool manual_database::awaits_server() const
{
    const std::shared_ptr<runtime::engine> engine = engine_.lock();
    return engine && !engine->is_idle();
}

/// Blocks until a handler has run. The limit only turns a hang into a failure.
void manual_database::await_server()
{
    context_->restart();
    if (context_->run_one_for(std::chrono::minutes{1}) == 0) {
        throw std::runtime_error("nothing has come that the database could go on with");
    }
}

void manual_database::poll(int steps)
{
    for (int step = 0; step < steps; ++step) {
        context_->restart();
        if (context_->poll_one() == 0 && awaits_server()) {
            await_server();
        }
    }
}

void manual_database::advance(duration step)
{
    if (awaits_server()) {
        settle(); // a slow answer that spans the step would count as an outage, and renew leases
    }
    // A double may be slightly less than the time that it was made from.
    clock_->advance(std::chrono::round<std::chrono::nanoseconds>(step));
    settle();
}

sqlite3* manual_database::handle()
{
    const auto look = [](const SQLite::Database& file) { return file.getHandle(); };
    return run(database_->read(look));
}

void manual_database::reopen()
{
    if (database_) {
        run(database_->close());
        drop_database();
    }
    open();
}

void manual_database::drop_database()
{
    database_.reset();
    settle();
}

void manual_database::pass(duration length, duration step)
{
    const auto whole = std::chrono::round<std::chrono::microseconds>(length);
    const auto part = std::chrono::round<std::chrono::microseconds>(step);
    for (auto passed = part * 0; passed < whole; passed += part) {
        advance(part);
    }
}

void manual_database::keep_warnings()
{
    options_.clock = clock_;
    const auto* const function = options_.log.target<decltype(&log_to_stderr)>();
    if (function != nullptr && *function == &log_to_stderr) {
        options_.log = [warnings = warnings_](log_level level, std::string_view text) {
            if (level == log_level::warning) {
                warnings->emplace_back(text);
            }
        };
    }
}

void manual_database::open()
{
    database_.emplace(storage_.open(context_->get_executor(), options_));
    engine_ = backend::driver::of(*database_).engine();
}

} // namespace skein::support
