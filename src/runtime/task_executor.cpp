#include "runtime/task_executor.hpp"

#include <concepts>
#include <typeinfo>
#include <utility>

namespace skein::runtime {

namespace {

namespace execution = asio::execution;

template <class Property>
concept preference = std::same_as<Property, execution::blocking_t::possibly_t> ||
                     std::convertible_to<Property, execution::outstanding_work_t> ||
                     std::convertible_to<Property, execution::relationship_t>;

/// Passes on every property that `asio::any_io_executor` supports.
struct task_executor {
    asio::any_io_executor inner;
    std::stop_token stop;

    template <class Function>
    void execute(Function&& function) const
    {
        inner.execute(std::forward<Function>(function));
    }

    [[nodiscard]] asio::execution_context& query(execution::context_t /*property*/) const noexcept
    {
        return inner.context();
    }

    [[nodiscard]] execution::blocking_t query(execution::blocking_t property) const noexcept
    {
        return asio::query(inner, property);
    }

    [[nodiscard]] task_executor require(execution::blocking_t::never_t property) const
    {
        return {asio::require(inner, property), stop};
    }

    template <preference Property>
    [[nodiscard]] task_executor prefer(Property property) const
    {
        return {asio::prefer(inner, property), stop};
    }

    bool operator==(const task_executor& other) const noexcept
    {
        return inner == other.inner && stop == other.stop;
    }
};

/// Older versions of Asio do not check the type in `target`.
template <class Executor>
const Executor* target_of(const asio::any_io_executor& executor) noexcept
{
    return executor.target_type() == typeid(Executor) ? executor.target<Executor>() : nullptr;
}

} // namespace

asio::any_io_executor with_stop_token(asio::any_io_executor inner, std::stop_token stop)
{
    return task_executor{std::move(inner), std::move(stop)};
}

// NOLINTNEXTLINE(misc-no-recursion): as deep as the strands are nested
std::stop_token stop_token_of(const asio::any_io_executor& executor) noexcept
{
    if (const auto* const of_task = target_of<task_executor>(executor)) {
        return of_task->stop;
    }
    const auto* const serial = target_of<asio::strand<asio::any_io_executor>>(executor);
    return serial != nullptr ? stop_token_of(serial->get_inner_executor()) : std::stop_token();
}

asio::any_io_executor without_stop_token(const asio::any_io_executor& executor)
{
    const auto* const of_task = target_of<task_executor>(executor);
    const asio::any_io_executor& inner = of_task != nullptr ? of_task->inner : executor;
    return stop_token_of(inner).stop_possible() ? with_stop_token(inner, {}) : inner;
}

} // namespace skein::runtime
