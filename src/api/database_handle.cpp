#include <skein/database_handle.hpp>

#include "runtime/engine.hpp"

namespace skein::inline v0_2 {

asio::any_io_executor database_handle::get_executor() const
{
    engine_->require_home();
    return engine_->users_executor();
}

} // namespace skein::inline v0_2
