#include "runtime/alarm_thread.hpp"

#include "runtime/asio.hpp"

#include <memory>
#include <utility>

namespace skein::runtime {

alarm_thread::~alarm_thread()
{
    thread_.executor().context().stop();
}

void alarm_thread::call_after(std::chrono::nanoseconds delay, std::function<void()> function)
{
    const auto timer = std::make_shared<asio::steady_timer>(thread_.executor(), delay);
    timer->async_wait(
        [timer, function = std::move(function)](const asio_error_code& /*none*/) { function(); });
}

} // namespace skein::runtime
