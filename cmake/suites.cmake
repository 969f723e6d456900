# How tests and examples are registered. Every test belongs to a suite. The target <suite>_tests
# builds what the suite needs. The label of a test is <suite>, or <suite>.extended if only
# `./cmake/dev test all` runs it.

# skein_test_properties(<result> <suite> <is extended> <tools>...)
#
# The properties that follow from a test's suite and from the tools that it needs; see
# tests/tools.cmake. The tool `postgres` is the server that ctest starts.
function(skein_test_properties result suite is_extended)
    set(properties LABELS ${suite})
    if(is_extended)
        set(properties LABELS ${suite}.extended)
    endif()
    if(postgres IN_LIST ARGN)
        list(APPEND properties FIXTURES_REQUIRED postgres_server)
    endif()
    foreach(tool IN LISTS ARGN)
        if(NOT skein_has_${tool})
            list(APPEND properties DISABLED TRUE)
            break()
        endif()
    endforeach()
    set(${result} ${properties} PARENT_SCOPE)
endfunction()

# skein_test(<suite>.<name> [EXTENDED] [NEEDS <tools>...] [BUILDS <targets>...]
#            COMMAND <word>... [PROPERTIES <name> <value>...])
function(skein_test name)
    cmake_parse_arguments(PARSE_ARGV 1 test EXTENDED "" "NEEDS;BUILDS;COMMAND;PROPERTIES")
    string(REGEX MATCH "^[a-z_]+" suite ${name})
    if(NOT TARGET ${suite}_tests)
        add_custom_target(${suite}_tests)
    endif()
    if(test_BUILDS)
        add_dependencies(${suite}_tests ${test_BUILDS})
    endif()
    add_test(NAME ${name} COMMAND ${test_COMMAND})
    skein_test_properties(properties ${suite} ${test_EXTENDED} ${test_NEEDS})
    set_tests_properties(${name} PROPERTIES TIMEOUT 300 ${properties} ${test_PROPERTIES})
endfunction()

# For the rest of the calling folder. Nearly all the time of a test is spent in the library and in
# SQLite, and its own code compiles much faster without optimization.
function(skein_compile_quickly)
    add_compile_options($<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Debug>>:-O0>)
endfunction()
