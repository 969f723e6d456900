#pragma once

#include "postgres/server_engine.hpp"
#include "runtime/own_thread.hpp"
#include "runtime/strand.hpp"

#include <memory>
#include <string>
#include <utility>

namespace skein::postgres {

/// Shared by all copies of one `database`. Its destructor closes the database.
class database_owner {
public:
    database_owner(std::string connection, database_options options)
        : thread_(std::make_unique<runtime::own_thread>()),
          engine_(std::make_unique<std::shared_ptr<server_engine>>(
              server_engine::open(runtime::strand(asio::any_io_executor(thread_->executor())),
                                  std::move(connection), std::move(options))))
    {
    }

    database_owner(const asio::any_io_executor& executor, std::string connection,
                   database_options options)
        : engine_(std::make_unique<std::shared_ptr<server_engine>>(server_engine::open(
              runtime::strand(executor), std::move(connection), std::move(options))))
    {
    }

    database_owner(const database_owner&) = delete;
    database_owner& operator=(const database_owner&) = delete;

    ~database_owner()
    {
        if (engine()->is_left_behind()) {
            // A forked child does not have the threads: a join would never return. The sessions are
            // the parent's, and must not be closed here.
            static_cast<void>(thread_.release());
            static_cast<void>(engine_.release());
            return;
        }
        if (thread_ && engine()->running_callback() != runtime::callback_mode::off) {
            thread_->let_go(); // we are inside the callback that the closing waits for
        }
        engine()->close(std::move(closing_));
    }

    [[nodiscard]] const std::shared_ptr<server_engine>& engine() const noexcept { return *engine_; }

private:
    // Allocated here, since a destructor could not report a lack of memory.
    std::shared_ptr<runtime::operation> closing_ = std::make_shared<runtime::operation>();
    // Destroyed last: the thread runs the closing.
    std::unique_ptr<runtime::own_thread> thread_;
    std::unique_ptr<std::shared_ptr<server_engine>> engine_;
};

} // namespace skein::postgres
