#include "support/platform/system.hpp"

#include <sys/mman.h>

#include <cstdlib>
#include <ctime>
#include <new>

namespace skein::support {

void set_environment(const char* name, const std::optional<std::string>& value)
{
    if (value) {
        setenv(name, value->c_str(), 1);
    } else {
        unsetenv(name);
    }
    tzset();
}

unbacked_text::unbacked_text(std::size_t size, on_read effect)
    : pages_(mmap(nullptr, size, effect == on_read::zeros ? PROT_READ : PROT_NONE,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)),
      size_(size)
{
    if (pages_ == MAP_FAILED) {
        throw std::bad_alloc();
    }
}

unbacked_text::~unbacked_text()
{
    munmap(pages_, size_);
}

} // namespace skein::support
