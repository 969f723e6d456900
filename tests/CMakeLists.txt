find_package(GTest QUIET)
if(NOT GTest_FOUND OR NOT TARGET GTest::gmock)
    message(
        FATAL_ERROR "GoogleTest was not found. Debian: apt-get install libgtest-dev libgmock-dev"
    )
endif()
include(GoogleTest)

# Each source pays some seconds for the templates of Asio and GoogleTest.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 20)

# When it optimizes the tests at link time, g++ 12 reports faults that are none: in std::string and
# std::optional, and for a coroutine in a header, whose frame has other names in each source.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    add_link_options($<$<CXX_COMPILER_ID:GNU>:-Wno-error>)
endif()

# What the suites share, and the headers that nearly all of them include, compiled once. Each suite
# chooses how it links skein.
file(GLOB support_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cpp)
list(FILTER support_sources EXCLUDE REGEX "_(main|test)\\.cpp$")
add_library(skein_test_support STATIC ${support_sources})
target_include_directories(
    skein_test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
)
target_link_libraries(skein_test_support PUBLIC skein_interface GTest::gmock)
target_precompile_headers(skein_test_support PRIVATE <support/precompiled.hpp>)
set_target_properties(skein_test_support PROPERTIES CXX_EXTENSIONS OFF)
# One suite links the other sources without the library that these need.
set_source_files_properties(
    support/manual_database.cpp support/recording_observer.cpp support/run_coroutine.cpp
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
)
file(
    GENERATE
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/support/paths.hpp
    INPUT ${CMAKE_CURRENT_SOURCE_DIR}/support/paths.hpp.in
)

# skein_test_program(<program> <sources> [<libraries>...])
#
# A program that tests start in processes of its own; support/paths.hpp has its path.
function(skein_test_program program sources)
    add_executable(${program} ${sources})
    target_include_directories(
        ${program} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
    )
    target_compile_features(${program} PRIVATE cxx_std_20)
    target_link_libraries(${program} PRIVATE ${ARGN})
    set_target_properties(${program} PROPERTIES CXX_EXTENSIONS OFF)
endfunction()

