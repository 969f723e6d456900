#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

namespace skein::detail {

/// Copies or moves a callback into one that `std::function` accepts, even if it is move-only. No
/// trait can tell which callbacks need that: one that owns a vector of jobs claims to be copyable.
template <class Function>
[[nodiscard]] auto shared_function(Function&& function)
{
    using owned = std::decay_t<Function>;
    static_assert(std::constructible_from<owned, Function>,
                  "this callback cannot be copied: pass it as std::move(callback)");
    return [shared = std::make_shared<owned>(std::forward<Function>(function))]<class... Arguments>(
               Arguments&&... arguments) -> std::invoke_result_t<owned&, Arguments...> {
        return std::invoke(*shared, std::forward<Arguments>(arguments)...);
    };
}

} // namespace skein::detail
