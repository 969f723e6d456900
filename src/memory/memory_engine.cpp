#include <skein/testing/memory_engine.hpp>

#include "arguments/jobs.hpp"
#include "arguments/messages.hpp"
#include "arguments/misuse.hpp"
#include "arguments/texts.hpp"
#include "memory/plain_queue.hpp"
#include "memory/plain_results.hpp"
#include "memory/plain_transport.hpp"
#include "rules/messages.hpp"
#include "runtime/awaiting.hpp"
#include "runtime/strand.hpp"

#include <skein/error.hpp>

#include <string>

namespace skein::testing {

memory_engine::memory_engine(const asio::any_io_executor& executor, const database_options& options)
{
    if (options.observer) {
        throw error(errc::invalid_argument, "observer: a memory_engine calls none; log and clock "
                                            "are accepted. To observe, use a memory_database");
    }
    engine_ = memory::plain_engine::make(runtime::strand(executor), options.clock, options.log);
    engine_->remember_users_executor(executor);
}

memory_engine::~memory_engine()
{
    engine_->close(std::make_shared<runtime::operation>());
}

skein::transport memory_engine::transport(const transport_options& options) const
{
    const std::string name =
        arguments::checked([&] { return rules::checked_prefix(options.prefix); });
    return skein::transport(std::make_shared<memory::plain_transport>(
        engine_, engine_->messages(name), arguments::checked_lease(options.visibility),
        options.fair_turns));
}

skein::queue memory_engine::queue(std::string_view name, const queue_options& options) const
{
    return skein::queue(std::make_shared<memory::plain_queue>(
        engine_, arguments::owned_text(*engine_, "name", name),
        arguments::checked_settings(options)));
}

skein::results memory_engine::results() const
{
    return skein::results(std::make_shared<memory::plain_results>(engine_));
}

asio::awaitable<void> memory_engine::close() const
{
    return runtime::await_closing(engine_);
}

} // namespace skein::testing
