#pragma once

// Stops a compiler or a standard library that is too old. Such a compiler may accept skein's
// headers, and then destroy the temporaries of a `co_await` twice. CMake and cmake/dev try this
// header, too.

#include <version>

// The message is a single literal, because #include takes no more.
// clang-format off
#define SKEIN_DETAIL_OLD_COMPILER "skein needs GCC 16 or newer, or clang 22 or newer with the libstdc++ of GCC 16. This compiler or its standard library is not one of them"
#if _GLIBCXX_RELEASE < 16 || (defined(__clang__) ? __clang_major__ < 22 : __GNUC__ < 16)
#include SKEIN_DETAIL_OLD_COMPILER // unlike #error, this ends the compilation
#endif
// clang-format on
