include(GoogleTest)

# Each source pays some seconds for the templates of Asio and GoogleTest.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 20)

# When it optimizes the tests at link time, g++ 12 reports faults that are none: in std::string and
# std::optional, and for a coroutine in a header, whose frame has other names in each source.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    add_link_options($<$<CXX_COMPILER_ID:GNU>:-Wno-error>)
endif()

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

# Counts the instructions of some operations, and so keeps the optimization of the preset.
skein_test_program(instructions ${PROJECT_SOURCE_DIR}/benchmarks/instructions.cpp skein::skein)
target_include_directories(instructions PRIVATE ${PROJECT_SOURCE_DIR}/benchmarks)

skein_compile_quickly()
include(platform.cmake)

# What the suites share, and the headers that nearly all of them include, compiled once. Each suite
# chooses how it links skein.
file(GLOB support_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cpp)
list(FILTER support_sources EXCLUDE REGEX "_(main|test)\\.cpp$")
add_library(skein_test_support STATIC ${support_sources})
target_include_directories(
    skein_test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
)
target_link_libraries(skein_test_support PUBLIC skein_interface skein_test_platform GTest::gmock)
target_precompile_headers(skein_test_support PRIVATE <support/precompiled.hpp>)
set_target_properties(skein_test_support PROPERTIES CXX_EXTENSIONS OFF)
# One suite links the other sources without the library that these need.
set_source_files_properties(
    support/manual_database.cpp support/recording_observer.cpp support/run_coroutine.cpp
    support/test_storage.cpp support/transport_harness.cpp
    PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
)
# It asks the engine whether a server still owes an answer.
set_source_files_properties(
    support/manual_database.cpp PROPERTIES INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR}/src
)
file(
    GENERATE
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/support/paths.hpp
    INPUT ${CMAKE_CURRENT_SOURCE_DIR}/support/paths.hpp.in
)

