// An input chooses SQL functions and their arguments, as in extension/fuzz_test.cpp.

#include "extension/fuzz_host.hpp"
#include "extension/fuzz_input.hpp"
#include "support/paths.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <span>

/// Loads the extension, so that coverage includes its code from the first input on.
extern "C" int LLVMFuzzerInitialize(int* /*count*/, char*** /*arguments*/)
{
    const skein::fuzz::host program(skein::support::paths::extension);
    return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size)
{
    try {
        skein::fuzz::host program(skein::support::paths::extension);
        skein::fuzz::input choices(std::span(bytes, size));
        while (!choices.is_used_up()) {
            program.call_any(choices);
        }
        program.check_integrity();
    } catch (const std::exception& failure) {
        std::cerr << failure.what() << '\n';
        std::abort();
    }
    return 0;
}
