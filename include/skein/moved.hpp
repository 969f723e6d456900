#pragma once

#include <skein/detail/handler.hpp>

#include <concepts>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace skein::detail {

template <class Handler>
class moved_handler : public composed_handler {
public:
    using payload_type = typename payload_type_of<Handler>::type;

    explicit moved_handler(Handler&& handler) : handler_(std::move(handler)) {}

    [[nodiscard]] std::vector<std::string> kind_names() const { return kind_names_of(handler_); }
    void list_limits(std::vector<rate_limit>& limits) const { list_limits_of(handler_, limits); }

    template <class Held>
    raw_handler<Held> into_raw() &&
    {
        return make_raw<Held, Handler>(std::move(handler_));
    }

    /// For `blocking`, which calls the function itself.
    Handler release() && { return std::move(handler_); }

    /// For `around`, which calls its middleware like this.
    template <class... Arguments>
        requires std::invocable<Handler&, Arguments...>
    auto operator()(Arguments&&... arguments)
    {
        return handler_(std::forward<Arguments>(arguments)...);
    }

private:
    Handler handler_;
};

} // namespace skein::detail

namespace skein::inline v1_0 {

/// Passes a handler or middleware that cannot be copied, for example because it owns a connection:
///
///     auto send = [server = std::move(server)](email mail) -> asio::awaitable<void> {...};
///     co_await skein::run(emails, skein::moved(send));
///
/// `handler`: moved from. With newer compilers, `std::move(send)` does the same; g++ 12 destroys
/// temporaries twice inside `co_await`, and skein cannot distinguish a moved object from a
/// temporary.
template <class Handler>
    requires(!std::is_const_v<Handler>)
[[nodiscard]] detail::moved_handler<Handler> moved(Handler& handler)
{
    return detail::moved_handler<Handler>(std::move(handler));
}

} // namespace skein::inline v1_0