skein_test_program(other_process support/other_process_main.cpp skein_test_platform SQLite::SQLite3)
file(GLOB sources CONFIGURE_DEPENDS process/*.cpp process/sqlite/*.cpp)
skein_test_program(skein_process "${sources}" skein_test_platform skein::skein)

if(TARGET skein::postgres)
    add_library(schema_cleanup OBJECT support/postgres/schema_cleanup.cpp)
    target_link_libraries(schema_cleanup PRIVATE skein_test_support PostgreSQL::PostgreSQL)
endif()

set(sanitized FALSE)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    set(sanitized TRUE)
endif()

# Under a sanitizer or an emulator, and on Windows, the start of a process takes longer than most
# tests. So each process runs a quarter of a whole suite there.
set(runs_in_parts FALSE)
if(sanitized OR CMAKE_CROSSCOMPILING OR WIN32)
    set(runs_in_parts TRUE)
endif()

# These may also include files of src/; this one links only the module that SQLite loads.
set(suites_with_internals core model runtime sqlite_c_api sqlite_engine sqlite_store text)
set(suites_without_library extension)

# skein_suite(<suite>)
#
# One executable, <suite>_tests, from the sources below its folder except programs (…_main.cpp).
function(skein_suite suite)
    set(target ${suite}_tests)
    string(REGEX REPLACE "^sqlite_" "sqlite/" folder ${suite})
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
    list(FILTER sources EXCLUDE REGEX "_main\\.cpp$|/support/(platform|postgres)/")
    list(REMOVE_ITEM sources ${support_sources} ${unavailable_sources})

    add_executable(${target} ${sources})
    target_link_libraries(${target} PRIVATE skein_test_support GTest::gmock_main)
    add_dependencies(${target} other_process skein_process)
    if(suite IN_LIST suites_with_internals)
        target_link_libraries(${target} PRIVATE skein_internals absl::inlined_vector)
    elseif(NOT suite IN_LIST suites_without_library)
        target_link_libraries(${target} PRIVATE skein::skein)
    else() # the precompiled headers call its check
        target_sources(${target} PRIVATE ${PROJECT_SOURCE_DIR}/src/runtime/asio.cpp)
    endif()
    if(TARGET skein::postgres AND suite IN_LIST suites_with_postgres)
        target_link_libraries(${target} PRIVATE skein::postgres PostgreSQL::PostgreSQL schema_cleanup)
        target_compile_definitions(${target} PRIVATE SKEIN_TESTS_HAVE_POSTGRES)
    endif()
    target_precompile_headers(${target} REUSE_FROM skein_test_support)
    set_target_properties(${target} PROPERTIES CXX_EXTENSIONS OFF)
    if(NOT runs_in_parts)
        set_target_properties(
            ${target}
            PROPERTIES CROSSCOMPILING_EMULATOR ${CMAKE_CURRENT_SOURCE_DIR}/support/run_tests
        )
    endif()
endfunction()

# skein_register(<suite> [EXTENDED] [NEEDS <tools>...] [ONLY <patterns>...])
#
# Makes the tests of a suite known to ctest, as <suite>.<fixture>.<test>: those that match one of
# GoogleTest's patterns or, without ONLY, all that no earlier call for the suite has taken.
function(skein_register suite)
    cmake_parse_arguments(PARSE_ARGV 1 tests EXTENDED "" "NEEDS;ONLY")
    list(JOIN tests_ONLY ":" filter)
    if(filter)
        set(taken_from_${suite} "${taken_from_${suite}}:${filter}" PARENT_SCOPE)
    else()
        set(filter "*-${taken_from_${suite}}")
    endif()
    skein_test_properties(properties ${suite} ${tests_EXTENDED} ${tests_NEEDS})
    if(NOT runs_in_parts)
        gtest_discover_tests(
            ${suite}_tests
            TEST_PREFIX ${suite}.
            TEST_FILTER ${filter}
            DISCOVERY_MODE PRE_TEST
            DISCOVERY_TIMEOUT 60
            PROPERTIES TIMEOUT 300 ${properties}
        )
    elseif(NOT tests_ONLY)
        if(suite IN_LIST suites_with_postgres)
            list(APPEND properties FIXTURES_REQUIRED postgres_server)
        endif()
        skein_register_in_parts(${suite} ${suite}_tests ${properties})
    endif()
endfunction()

function(skein_register_in_parts prefix command)
    foreach(part RANGE 3)
        add_test(NAME ${prefix}.part_${part} COMMAND ${command})
        set_tests_properties(
            ${prefix}.part_${part}
            PROPERTIES
                TIMEOUT 1200
                ENVIRONMENT "GTEST_TOTAL_SHARDS=4;GTEST_SHARD_INDEX=${part}"
                ${ARGN}
        )
    endforeach()
endfunction()

# skein_register_conformance(<engine> <GoogleTest's filter> <is extended> [<tools>...])
#
# Makes the tests of `conformance` known to ctest as conformance.<engine>.<fixture>.<test>.
function(skein_register_conformance engine filter)
    skein_test_properties(properties conformance ${ARGN})
    if(runs_in_parts)
        skein_register_in_parts(
            conformance.${engine} "conformance_tests;--engine=${engine}" ${properties}
        )
    else()
        gtest_discover_tests(
            conformance_tests
            EXTRA_ARGS --engine=${engine}
            TEST_PREFIX conformance.${engine}.
            TEST_FILTER ${filter}
            DISCOVERY_MODE PRE_TEST
            DISCOVERY_TIMEOUT 60
            PROPERTIES TIMEOUT 300 ${properties}
        )
    endif()
endfunction()

# Each folder with tests in it is a suite, and so is each folder of sqlite/, as sqlite_<folder>.
# The extended ones take long, and need skein::postgres.
file(GLOB suites RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */*_test.cpp sqlite/*/*_test.cpp)
list(TRANSFORM suites REPLACE "^sqlite/" "sqlite_")
list(TRANSFORM suites REPLACE "/.*" "")
list(REMOVE_DUPLICATES suites)
set(extended_suites crash faults memory postgres transfer)
set(suites_with_postgres ${extended_suites} command conformance model stress)
if(NOT TARGET skein::postgres)
    list(REMOVE_ITEM suites ${extended_suites})
endif()
if(NOT TARGET skein_command)
    list(REMOVE_ITEM suites command crash)
endif()
list(REMOVE_ITEM suites ${unavailable_suites})
foreach(suite IN LISTS suites)
    skein_suite(${suite})
endforeach()

# Their sources are long, and smaller units keep all cores busy.
set_target_properties(conformance_tests sqlite_operations_tests PROPERTIES UNITY_BUILD_BATCH_SIZE 10)

add_dependencies(platform_tests skein_extension)
add_dependencies(extension_tests skein_extension)
target_compile_definitions(extension_tests PRIVATE SKEIN_TESTS_HAVE_INOTIFY=$<BOOL:${on_linux}>)
if(on_linux)
    skein_test_program(skein_unloaded_watcher extension/unloaded_watcher_main.cpp ${CMAKE_DL_LIBS})
    add_dependencies(extension_tests skein_unloaded_watcher)
endif()
if(on_linux AND skein_has_static_sqlite) # a program whose only SQLite is the one linked into it
    skein_test_program(
        private_sqlite_process support/other_process_main.cpp
        skein_test_platform ${SKEIN_STATIC_SQLITE} ${CMAKE_DL_LIBS} m
    )
    add_dependencies(extension_tests private_sqlite_process)
endif()
skein_register(extension NEEDS static_sqlite ONLY *WithASQLiteOfItsOwn)

skein_register(sqlite_store EXTENDED ONLY FromManySeeds/*)
skein_register(model EXTENDED ONLY *InManyRuns)

if(TARGET command_tests)
    target_link_libraries(command_tests PRIVATE util) # for pseudo-terminals
    add_dependencies(command_tests skein_command)
    set(needs_of_command sqlite3)
    skein_register(command EXTENDED NEEDS fish ONLY *InFish)
    skein_register(command EXTENDED NEEDS zsh ONLY *InZsh)
    skein_register(command EXTENDED NEEDS libpq postgres ONLY *OnPostgres*)
    skein_test(
        command.alerts EXTENDED NEEDS promtool
        COMMAND promtool test rules ${CMAKE_CURRENT_SOURCE_DIR}/command/alerts_test.yml
    )
endif()
if(TARGET command_tests AND TARGET skein_web)
    skein_test(
        command.services EXTENDED NEEDS python restinio systemd
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/command/services_test.py $<TARGET_FILE:skein_command>
    )
endif()
if(TARGET crash_tests)
    skein_test_program(crash_service crash/service_main.cpp skein::postgres PostgreSQL::PostgreSQL)
    add_dependencies(crash_tests crash_service skein_command)
endif()

if(TARGET skein::postgres)
    file(GLOB sources CONFIGURE_DEPENDS process/*.cpp process/postgres/*.cpp)
    skein_test_program(
        skein_postgres_process "${sources}"
        skein_test_platform skein::postgres PostgreSQL::PostgreSQL
    )

    # ctest lists the tests as for SQLite, where transports also run on the tables of other owners.
    skein_register_conformance(postgres *-Used/*/On*Schema TRUE postgres)
    if(skein_has_postgres AND skein_has_pgbouncer AND NOT sanitized AND NOT SKEIN_USE_BOOST_ASIO)
        skein_register_in_parts(
            conformance.pgbouncer "conformance_tests;--engine=pgbouncer"
            LABELS conformance.extended FIXTURES_REQUIRED postgres_pooler
        )
        set(server_file ${CMAKE_CURRENT_BINARY_DIR}/postgres_server)
        add_test(
            NAME postgres_server.start_pooler
            COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/postgres_server pooler ${server_file}_pooler ${server_file} transaction
        )
        add_test(
            NAME postgres_server.stop_pooler
            COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/postgres_server stop ${server_file}_pooler
        )
        set_tests_properties(
            postgres_server.start_pooler
            PROPERTIES LABELS server.extended FIXTURES_SETUP postgres_pooler FIXTURES_REQUIRED postgres_server
        )
        set_tests_properties(
            postgres_server.stop_pooler
            PROPERTIES LABELS server.extended FIXTURES_CLEANUP postgres_pooler FIXTURES_REQUIRED postgres_server
        )
    endif()
    skein_register(model EXTENDED NEEDS postgres ONLY *ByAServer)
    skein_register(stress EXTENDED NEEDS postgres ONLY *OnAServer*)
