#include "runtime/task_strand.hpp"

#include <memory>
#include <typeinfo>
#include <utility>

namespace skein::runtime {

namespace {

/// A strand that can be recognized by its type. Without the tag, Asio could not decide whether the
/// type is copyable, because any executor converts to `any_io_executor`.
template <class Executor>
struct task_strand : asio::strand<Executor> {
    task_strand(std::in_place_t /*tag*/, const Executor& inner) : asio::strand<Executor>(inner) {}
};

// The first of these fits into an `any_io_executor`. The second is allocated with each copy that
// Asio makes of it, several times for each operation on a socket.
using context_task_strand = task_strand<asio::io_context::executor_type>;
using any_task_strand = task_strand<asio::any_io_executor>;

/// See `with_prologue`.
class prologue_strand {
public:
    prologue_strand(asio::any_io_executor inner,
                    std::shared_ptr<const std::function<void()>> prologue)
        : strand_(std::move(inner)), prologue_(std::move(prologue))
    {
    }

    [[nodiscard]] const asio::any_io_executor& inner() const noexcept { return strand_; }

    template <class Function>
    void execute(Function&& function) const
    {
        strand_.execute([prologue = prologue_, next = std::forward<Function>(function)]() mutable {
            (*prologue)();
            next();
        });
    }

    template <class Property>
        requires asio::can_query<const asio::any_io_executor&, Property>::value
    [[nodiscard]] decltype(auto) query(const Property& property) const noexcept
    {
        return asio::query(strand_, property);
    }

    template <class Property>
        requires asio::can_require<const asio::any_io_executor&, Property>::value
    [[nodiscard]] prologue_strand require(const Property& property) const
    {
        return {asio::require(strand_, property), prologue_};
    }

    template <class Property>
        requires asio::can_prefer<const asio::any_io_executor&, Property>::value
    [[nodiscard]] prologue_strand prefer(const Property& property) const
    {
        return {asio::prefer(strand_, property), prologue_};
    }

    bool operator==(const prologue_strand& other) const noexcept = default;

private:
    asio::any_io_executor strand_;
    std::shared_ptr<const std::function<void()>> prologue_;
};

/// Older versions of Asio do not check the type in `target`.
template <class Executor>
const Executor* target_of(const asio::any_io_executor& executor) noexcept
{
    return executor.target_type() == typeid(Executor) ? executor.target<Executor>() : nullptr;
}

} // namespace

asio::any_io_executor make_task_strand(const asio::any_io_executor& executor)
{
    const asio::any_io_executor inner = without_task_strand(executor);
    if (const auto* const of_context = target_of<asio::io_context::executor_type>(inner)) {
        return context_task_strand(std::in_place, *of_context);
    }
    return any_task_strand(std::in_place, inner);
}

asio::any_io_executor with_prologue(asio::any_io_executor inner, std::function<void()> prologue)
{
    return prologue_strand(std::move(inner),
                           std::make_shared<const std::function<void()>>(std::move(prologue)));
}

bool is_task_strand(const asio::any_io_executor& executor) noexcept
{
    return target_of<context_task_strand>(executor) != nullptr ||
           target_of<any_task_strand>(executor) != nullptr ||
           target_of<prologue_strand>(executor) != nullptr;
}

asio::any_io_executor without_task_strand(const asio::any_io_executor& executor)
{
    if (const auto* const wrapped = target_of<prologue_strand>(executor)) {
        return without_task_strand(wrapped->inner());
    }
    if (const auto* const serial = target_of<context_task_strand>(executor)) {
        return serial->get_inner_executor();
    }
    const auto* const serial = target_of<any_task_strand>(executor);
    return serial != nullptr ? serial->get_inner_executor() : executor;
}

} // namespace skein::runtime
