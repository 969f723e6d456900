#pragma once

#include "runtime/asio.hpp"
#include "runtime/fork_detector.hpp"

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <exception>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace skein::runtime {

class caller;
class caller_group;

/// The rest of a coroutine, or a function, bound to the executor on which it must run.
class continuation {
public:
    explicit continuation(asio::any_io_executor executor) noexcept : executor_(std::move(executor))
    {
    }
    continuation(const continuation&) = delete;
    continuation& operator=(const continuation&) = delete;
    virtual ~continuation() = default;

    [[nodiscard]] const asio::any_io_executor& executor() const noexcept { return executor_; }

    /// Called on the executor. `self` owns this object.
    virtual void run(std::unique_ptr<continuation> self) = 0;

    /// Called instead of `run` if the context ends first, just before this object is destroyed.
    virtual void discard() = 0;

    /// The exception that the coroutine receives; null on success.
    std::exception_ptr failure;

private:
    friend class context_lifetime;

    const asio::any_io_executor executor_;
    std::unique_ptr<continuation> next_; ///< in `context_lifetime::orphans_`
};

/// An object that must stop using an execution context before the context is destroyed.
class context_listener {
public:
    virtual ~context_listener() = default;
    virtual void context_ended() noexcept = 0;
};

/// Tracks one execution context (an `io_context`, a thread pool): whether it still accepts posts,
/// and whom to notify when it ends.
///
/// A database serves coroutines of many contexts and may run on yet another; any of them can be
/// destroyed first. Posting to a destroyed context is a use after free, so every post happens under
/// this object's lock, while the context is known to be alive.
class context_lifetime {
public:
    /// Throws `errc::invalid_argument` for a context to which other threads must not post.
    [[nodiscard]] static std::shared_ptr<context_lifetime> of(asio::execution_context& context);

    /// Whether the context is ending or has ended. Safe from any thread.
    [[nodiscard]] bool has_ended() const noexcept { return ended_.load(std::memory_order_relaxed); }

    /// Whether the calling thread is destroying a context, and with it the coroutines that wait
    /// there.
    [[nodiscard]] static bool is_any_ending_here() noexcept;

    /// Notifies `listener` when the context ends.
    void watch(std::weak_ptr<context_listener> listener);

    /// Stores an executor of this context for an owner that may outlive it, because a strand must
    /// not be destroyed after its context. Access the result only through `copy_retained`.
    [[nodiscard]] std::shared_ptr<const asio::any_io_executor>
    retain(asio::any_io_executor executor);

    /// Copies an executor that `retain` has returned. The copy is empty once the context has ended.
    [[nodiscard]] asio::any_io_executor copy_retained(const asio::any_io_executor& retained);

    /// Tracks the caller until it is resumed or the context ends.
    void add(caller& entry) noexcept;

    /// Resumes the first caller of the group, and the following ones with the same executor, and
    /// removes them from the group. If the context has ended, only removes the first caller, whose
    /// coroutine will be destroyed.
    void resume_next(caller_group& group) noexcept;

    /// Stops tracking the caller. If the context is ending, `end` destroys the continuation: its
    /// destructor posts to the context, which must not be shutting down its strands at that time.
    void remove(caller& entry) noexcept;

    /// Keeps the context from destroying waiting coroutines until `unpin`, so that user code may
    /// refer to their frames. Returns false if the context has ended. Call both on the same thread.
    [[nodiscard]] bool pin();
    void unpin() noexcept;

    /// Called when the context is being destroyed. Notifies the listeners, waits until nothing is
    /// pinned, then destroys the continuations.
    void end() noexcept;

private:
    bool unlink(caller& entry) noexcept;
    void wait_for_pinned() noexcept;

    // The mutex is recursive because posting to a strand that is shutting down destroys the
    // continuation at once, and the destructors of what it owns may call back into this object.
    std::recursive_mutex mutex_;
    std::condition_variable_any unpinned_;
    std::size_t pinned_ = 0;
    const fork_detector fork_detector_; ///< no thread of a forked child will unpin
    std::atomic<bool> ended_ = false;   ///< written under the lock
    caller* first_ = nullptr;
    std::unique_ptr<continuation> orphans_; ///< the list of continuations that `end` destroys
    std::vector<std::weak_ptr<context_listener>> listeners_;
    std::vector<std::shared_ptr<asio::any_io_executor>> executors_;
};

/// The coroutine or function, if any, that waits for an operation.
///
/// It is resumed once, on its own executor, never inline. If its context ends first, it is
/// destroyed instead.
class caller {
public:
    caller() = default;
    caller(const caller&) = delete;
    caller& operator=(const caller&) = delete;
    ~caller()
    {
        if (is_waiting()) {
            lifetime_->remove(*this);
        }
    }

    /// Sets the completion handler, which takes a `std::exception_ptr`. Call it once, before any
    /// other function. `on_context_end` is called if the handler's context ends first.
    ///
    /// If it throws, it has not moved from its arguments.
    template <class Handler, class OnContextEnd>
    void set(Handler&& handler, OnContextEnd&& on_context_end);

    [[nodiscard]] bool is_waiting() const noexcept { return lifetime_ != nullptr; }

    /// Whether the context has ended, so that the result has no receiver. Safe from any thread.
    [[nodiscard]] bool is_gone() const noexcept { return is_waiting() && lifetime_->has_ended(); }

    /// See `context_lifetime::pin`.
    [[nodiscard]] bool pin() { return !is_waiting() || lifetime_->pin(); }
    void unpin() noexcept
    {
        if (is_waiting()) {
            lifetime_->unpin();
        }
    }

    /// Safe from any thread.
    void resume(std::exception_ptr failure) noexcept;

private:
    friend class context_lifetime;
    friend class caller_group;

    std::shared_ptr<context_lifetime> lifetime_; ///< null without a waiting handler
    std::unique_ptr<continuation> continuation_;
    std::exception_ptr failure_; ///< for the continuation, while in a group
    bool is_listed_ = false;
    caller* previous_ = nullptr;
    caller* next_ = nullptr;
    caller* next_in_group_ = nullptr;
};

/// Collects callers and resumes them in its destructor. Consecutive callers with the same executor
/// share one post from this thread, so that they wake their own thread only once.
class caller_group {
public:
    caller_group() = default;
    caller_group(const caller_group&) = delete;
    caller_group& operator=(const caller_group&) = delete;
    ~caller_group()
    {
        while (first_ != nullptr) {
            const std::shared_ptr<context_lifetime> lifetime = first_->lifetime_;
            lifetime->resume_next(*this);
        }
    }

    /// `member` must live until the group is destroyed.
    void add(caller& member, std::exception_ptr failure) noexcept
    {
        if (member.is_waiting()) {
            member.failure_ = std::move(failure);
            (first_ == nullptr ? first_ : last_->next_in_group_) = &member;
            last_ = &member;
            ++size_;
        }
    }

private:
    friend class context_lifetime;

    caller& pop() noexcept
    {
        --size_;
        return *std::exchange(first_, first_->next_in_group_);
    }

    caller* first_ = nullptr;
    caller* last_ = nullptr;
    std::size_t size_ = 0;
};

inline void caller::resume(std::exception_ptr failure) noexcept
{
    caller_group group;
    group.add(*this, std::move(failure));
}

/// An Asio completion handler as a continuation.
///
/// It does not count as outstanding work of its executor: `co_spawn` does that while a coroutine
/// lives.
template <class Handler, class OnContextEnd>
class handler_continuation final : public continuation {
public:
    handler_continuation(Handler&& handler, OnContextEnd&& on_context_end)
        : continuation(asio::any_io_executor(asio::get_associated_executor(handler))),
          handler_(std::move(handler)), on_context_end_(std::move(on_context_end))
    {
    }

    void run(std::unique_ptr<continuation> self) override
    {
        Handler handler = std::move(handler_);
        std::exception_ptr result = std::move(failure);
        self.reset();
        handler(std::move(result));
    }

    void discard() override { on_context_end_(); }

private:
    Handler handler_;
    OnContextEnd on_context_end_;
};

template <class Handler, class OnContextEnd>
void caller::set(Handler&& handler, OnContextEnd&& on_context_end)
{
    std::shared_ptr<context_lifetime> lifetime =
        context_lifetime::of(asio::get_associated_executor(handler).context());
    continuation_ = std::make_unique<handler_continuation<Handler, OnContextEnd>>(
        std::forward<Handler>(handler), std::forward<OnContextEnd>(on_context_end));
    lifetime_ = std::move(lifetime);
    lifetime_->add(*this);
}

/// Creates a caller that does not belong to an operation.
template <class Handler>
std::unique_ptr<caller> make_caller(Handler handler)
{
    std::unique_ptr<caller> result = std::make_unique<caller>();
    result->set(std::move(handler), [] {});
    return result;
}

} // namespace skein::runtime
