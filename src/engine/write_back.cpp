#include "engine/write_back.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace skein::engine {

void begin_write_back([[maybe_unused]] const std::string& file,
                      [[maybe_unused]] std::int64_t bytes) noexcept
{
#ifdef SYNC_FILE_RANGE_WRITE
    const int descriptor = open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (descriptor >= 0) {
        sync_file_range(descriptor, 0, bytes, SYNC_FILE_RANGE_WRITE);
        close(descriptor);
    }
#endif
}

} // namespace skein::engine
