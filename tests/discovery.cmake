# Tells ctest about the tests of a GoogleTest program. ctest reads this file when it starts.
#
# Starting a process takes longer than most tests do. So one process runs all tests of a fixture,
# and ctest calls it <suite>.<fixture>. With EACH_TEST, or if the environment has SKEIN_EACH_TEST,
# every test has a process of its own instead, and the name <suite>.<fixture>.<test>.

cmake_policy(VERSION 4.4)

# add_process(<name> <GoogleTest's filter>)
function(add_process name filter)
    # Two registrations may share a fixture, such as its tests with and without a server.
    get_property(namesakes GLOBAL PROPERTY ${name})
    set_property(GLOBAL APPEND PROPERTY ${name} ${name})
    if(namesakes)
        list(LENGTH namesakes count)
        math(EXPR count "${count} + 1")
        string(APPEND name ".${count}")
    endif()
    add_test(${name} ${command} --gtest_filter=${filter})
    set_tests_properties(${name} PROPERTIES TIMEOUT 1200 ${tests_PROPERTIES})
endfunction()

# add_fixture(<fixture> <full names of its tests>...)
function(add_fixture fixture)
    if(tests_EACH_TEST OR DEFINED ENV{SKEIN_EACH_TEST})
        foreach(test IN LISTS ARGN)
            add_process(${tests_PREFIX}.${test} ${test})
        endforeach()
    elseif(ARGN)
        # The part of a filter after its minus excludes tests.
        if(tests_FILTER MATCHES "^\\*(-.*)")
            add_process(${tests_PREFIX}.${fixture} "${fixture}.*${CMAKE_MATCH_1}")
        else()
            list(JOIN ARGN ":" filter)
            add_process(${tests_PREFIX}.${fixture} ${filter})
        endif()
    endif()
endfunction()

# discover([EACH_TEST] PREFIX <text> FILTER <GoogleTest's filter>
#          PROGRAM <path> OPTIONS <words>... PROPERTIES <name> <value>...)
function(discover)
    cmake_parse_arguments(tests EACH_TEST "PREFIX;FILTER;PROGRAM" "OPTIONS;PROPERTIES" ${ARGN})
    set(command ${tests_PROGRAM} ${tests_OPTIONS})
    execute_process(
        COMMAND ${command} --gtest_list_tests --gtest_filter=${tests_FILTER}
        OUTPUT_VARIABLE listing
        RESULT_VARIABLE status
        ERROR_QUIET
        TIMEOUT 300
    )
    if(NOT status EQUAL 0) # as a test, the same program fails and shows why
        add_process(${tests_PREFIX}.not_listed ${tests_FILTER})
        return()
    endif()

    # The remarks have types, and bytes of parameters.
    string(REGEX REPLACE " *#[^\n]*" "" listing "${listing}")
    string(REGEX MATCHALL "[^\n]+\\.(\n  [^\n]+)+" fixtures "${listing}")
    foreach(lines IN LISTS fixtures)
        string(REPLACE "\n  " ";" tests "${lines}")
        list(POP_FRONT tests heading)
        list(TRANSFORM tests PREPEND ${heading})
        string(REGEX REPLACE "\\.$" "" fixture ${heading})
        add_fixture(${fixture} ${tests})
    endforeach()
endfunction()
