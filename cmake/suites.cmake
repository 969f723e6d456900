# How tests and examples are registered. Every test belongs to a suite. The target <suite>_tests
# builds what the suite needs. A test's label says which commands run it:
#
#   <suite>            `./cmake/dev test`, which builds the target quick_tests
#   <suite>.extended   `./cmake/dev test all` and CI
#   <suite>.nightly    `./cmake/dev test all`, but not CI

add_custom_target(quick_tests)

# skein_test_properties(<result> <label> <tools>...)
#
# The properties that follow from a test's label and from the tools that it needs; see
# tests/tools.cmake. The tool `postgres` is the server that ctest starts.
function(skein_test_properties result label)
    set(properties LABELS ${label})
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

# skein_test(<suite>.<name> [EXTENDED | NIGHTLY] [NEEDS <tools>...] [BUILDS <targets>...]
#            COMMAND <word>... [PROPERTIES <name> <value>...])
function(skein_test name)
    cmake_parse_arguments(PARSE_ARGV 1 test "EXTENDED;NIGHTLY" "" "NEEDS;BUILDS;COMMAND;PROPERTIES")
    string(REGEX MATCH "^[a-z_]+" suite ${name})
    if(NOT TARGET ${suite}_tests)
        add_custom_target(${suite}_tests)
    endif()
    if(test_BUILDS)
        add_dependencies(${suite}_tests ${test_BUILDS})
    endif()
    set(label ${suite})
    if(test_EXTENDED)
        set(label ${suite}.extended)
    elseif(test_NIGHTLY)
        set(label ${suite}.nightly)
    elseif(test_BUILDS)
        add_dependencies(quick_tests ${test_BUILDS})
    endif()
    add_test(NAME ${name} COMMAND ${test_COMMAND})
    skein_test_properties(properties ${label} ${test_NEEDS})
    set_tests_properties(${name} PROPERTIES TIMEOUT 1200 ${properties} ${test_PROPERTIES})
endfunction()

# Nearly all the time of a test or an example is spent in the library and in SQLite. Its own code
# compiles much faster without optimization.
set(skein_quick_option "$<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Debug>>:-O0;-ffold-simple-inlines>")
