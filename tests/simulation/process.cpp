#include "simulation/process.hpp"

#include "backend/driver.hpp"
#include "runtime/engine.hpp"
#include "support/random_executor.hpp"

#include <condition_variable>
#include <mutex>
#include <stdexcept>
#include <thread>
#include <utility>

namespace skein::simulation {

constexpr std::size_t max_idle_handlers = 20'000;

/// A thread that takes turns with the simulation's own.
class process::plain_thread {
public:
    explicit plain_thread(std::function<void()> function)
        : thread_([this, function = std::move(function)]() mutable {
              current = this;
              await_turn(true);
              std::exchange(function, nullptr)();
              has_ended_ = true;
              give_turn(false);
          })
    {
    }

    /// Lets the thread run until it yields or ends.
    void resume()
    {
        give_turn(true);
        await_turn(false);
    }

    void yield()
    {
        give_turn(false);
        await_turn(true);
    }

    [[nodiscard]] bool has_ended() const { return has_ended_; }

    static inline thread_local plain_thread* current = nullptr;

private:
    void give_turn(bool to_thread)
    {
        const std::lock_guard lock(mutex_);
        is_its_turn_ = to_thread;
        turn_changed_.notify_all();
    }

    void await_turn(bool of_thread)
    {
        std::unique_lock lock(mutex_);
        turn_changed_.wait(lock, [&] { return is_its_turn_ == of_thread; });
    }

    std::mutex mutex_;
    std::condition_variable turn_changed_;
    bool is_its_turn_ = false;
    bool has_ended_ = false;
    std::jthread thread_;
};

class process::thread_executor {
public:
    explicit thread_executor(process& owner) : owner_(&owner), context_(owner.context_.get()) {}

    template <class Function>
    void execute(Function function) const
    {
        asio::post(owner_->executor_,
                   [owner = owner_, kept = std::make_shared<Function>(std::move(function))] {
                       owner->threads_.emplace_back([kept] { (*kept)(); }).resume();
                   });
    }

    [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*what*/) const noexcept
    {
        return *context_;
    }

    static constexpr asio::execution::blocking_t
    query(asio::execution::blocking_t /*what*/) noexcept
    {
        return asio::execution::blocking.never;
    }

    bool operator==(const thread_executor&) const noexcept = default;

private:
    process* owner_;
    asio::io_context* context_;
};

process::process(world& surroundings, storage& data, std::string process_name,
                 const observer_factory& make_observer)
    : name(std::move(process_name)), world_(surroundings), storage_(data),
      executor_(support::random_executor(*context_, static_cast<unsigned>(world_.below(1U << 30U))))
{
    database_options options;
    options.observer = make_observer(*this);
    options.clock = world_.clock();
    database_ = storage_.open(name, executor_, std::move(options));
    engine_ = backend::driver::of(*database_).engine();
}

process::~process()
{
    condition_ = condition::killed;
    destroy();
}

void process::spawn(asio::awaitable<void> work, asio::cancellation_slot cancellation)
{
    const auto on_end = [this, began = world_.now()](const std::exception_ptr& failure) {
        --coroutines_;
        try {
            if (failure) {
                std::rethrow_exception(failure);
            }
        } catch (const error& refusal) {
            const bool lacks_room =
                refusal.code() == errc::disk_full && world_.was_disk_full_since(began);
            if (refusal.code() != errc::busy && !lacks_room && !was_impaired_since(began)) {
                world_.fail(name + " has got an error without a cause: " + refusal.what(), {});
            }
        }
    };
    ++coroutines_;
    asio::co_spawn(executor_, std::move(work), asio::bind_cancellation_slot(cancellation, on_end));
}

bool process::settle()
{
    storage_.switch_to(name);
    bool has_run = false;
    std::size_t known_events = world_.events();
    std::size_t idle_handlers = 0;
    while (condition_ != condition::frozen && condition_ != condition::killed) {
        context_->restart();
        if (context_->poll_one() == 0) {
            if (!awaits_server()) {
                break;
            }
            context_->restart();
            // The executor counts no work, so a transaction on another thread would not keep it.
            const auto work_guard = asio::make_work_guard(*context_);
            // The limit only turns a hang into a failure.
            if (context_->run_one_for(std::chrono::minutes{1}) == 0) {
                throw std::runtime_error(name + " waits for the server in vain");
            }
        }
        has_run = true;
        const bool has_progress = std::exchange(known_events, world_.events()) != world_.events();
        idle_handlers = has_progress ? 0 : idle_handlers + 1;
        if (idle_handlers == max_idle_handlers) {
            world_.fail(name + " spins without getting anything done", {});
            condition_ = condition::killed;
        }
    }
    if (condition_ == condition::killed) {
        destroy();
    }
    return has_run;
}

/// The public interface cannot tell this, so it is the only thing that is asked of the engine.
bool process::awaits_server() const
{
    const std::shared_ptr<runtime::engine> engine = engine_.lock();
    const bool has_server = condition_ == condition::healthy || condition_ == condition::closing;
    return has_server && engine && !engine->is_idle();
}

/// A context destroys its handlers without running them, so no lease is given back.
void process::destroy()
{
    sleepers_.clear();
    for (plain_thread& thread : threads_) {
        while (!thread.has_ended()) {
            thread.resume();
        }
    }
    threads_.clear();
    executor_ = nullptr;
    context_.reset();
    database_.reset();
}

void process::wake_sleepers()
{
    if (condition_ == condition::frozen || condition_ == condition::killed) {
        return;
    }
    std::list<sleeper> all = std::exchange(sleepers_, {});
    for (sleeper& next : all) {
        if (next.wakes_at <= world_.now() || next.stop.stop_requested()) {
            next.wake();
        } else {
            sleepers_.push_back(std::move(next));
        }
    }
    threads_.remove_if([](const plain_thread& thread) { return thread.has_ended(); });
    if (condition_ == condition::killed) {
        destroy();
    }
}

asio::awaitable<void> process::sleep(instant length, std::stop_token stop)
{
    if (length == instant::zero()) {
        co_return;
    }
    const asio::any_io_executor executor = co_await asio::this_coro::executor;
    asio::steady_timer timer(executor, asio::steady_timer::time_point::max());
    sleepers_.push_back({world_.now() + length, std::move(stop), [&timer] { timer.cancel(); }});
    asio_error_code woken;
    auto wait = timer.async_wait(asio::bind_cancellation_slot(
        asio::cancellation_slot(), asio::redirect_error(asio::use_awaitable, woken)));
    co_await std::move(wait);
}

asio::any_io_executor process::threads()
{
    return thread_executor(*this);
}

void process::block(instant length, std::stop_token stop)
{
    plain_thread* const thread = plain_thread::current;
    if (length != instant::zero()) {
        sleepers_.push_back(
            {world_.now() + length, std::move(stop), [thread] { thread->resume(); }});
        thread->yield();
    }
}

void process::set_condition(condition next)
{
    if (condition_ != condition::killed) {
        condition_ = next;
        recovered_at_ = world_.now();
        if (next == condition::killed) {
            killed_at_ = world_.now();
        }
    }
}

bool process::was_impaired_since(instant time) const
{
    return condition_ != condition::healthy || recovered_at_ >= time;
}

} // namespace skein::simulation
