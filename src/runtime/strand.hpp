#pragma once

#include "runtime/memory.hpp"

#include <asio/any_io_executor.hpp>
#include <asio/execution/blocking.hpp>
#include <asio/execution/context.hpp>
#include <asio/post.hpp>

#include <concepts>
#include <list>
#include <memory>
#include <mutex>
#include <typeinfo>
#include <utility>

namespace skein::runtime {

/// An executor that runs functions one at a time, in order, on another that may have many threads.
///
/// Asio's own strand allocates between taking a function and running it. Without memory at that
/// moment, it stops for good or ends the program. This one waits for memory instead: what it has
/// taken always runs. As an `any_io_executor` it may still refuse a function with `std::bad_alloc`,
/// because that allocates first.
///
/// It does not keep its context busy; those who wait for it do.
class strand {
public:
    // A template, so that no conversion to `any_io_executor` is tried: a strand has one, too.
    template <std::same_as<asio::any_io_executor> Executor>
    explicit strand(Executor inner) : state_(std::make_shared<state>(std::move(inner)))
    {
    }

    [[nodiscard]] const asio::any_io_executor& inner() const noexcept { return state_->inner; }

    // What Asio requires of an executor.

    [[nodiscard]] asio::execution_context& query(asio::execution::context_t /*what*/) const noexcept
    {
        return state_->inner.context();
    }
    [[nodiscard]] asio::execution::blocking_t
    query(asio::execution::blocking_t /*what*/) const noexcept
    {
        return blocking_;
    }
    [[nodiscard]] strand require(asio::execution::blocking_t::never_t /*how*/) const noexcept
    {
        return {state_, asio::execution::blocking.never};
    }
    /// `asio::dispatch` asks for this just before it executes, which on the strand is then a plain
    /// call. `co_spawn` begins with a dispatch, and a failure there would end the program.
    [[nodiscard]] strand prefer(asio::execution::blocking_t::possibly_t /*how*/) const noexcept
    {
        return is_running_here() ? strand(state_, asio::execution::blocking.always)
                                 : strand(state_, asio::execution::blocking.never);
    }
    template <class Function>
    void execute(Function work) const
    {
        // Newer versions of Asio dispatch without asking.
        if (blocking_ != asio::execution::blocking.never && is_running_here()) {
            work();
            return;
        }
        std::list<std::unique_ptr<task>> arrived;
        once_there_is_memory([&] { arrived.resize(1); });
        once_there_is_memory(
            [&] { arrived.front() = std::make_unique<task_of<Function>>(std::move(work)); });
        add(std::move(arrived));
    }
    [[nodiscard]] friend bool operator==(const strand& one, const strand& other) noexcept
    {
        return one.state_ == other.state_;
    }
    [[nodiscard]] friend bool operator!=(const strand& one, const strand& other) noexcept
    {
        return one.state_ != other.state_;
    }

private:
    struct task {
        task() = default;
        task(const task&) = delete;
        task& operator=(const task&) = delete;
        virtual ~task() = default;
        virtual void run() = 0;
    };

    template <class Function>
    struct task_of final : task {
        explicit task_of(Function wanted) : work(std::move(wanted)) {}
        void run() override { work(); }

        Function work;
    };

    struct state {
        explicit state(asio::any_io_executor executor) : inner(std::move(executor)) {}

        const asio::any_io_executor inner;
        std::mutex mutex;
        std::list<std::unique_ptr<task>> waiting;
        bool is_scheduled = false; ///< a turn is posted or running
        bool has_ended = false;    ///< the context has been destroyed
    };

    /// Posted to the inner executor to run what waits. If it is destroyed instead, the strand ends.
    class turn {
    public:
        explicit turn(std::shared_ptr<state> whose) noexcept : state_(std::move(whose)) {}
        turn(const turn&) = delete;
        turn& operator=(const turn&) = delete;
        ~turn();

        void run();

    private:
        std::shared_ptr<state> state_; ///< null once it has run
    };

    strand(std::shared_ptr<state> shared, asio::execution::blocking_t blocking) noexcept
        : state_(std::move(shared)), blocking_(blocking)
    {
    }

    [[nodiscard]] bool is_running_here() const noexcept;
    void add(std::list<std::unique_ptr<task>> arrived) const;
    static void schedule(const std::shared_ptr<state>& whose) noexcept;

    std::shared_ptr<state> state_;
    asio::execution::blocking_t blocking_ = asio::execution::blocking.possibly;
};

[[nodiscard]] inline bool is_strand(const asio::any_io_executor& executor) noexcept
{
    return executor.target_type() == typeid(strand);
}

/// Where to wait for an event that is meant for `executor`: not on a strand, because posting to one
/// takes memory. Strands may be nested.
[[nodiscard]] inline asio::any_io_executor waiting_place(asio::any_io_executor executor)
{
    while (is_strand(executor)) {
        executor = asio::any_io_executor(executor.target<strand>()->inner());
    }
    return executor;
}

/// Continues with `work` on `executor`, from its `waiting_place`.
template <class Work>
void go_on_at(const asio::any_io_executor& executor, const Work& work)
{
    if (is_strand(executor)) {
        once_there_is_memory([&] { asio::post(executor, work); });
    } else {
        work();
    }
}

} // namespace skein::runtime
