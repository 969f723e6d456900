#include "core/format.hpp"

namespace skein::core {

std::string vformat(std::string_view pattern, std::format_args arguments)
{
    return std::vformat(pattern, arguments);
}

} // namespace skein::core