skein_test_program(other_process support/other_process_main.cpp SQLite::SQLite3)
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/process/*.cpp)
skein_test_program(skein_process "${sources}" skein::postgres PostgreSQL::PostgreSQL)
skein_test_program(crash_service crash/service_main.cpp skein::postgres PostgreSQL::PostgreSQL)

set(sanitized FALSE)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    set(sanitized TRUE)
endif()

# skein_suite(<folder>)
#
# One executable, <folder>_tests, from the sources of the folder except programs (…_main.cpp). ctest
# calls its tests <folder>.<fixture>.<test>, and the folder is their label.
function(skein_suite folder)
    set(target ${folder}_tests)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
    list(FILTER sources EXCLUDE REGEX "_main\\.cpp$")
    list(REMOVE_ITEM sources ${support_sources})

    add_executable(${target} ${sources})
    target_link_libraries(${target} PRIVATE skein_test_support GTest::gmock_main)
    add_dependencies(${target} other_process skein_process)
    if(folder IN_LIST suites_with_internals)
        target_link_libraries(${target} PRIVATE skein_internals)
    elseif(NOT folder IN_LIST suites_without_library)
        target_link_libraries(${target} PRIVATE skein::skein)
    endif()
    target_precompile_headers(${target} REUSE_FROM skein_test_support)
    set_target_properties(
        ${target}
        PROPERTIES
            CXX_EXTENSIONS OFF
            CROSSCOMPILING_EMULATOR ${CMAKE_CURRENT_SOURCE_DIR}/support/run_tests
    )
    set(fixtures "")
    if(folder IN_LIST suites_with_postgres)
        target_link_libraries(${target} PRIVATE skein::postgres PostgreSQL::PostgreSQL)
        set(fixtures FIXTURES_REQUIRED postgres_server)
    endif()
    if(sanitized)
        skein_suite_in_parts(${folder} "${fixtures}")
        return()
    endif()
    gtest_discover_tests(
        ${target}
        TEST_PREFIX ${folder}.
        DISCOVERY_MODE PRE_TEST
        DISCOVERY_TIMEOUT 60
        PROPERTIES LABELS ${folder} TIMEOUT 300 ${fixtures}
    )
endfunction()

# Under a sanitizer, the start of a process takes longer than most tests. So each process runs a
# quarter of a suite there.
function(skein_suite_in_parts folder fixtures)
    foreach(part RANGE 3)
        add_test(NAME ${folder}.part_${part} COMMAND ${folder}_tests)
        set_tests_properties(
            ${folder}.part_${part}
            PROPERTIES
                LABELS ${folder}
                TIMEOUT 1200
                ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${part}"
                ${fixtures}
        )
    endforeach()
endfunction()

# A server for all tests that need one.
set(server ${CMAKE_CURRENT_BINARY_DIR}/postgres_server)
add_test(NAME postgres_server.start COMMAND postgres_server start ${server})
add_test(NAME postgres_server.stop COMMAND postgres_server stop ${server})
set_tests_properties(
    postgres_server.start postgres_server.stop
    PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
)
set_tests_properties(postgres_server.start PROPERTIES FIXTURES_SETUP postgres_server)
set_tests_properties(postgres_server.stop PROPERTIES FIXTURES_CLEANUP postgres_server)

# These may also include files of src/; this one links only the module that SQLite loads.
set(suites_with_internals queue_liveness runtime_internals sqlite store)
set(suites_without_library extension)
set(suites_with_postgres command conformance crash faults memory model postgres stress)

# Each folder with tests in it is a suite.
file(
    GLOB suites
    RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
    CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_test.cpp
)
list(TRANSFORM suites REPLACE "/.*" "")
list(REMOVE_DUPLICATES suites)
foreach(suite IN LISTS suites)
    skein_suite(${suite})
endforeach()

target_link_libraries(command_tests PRIVATE util) # for pseudo-terminals
add_dependencies(command_tests skein_command)
add_dependencies(crash_tests crash_service skein_command)
target_sources(queue_liveness_tests PRIVATE store/keyed_jobs_model.cpp)

# With -Og, g++ 12 wrongly reports a std::stop_source as uninitialized.
set_source_files_properties(
    worker/every_run_test.cpp process/worker_verbs.cpp worker/stop_test.cpp
    PROPERTIES
        COMPILE_OPTIONS $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Debug>>:-Wno-maybe-uninitialized>
)

# A program whose only SQLite is the one linked into it.
find_library(SKEIN_STATIC_SQLITE libsqlite3.a)
if(NOT SKEIN_STATIC_SQLITE)
    message(FATAL_ERROR "libsqlite3.a was not found. Debian: apt-get install libsqlite3-dev")
endif()
skein_test_program(
    private_sqlite_process support/other_process_main.cpp ${SKEIN_STATIC_SQLITE} ${CMAKE_DL_LIBS} m
)
skein_test_program(skein_unloaded_watcher extension/unloaded_watcher_main.cpp ${CMAKE_DL_LIBS})
add_dependencies(extension_tests skein_extension private_sqlite_process skein_unloaded_watcher)

if(SKEIN_BUILD_FUZZERS)
    include(fuzz/fuzzers.cmake)
endif()

# Checks that run none of skein's code: under a sanitizer they would find the same again.
if(NOT sanitized)
    include(refusals/refusals.cmake)

    # What each folder of src/ may include, and a test that the check finds violations.
    set(layers ${CMAKE_CURRENT_SOURCE_DIR}/layers)
    add_test(NAME layers COMMAND ${CMAKE_COMMAND} -DTREE=${PROJECT_SOURCE_DIR} -P ${layers}.cmake)
    add_test(NAME layers.self_test COMMAND ${CMAKE_COMMAND} -P ${layers}_test.cmake)

    add_test(NAME test_names COMMAND test_names.py ${CMAKE_CTEST_COMMAND} ${PROJECT_BINARY_DIR})
    add_test(NAME readme COMMAND readme.py ${PROJECT_SOURCE_DIR})
    add_test(NAME plain_english COMMAND plain_english.py ${PROJECT_SOURCE_DIR})
    add_test(NAME surface COMMAND ${PROJECT_SOURCE_DIR}/cmake/surface)
    add_test(NAME docs COMMAND ${PROJECT_SOURCE_DIR}/cmake/dev docs)
    set_tests_properties(
        test_names readme plain_english PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    )
endif()

# What six operations cost, in instructions: a change of more than 5 % must be meant.
skein_test_program(
    instructions ${PROJECT_SOURCE_DIR}/benchmarks/instructions.cpp skein::skein
)
target_include_directories(instructions PRIVATE ${PROJECT_SOURCE_DIR}/benchmarks)
cmake_path(GET PROJECT_BINARY_DIR FILENAME preset)
if(preset MATCHES "^(dev|release)$") # only these have a record
    add_test(NAME instructions COMMAND ${PROJECT_SOURCE_DIR}/benchmarks/instructions ${preset})
    set_tests_properties(instructions PROPERTIES TIMEOUT 600)
endif()

# Each public header compiles alone.
if(NOT sanitized)
    add_test(
        NAME headers
        COMMAND
            ${CMAKE_COMMAND} --build ${PROJECT_BINARY_DIR} --parallel 2
            --target all_verify_interface_header_sets
    )
    set_tests_properties(headers PROPERTIES TIMEOUT 600 PROCESSORS 2)
endif()

# What a shared skein exports. Where skein is static, its objects are linked into a shared library
# for this test alone. Sanitizers add symbols of their own.
if(NOT sanitized)
    set(shared_skein skein)
    if(skein_type STREQUAL STATIC_LIBRARY)
        set(shared_skein shared_skein)
        add_library(shared_skein SHARED EXCLUDE_FROM_ALL $<TARGET_OBJECTS:skein>)
        target_link_libraries(shared_skein PRIVATE skein_interface)
        target_link_options(shared_skein PRIVATE $<TARGET_PROPERTY:skein,LINK_OPTIONS>)
        set_target_properties(shared_skein PROPERTIES LINKER_LANGUAGE CXX)
    endif()
    add_test(
        NAME exports
        COMMAND
            ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -DTARGET=${shared_skein}
            -DLIBRARY=$<TARGET_FILE:${shared_skein}> -DNM=${CMAKE_NM}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/exports.cmake
    )
    # Both build in the tree in which they run.
    set_tests_properties(headers exports PROPERTIES RESOURCE_LOCK build_tree)
endif()

if(TARGET skein_web)
    add_subdirectory(web)
endif()
if(NOT sanitized)
    include(consumer.cmake)
endif()
add_subdirectory(extension/hosts)
