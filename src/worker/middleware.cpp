#include <skein/middleware.hpp>

#include <utility>

namespace skein::worker {

// NOLINTNEXTLINE(cppcoreguidelines-avoid-reference-coroutine-parameters)
asio::awaitable<void> note_inner(asio::awaitable<handled> work, handled& came)
{
    came = {};
    came.how = handled::way::returned;
    came = co_await std::move(work);
}

} // namespace skein::worker
