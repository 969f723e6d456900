// For systems without inotify. This file is separate from none.cpp, because the extension has no
// Asio.

#include "platform/file_events/wal_hint.hpp"

#include <system_error>

namespace skein::platform {

std::unique_ptr<wal_hint> wal_hint::make(const asio::any_io_executor& /*executor*/,
                                         const std::string& /*log*/)
{
    throw std::system_error(std::make_error_code(std::errc::not_supported), "inotify");
}

} // namespace skein::platform
