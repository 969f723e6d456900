#include "runtime/caller.hpp"

#include "runtime/asio.hpp"

#include <skein/error.hpp>

#if SKEIN_DETAIL_ASIO_VERSION >= 103300
#include SKEIN_ASIO_HEADER(config.hpp)
#endif

#include <algorithm>

namespace skein::runtime {

namespace {

thread_local int ending_contexts = 0;

using continuation_list = std::vector<std::unique_ptr<continuation>>;

/// Posts continuations that share an executor, each as a handler of its own. On a thread pool, none
/// then waits for a slow one, and Asio does not merge their exceptions into `multiple_exceptions`.
void post_each(continuation_list& continuations) noexcept
{
    const asio::any_io_executor posting =
        asio::require(continuations.front()->executor(), asio::execution::blocking.never);
    for (std::unique_ptr<continuation>& entry : continuations) {
        continuation& next = *entry;
        posting.execute(
            [&next, owner = std::move(entry)]() mutable { next.run(std::move(owner)); });
    }
}

/// Whether a context was made without `ASIO_CONCURRENCY_HINT_UNSAFE`.
bool has_locking(asio::execution_context& context)
{
#if SKEIN_DETAIL_ASIO_VERSION >= 103300
    return asio::config(context).get("scheduler", "locking", true);
#else
    using scheduler = asio::detail::io_context_impl;
    return !asio::has_service<scheduler>(context) ||
           SKEIN_DETAIL_ASIO_MACRO(CONCURRENCY_HINT_IS_LOCKING)(
               SCHEDULER, asio::use_service<scheduler>(context).concurrency_hint());
#endif
}

/// Detects the end of a context: Asio shuts its services down before it frees anything.
class lifetime_service final : public asio::execution_context::service {
public:
    using key_type = lifetime_service;
    static asio::execution_context::id id;

    explicit lifetime_service(asio::execution_context& owner) : service(owner)
    {
        if (!has_locking(owner)) {
            throw error(errc::invalid_argument,
                        "executor: its io_context was made with ASIO_CONCURRENCY_HINT_UNSAFE, but "
                        "skein's threads must post to it; use the hint 1 instead");
        }
        // Asio shuts down the newest service first. This one must shut down before the service of
        // the strands, because other threads post to strands until it has.
        asio::use_service<asio::detail::strand_executor_service>(owner);
    }

    lifetime_service(const lifetime_service&) = delete;
    lifetime_service& operator=(const lifetime_service&) = delete;

    // Asio destroys the waiting coroutines between `shutdown` and the destructor.
    ~lifetime_service() override { ending_contexts -= lifetime->has_ended() ? 1 : 0; }
    void shutdown() override
    {
        ending_contexts += lifetime->has_ended() ? 0 : 1; // Asio may call it twice
        lifetime->end();
    }

    const std::shared_ptr<context_lifetime> lifetime = std::make_shared<context_lifetime>();
};

asio::execution_context::id lifetime_service::id;

} // namespace

std::shared_ptr<context_lifetime> context_lifetime::of(asio::execution_context& context)
{
    return asio::use_service<lifetime_service>(context).lifetime;
}

bool context_lifetime::is_any_ending_here() noexcept
{
    return ending_contexts > 0;
}

void context_lifetime::watch(std::weak_ptr<context_listener> listener)
{
    const std::lock_guard lock(mutex_);
    std::erase_if(listeners_, [](const auto& known) { return known.expired(); });
    listeners_.push_back(std::move(listener));
}

std::shared_ptr<const asio::any_io_executor>
context_lifetime::retain(asio::any_io_executor executor)
{
    const std::lock_guard lock(mutex_);
    std::erase_if(executors_, [](const auto& retained) { return retained.use_count() == 1; });
    return executors_.emplace_back(std::make_shared<asio::any_io_executor>(std::move(executor)));
}

asio::any_io_executor context_lifetime::copy_retained(const asio::any_io_executor& retained)
{
    const std::lock_guard lock(mutex_);
    return retained;
}

void context_lifetime::add(caller& entry) noexcept
{
    const std::lock_guard lock(mutex_);
    if (ended_) {
        return;
    }
    entry.next_ = first_;
    if (first_ != nullptr) {
        first_->previous_ = &entry;
    }
    first_ = &entry;
    entry.is_listed_ = true;
}

void context_lifetime::resume_next(caller_group& group) noexcept
{
    std::unique_ptr<continuation> unused; // destroyed outside the lock
    const std::lock_guard lock(mutex_);
    if (ended_) {
        caller& orphan = group.pop();
        remove(orphan);
        unused = std::move(orphan.continuation_); // null if it was added before the end
        orphan.lifetime_.reset();
        return;
    }
    continuation_list continuations;
    continuations.reserve(group.size_);
    const asio::any_io_executor executor = group.first_->continuation_->executor();
    while (group.first_ != nullptr && group.first_->lifetime_.get() == this &&
           group.first_->continuation_->executor() == executor) {
        caller& next = group.pop();
        unlink(next);
        next.continuation_->failure = std::move(next.failure_);
        continuations.push_back(std::move(next.continuation_));
        next.lifetime_.reset();
    }
    asio::post(executor,
               [continuations = std::move(continuations)]() mutable { post_each(continuations); });
}

void context_lifetime::remove(caller& entry) noexcept
{
    const std::lock_guard lock(mutex_);
    if (unlink(entry) && ended_) {
        entry.continuation_->next_ = std::move(orphans_);
        orphans_ = std::move(entry.continuation_);
    }
}

bool context_lifetime::pin()
{
    const std::lock_guard lock(mutex_);
    pinned_ += ended_ ? 0U : 1U;
    return !ended_;
}

void context_lifetime::unpin() noexcept
{
    const std::lock_guard lock(mutex_);
    --pinned_;
    unpinned_.notify_all();
}

void context_lifetime::wait_for_pinned() noexcept
{
    std::unique_lock lock(mutex_);
    unpinned_.wait(lock, [this] { return pinned_ == 0 || fork_detector_.is_child(); });
}

void context_lifetime::end() noexcept
{
    // Listeners are notified outside the lock, because they may call back into this object.
    std::vector<std::weak_ptr<context_listener>> listeners;
    {
        const std::lock_guard lock(mutex_);
        ended_ = true;
        listeners.swap(listeners_);
        for (const auto& executor : executors_) {
            *executor = nullptr;
        }
    }
    for (const auto& weak_listener : listeners) {
        if (const std::shared_ptr<context_listener> listener = weak_listener.lock()) {
            listener->context_ended();
        }
    }
    wait_for_pinned();
    std::unique_ptr<continuation> orphan;
    do {
        if (orphan) {
            orphan->discard();
            orphan.reset();
        }
        const std::lock_guard lock(mutex_);
        if (first_ != nullptr) {
            orphan = std::move(first_->continuation_);
            unlink(*first_);
        } else if (orphans_ != nullptr) {
            orphan = std::move(orphans_);
            orphans_ = std::move(orphan->next_);
        }
    } while (orphan);
}

bool context_lifetime::unlink(caller& entry) noexcept
{
    if (!entry.is_listed_) {
        return false;
    }
    entry.is_listed_ = false;
    if (entry.previous_ != nullptr) {
        entry.previous_->next_ = entry.next_;
    } else {
        first_ = entry.next_;
    }
    if (entry.next_ != nullptr) {
        entry.next_->previous_ = entry.previous_;
    }
    entry.previous_ = nullptr;
    entry.next_ = nullptr;
    return true;
}

} // namespace skein::runtime
