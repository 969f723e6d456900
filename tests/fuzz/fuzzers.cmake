# Programs for libFuzzer; `./cmake/dev fuzz` builds and runs them. The preset `fuzz` has the flags.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "SKEIN_BUILD_FUZZERS needs clang")
endif()

# skein_fuzzer(<name> <sources> <libraries>...): the program fuzz_<name>; fuzz/<name> is its corpus.
function(skein_fuzzer name sources)
    skein_test_program(fuzz_${name} "${sources}" ${ARGN})
    target_include_directories(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR}/src)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
endfunction()

set(command ${PROJECT_SOURCE_DIR}/src/command)
skein_fuzzer(cron fuzz/cron_main.cpp skein_internals)
skein_fuzzer(json fuzz/json_main.cpp skein_internals)
skein_fuzzer(options fuzz/options_main.cpp skein::skein)
skein_fuzzer(http fuzz/http_main.cpp skein::web)

set(sources values.cpp claim_token.cpp)
list(TRANSFORM sources PREPEND ${command}/format/)
skein_fuzzer(command "fuzz/command_main.cpp;${sources}" skein::skein CLI11::CLI11)

set(sources fuzz/sql_main.cpp extension/fuzz_host.cpp extension/fuzz_values.cpp)
skein_fuzzer(sql "${sources}" SQLite::SQLite3)
add_dependencies(fuzz_sql skein_extension)