endif()
if(TARGET postgres_tests)
    add_dependencies(postgres_tests skein_postgres_process)
    include(postgres/next_release/next_release.cmake)
    skein_register(postgres EXTENDED NEEDS postgres pgbouncer ONLY PostgresPooler.*)
    skein_register(postgres EXTENDED NEEDS postgres python ONLY PostgresTls.*)
    skein_register(faults EXTENDED NEEDS postgres faketime ONLY WildClock.*)
endif()
if(TARGET postgres_tests AND TARGET skein_command AND NOT sanitized)
    skein_test(
        postgres.sql_interface EXTENDED NEEDS postgres psycopg BUILDS skein_command
        COMMAND
            ${SKEIN_PYTHON_WITH_PSYCOPG} ${CMAKE_CURRENT_SOURCE_DIR}/postgres/interface_test.py
            $<TARGET_FILE:skein_command> ${CMAKE_CURRENT_BINARY_DIR}/postgres_server
    )
endif()

skein_register_conformance(sqlite * FALSE)
list(REMOVE_ITEM suites conformance)
foreach(suite IN LISTS suites)
    if(suite IN_LIST extended_suites)
        skein_register(${suite} EXTENDED NEEDS postgres)
    else()
        skein_register(${suite} NEEDS ${needs_of_${suite}})
    endif()
endforeach()

# A server for all tests that need one.
if(skein_has_postgres)
    foreach(step start stop)
        add_test(
            NAME postgres_server.${step}
            COMMAND postgres_server ${step} ${CMAKE_CURRENT_BINARY_DIR}/postgres_server
            WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
        )
    endforeach()
    set_tests_properties(
        postgres_server.start PROPERTIES LABELS server.extended FIXTURES_SETUP postgres_server
    )
    set_tests_properties(
        postgres_server.stop PROPERTIES LABELS server.extended FIXTURES_CLEANUP postgres_server
    )
endif()

if(SKEIN_BUILD_FUZZERS)
    include(fuzz/fuzzers.cmake)
endif()
if(TARGET skein_web AND TARGET skein_command)
    add_subdirectory(web)
endif()
if(on_linux)
    add_subdirectory(extension/hosts)
endif()

# These run none of skein's code, or build it again: under a sanitizer they would add nothing.
if(on_linux AND NOT sanitized)
    include(checks.cmake)
    include(consumer.cmake)
    if(NOT SKEIN_USE_BOOST_ASIO)
        include(docs/docs.cmake)
        include(refusals/refusals.cmake)
    endif()
endif()
