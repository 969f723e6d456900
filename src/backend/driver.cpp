#include "backend/driver.hpp"

#include "backend/local_state.hpp"
#include "runtime/engine.hpp"

namespace skein::backend {

namespace {

struct close_listener final : runtime::completion_listener {
    void on_complete(std::exception_ptr /*failure*/,
                     runtime::caller_group& /*callers*/) noexcept override
    {
        closed.set_value();
    }

    std::promise<void> closed;
};

std::future<void> completion_of(runtime::operation& closing)
{
    const auto listener = std::make_shared<close_listener>();
    closing.set_listener(listener);
    return listener->closed.get_future();
}

std::shared_ptr<runtime::io_thread> start_thread(runtime::io_thread::idle_mode idling)
{
    const auto join = [forks = runtime::fork_detector()](const runtime::io_thread* thread) {
        if (!forks.is_child()) { // a forked child does not have the thread, and would wait forever
            delete thread;
        }
    };
    return {new runtime::io_thread(idling), join};
}

} // namespace

driver::driver(std::shared_ptr<runtime::engine> engine) : engine_(std::move(engine))
{
    engine_->attach(std::make_unique<local_state>());
}

database driver::make_database(const asio::any_io_executor& executor, const factory& open)
{
    auto owner = std::make_shared<database_owner>(nullptr, runtime::strand(executor), open);
    owner->driver()->engine()->set_user_executor(executor);
    return database(std::move(owner));
}

database driver::make_database(runtime::io_thread::idle_mode idling, const factory& open)
{
    std::shared_ptr<runtime::io_thread> thread = start_thread(idling);
    const asio::any_io_executor strand = thread->executor(); // one thread is an implicit strand
    return database(std::make_shared<database_owner>(std::move(thread), strand, open));
}

const driver& driver::of(const database& handle) noexcept
{
    return *handle.owner_->driver();
}

database_owner::database_owner(std::shared_ptr<runtime::io_thread> thread,
                               const asio::any_io_executor& strand,
                               const backend::driver::factory& open)
    : thread_(std::move(thread)), closed_(completion_of(*closing_)), driver_(open(strand))
{
    driver_->engine()->set_thread(thread_);
}

database_owner::~database_owner()
{
    runtime::engine& engine = *driver_->engine();
    if (engine.is_forked_child()) {
        return;
    }
    const bool is_in_callback = engine.running_callback() != runtime::callback_mode::off;
    if (thread_ && is_in_callback) {
        thread_->detach(); // a join would deadlock: closing waits for the callback we are in
    }
    engine.disown();
    engine.close(std::move(closing_));
    if (thread_ && !is_in_callback && !thread_->runs_here()) {
        closed_.wait();
    }
}

} // namespace skein::backend
