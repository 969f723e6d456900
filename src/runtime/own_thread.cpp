#include "runtime/own_thread.hpp"

#include "runtime/alert_run.hpp"
#include "runtime/home_process.hpp"

#include <skein/error.hpp>

#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <utility>

namespace skein::runtime {

namespace {

thread_local bool is_own_thread = false;

/// The threads that run on alone. The process ends after them: they use objects that its end
/// destroys.
class lone_threads {
public:
    static lone_threads& all()
    {
        static lone_threads the_threads;
        return the_threads;
    }

    void add()
    {
        const std::lock_guard lock(mutex_);
        if (home_.is_left()) { // a forked child has threads of its own
            home_ = home_process();
            count_ = 0;
        }
        ++count_;
    }

    void remove()
    {
        const std::lock_guard lock(mutex_);
        --count_;
        changed_.notify_all();
    }

private:
    // What is constructed before this object is destroyed after it, and the threads may need it.
    lone_threads() { static_cast<void>(error_category()); }

    ~lone_threads()
    {
        // A forked child does not have its parent's threads, and one that calls exit() never ends.
        if (home_.is_left() || is_own_thread) {
            return;
        }
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return count_ == 0; });
    }

    home_process home_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::size_t count_ = 0;
};

} // namespace

own_thread::own_thread(waiting how)
    : life_(std::make_shared<life>()), work_(life_->context.get_executor()),
      thread_(&run, life_, how)
{
}

own_thread::~own_thread()
{
    work_.reset();
    if (thread_.get_id() == std::this_thread::get_id()) {
        let_go(); // a callback held the last handle
    }
    if (thread_.joinable()) {
        thread_.join();
    }
}

bool own_thread::is_here() noexcept
{
    return is_own_thread;
}

void own_thread::let_go()
{
    lone_threads::all().add();
    life_->is_alone = true;
    thread_.detach();
}

void own_thread::run(std::shared_ptr<life> mine, waiting how)
{
    is_own_thread = true;
    if (how == waiting::alert) {
        run_alertly(mine->context);
    } else {
        mine->context.run();
    }
    const bool is_alone = mine->is_alone;
    mine.reset();
    if (is_alone) {
        lone_threads::all().remove();
    }
}

} // namespace skein::runtime
