# Each compiled source instantiates the templates of Asio and GoogleTest again, so few large ones
# are quicker to build than many small ones.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 45)

# For the tests that compile something themselves. CXX may have several words, as "ccache g++" has.
string(STRIP "${CMAKE_CXX_COMPILER} ${CMAKE_CXX_COMPILER_ARG1}" skein_compiler_command)

# skein_test_program(<program> <sources> [<libraries>...])
#
# A program that tests start in processes of its own; support/paths.hpp has its path.
function(skein_test_program program sources)
    add_executable(${program} ${sources})
    target_include_directories(
        ${program} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR}
    )
    target_link_libraries(${program} PRIVATE ${ARGN})
endfunction()

# Counts the instructions of some operations, and so keeps the optimization of the preset.
skein_test_program(instructions ${PROJECT_SOURCE_DIR}/benchmarks/instructions.cpp skein::skein)
target_include_directories(instructions PRIVATE ${PROJECT_SOURCE_DIR}/benchmarks)

add_compile_options("${skein_quick_option}")

# The system calls of the tests and of the programs that they start.
add_library(
    skein_test_platform STATIC support/platform/posix/process.cpp support/platform/posix/system.cpp
)
target_include_directories(skein_test_platform PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})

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
# One suite links the first group without the library that the second group needs.
set_target_properties(skein_test_support PROPERTIES UNITY_BUILD_MODE GROUP)
set_source_files_properties(${support_sources} PROPERTIES UNITY_GROUP without_library)
set_source_files_properties(
    support/manual_database.cpp support/recording_observer.cpp support/run_coroutine.cpp
    support/test_storage.cpp support/transport_harness.cpp
    PROPERTIES UNITY_GROUP with_library
)
# manual_database asks the engine whether a server still owes an answer.
target_include_directories(skein_test_support PRIVATE ${PROJECT_SOURCE_DIR}/src)
file(
    GENERATE
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/support/paths.hpp
    INPUT ${CMAKE_CURRENT_SOURCE_DIR}/support/paths.hpp.in
)

# What the releases have stored; see conformance/upgrade/README.md.
file(GLOB archives CONFIGURE_DEPENDS conformance/upgrade/releases/*.tar.gz)
foreach(archive IN LISTS archives)
    string(REGEX REPLACE ".*/(.+)\\.tar\\.gz" "\\1" release ${archive})
    file(ARCHIVE_EXTRACT INPUT ${archive} DESTINATION stored_databases/${release})
endforeach()

skein_test_program(other_process support/other_process_main.cpp skein_test_platform SQLite::SQLite3)
file(GLOB sources CONFIGURE_DEPENDS process/*.cpp process/sqlite/*.cpp)
skein_test_program(skein_process "${sources}" skein_test_platform skein::skein)

if(TARGET skein::postgres)
    add_library(schema_cleanup OBJECT support/postgres/schema_cleanup.cpp)
    target_link_libraries(schema_cleanup PRIVATE skein_test_support PostgreSQL::PostgreSQL)
endif()

# Only these sources differ between the builds of the quick suites with and without PostgreSQL. So
# `./cmake/dev test all` does not compile again what `./cmake/dev test` has compiled.
set(engine_sources support/engines/choose_engine.cpp)
if(TARGET skein::postgres)
    list(APPEND engine_sources support/postgres/service_storage.cpp)
endif()
block()
    set(sources ${engine_sources} conformance/upgrade/stored_database.cpp)
    set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
    if(TARGET skein::postgres)
        set_source_files_properties(
            ${sources}
            PROPERTIES
                COMPILE_DEFINITIONS SKEIN_TESTS_HAVE_POSTGRES
                INCLUDE_DIRECTORIES "${PostgreSQL_INCLUDE_DIRS}"
        )
    endif()
endblock()

# The time of these programs goes into the library, too.
foreach(target skein_command skein_web)
    if(TARGET ${target})
        target_compile_options(${target} PRIVATE "${skein_quick_option}")
    endif()
endforeach()

set(sanitized FALSE)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
    set(sanitized TRUE)
endif()

# These may also include files of src/; this one links only the module that SQLite loads.
set(suites_with_internals core model runtime sqlite_c_api sqlite_engine sqlite_store text)
set(suites_without_library extension)

# These take the option --engine, and run once for each engine.
set(suites_of_each_engine conformance simulation threads)

# Each of their tests has a process of its own, so that the long ones run side by side.
set(suites_of_long_tests crash faults memory model postgres)

# `./cmake/dev test` builds and runs these. They test what a user of a SQLite file gets.
set(quick_suites conformance extension platform)

# skein_suite(<suite>)
#
# One executable, <suite>_tests, from the sources below its folder except programs (…_main.cpp).
function(skein_suite suite)
    set(target ${suite}_tests)
    string(REGEX REPLACE "^sqlite_" "sqlite/" folder ${suite})
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cpp)
    list(FILTER sources EXCLUDE REGEX "_main\\.cpp$|/support/(engines|platform|postgres)/")
    list(REMOVE_ITEM sources ${support_sources})

    add_executable(${target} ${sources})
    target_link_libraries(${target} PRIVATE skein_test_support)
    if(suite IN_LIST suites_of_each_engine)
        target_sources(${target} PRIVATE ${engine_sources})
    else()
        target_link_libraries(${target} PRIVATE GTest::gmock_main)
        add_dependencies(${target} other_process skein_process)
    endif()
    if(suite IN_LIST quick_suites)
        add_dependencies(quick_tests ${target})
    endif()
    if(suite IN_LIST suites_with_internals)
        target_link_libraries(${target} PRIVATE skein_internals absl::inlined_vector)
    elseif(NOT suite IN_LIST suites_without_library)
        target_link_libraries(${target} PRIVATE skein::skein)
    endif()
    if(TARGET skein::postgres AND suite IN_LIST suites_with_postgres)
        target_sources(${target} PRIVATE $<TARGET_OBJECTS:schema_cleanup>)
        if(suite IN_LIST quick_suites)
            target_link_libraries(${target} PRIVATE $<LINK_ONLY:skein::postgres>)
            target_link_libraries(${target} PRIVATE $<LINK_ONLY:PostgreSQL::PostgreSQL>)
        else()
            target_link_libraries(${target} PRIVATE skein::postgres PostgreSQL::PostgreSQL)
            target_compile_definitions(${target} PRIVATE SKEIN_TESTS_HAVE_POSTGRES)
        endif()
    endif()
    if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS) # CMake would warn for each source
        target_precompile_headers(${target} REUSE_FROM skein_test_support)
    endif()
endfunction()

# ctest runs this script when it starts, so the programs list their tests only after their build.
set(registrations "include([[${CMAKE_CURRENT_SOURCE_DIR}/discovery.cmake]])\n")

# skein_register(<suite> [EXTENDED | NIGHTLY] [ENGINE <engine>] [NEEDS <tools>...]
#                [ONLY <patterns>...] [PROPERTIES <name> <value>...])
#
# Makes tests of a suite known to ctest: those that match one of GoogleTest's patterns or, without
# ONLY, all that no earlier call for the suite has taken. discovery.cmake explains their names.
function(skein_register suite)
    cmake_parse_arguments(PARSE_ARGV 1 tests "EXTENDED;NIGHTLY" ENGINE "NEEDS;ONLY;PROPERTIES")
    set(prefix ${suite})
    if(tests_ENGINE)
        set(prefix ${suite}.${tests_ENGINE})
        set(option --engine=${tests_ENGINE})
    endif()

    list(JOIN tests_ONLY ":" filter)
    if(filter)
        set(taken_from_${prefix} "${taken_from_${prefix}}:${filter}" PARENT_SCOPE)
    else()
        set(filter "*-${taken_from_${prefix}}")
    endif()

    set(label ${suite})
    if(tests_NIGHTLY)
        set(label ${suite}.nightly)
    elseif(tests_EXTENDED OR NOT suite IN_LIST quick_suites)
        set(label ${suite}.extended)
    endif()
    skein_test_properties(properties ${label} ${tests_NEEDS})

    if(suite IN_LIST suites_of_long_tests)
        set(grouping EACH_TEST)
    endif()
    string(
        APPEND registrations
        "discover(${grouping} PREFIX ${prefix} FILTER [[${filter}]]"
        " PROGRAM [[$<TARGET_FILE:${suite}_tests>]] OPTIONS ${option}"
        " PROPERTIES ${properties} ${tests_PROPERTIES})\n"
    )
    set(registrations "${registrations}" PARENT_SCOPE)
endfunction()

# Each folder with tests in it is a suite, and so is each folder of sqlite/, as sqlite_<folder>.
file(GLOB suites RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */*_test.cpp sqlite/*/*_test.cpp)
list(TRANSFORM suites REPLACE "^sqlite/" "sqlite_")
list(TRANSFORM suites REPLACE "/.*" "")
list(REMOVE_DUPLICATES suites)
set(suites_with_server crash faults memory postgres transfer)
set(suites_with_postgres ${suites_with_server} ${suites_of_each_engine} command model)
if(NOT TARGET skein::postgres)
    list(REMOVE_ITEM suites ${suites_with_server})
endif()
if(NOT TARGET skein_command)
    list(REMOVE_ITEM suites command crash)
endif()
foreach(suite IN LISTS suites)
    skein_suite(${suite})
endforeach()

foreach(suite api extension platform sqlite_file sqlite_operations)
    add_dependencies(${suite}_tests skein_extension)
endforeach()
# Like manual_database, a simulated process asks its engine whether a server still owes an answer.
target_include_directories(simulation_tests PRIVATE ${PROJECT_SOURCE_DIR}/src)
skein_test_program(skein_unloaded_watcher extension/unloaded_watcher_main.cpp ${CMAKE_DL_LIBS})
add_dependencies(extension_tests skein_unloaded_watcher)
if(skein_has_static_sqlite) # a program whose only SQLite is the one linked into it
    skein_test_program(
        private_sqlite_process support/other_process_main.cpp
        skein_test_platform ${SKEIN_STATIC_SQLITE} ${CMAKE_DL_LIBS} m
    )
    add_dependencies(extension_tests private_sqlite_process)
endif()
skein_register(extension NEEDS static_sqlite ONLY *WithASQLiteOfItsOwn)

# Long runs that try every fault or many seeds.
skein_register(extension EXTENDED ONLY ArbitraryCalls.* CallThatBreaksOff.*)
skein_register(model NIGHTLY ONLY *InManyRuns) # more seeds for what another test does

if(TARGET command_tests)
    target_link_libraries(command_tests PRIVATE util) # for pseudo-terminals
    add_dependencies(command_tests skein_command)
    set(needs_of_command sqlite3)
    skein_register(command NEEDS fish ONLY *InFish)
    skein_register(command NEEDS zsh ONLY *InZsh)
    skein_register(command NEEDS libpq postgres ONLY *OnPostgres*)
    skein_test(
        command.alerts EXTENDED NEEDS promtool
        COMMAND promtool test rules ${CMAKE_CURRENT_SOURCE_DIR}/command/alerts_test.yml
    )
endif()
if(TARGET command_tests AND TARGET skein_web AND TARGET skein_postgres)
    skein_test(
        command.interface EXTENDED NEEDS python restinio libpq BUILDS skein_command
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/command/interface_test.py $<TARGET_FILE:skein_command>
    )
endif()
if(TARGET command_tests AND TARGET skein_web)
    skein_test(
        command.services EXTENDED NEEDS python restinio systemd
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/command/services_test.py $<TARGET_FILE:skein_command>
    )
endif()
# At a process's exit, LeakSanitizer needs ptrace, and fails in the sandbox of the units.
if(TARGET command_tests AND TARGET skein_web AND NOT sanitized)
    skein_test(
        command.systemd NIGHTLY NEEDS python restinio
        COMMAND
            ${CMAKE_CURRENT_SOURCE_DIR}/command/systemd_test.py $<TARGET_FILE:skein_command>
            ${CMAKE_CURRENT_BINARY_DIR}/debian.tar
        PROPERTIES SKIP_RETURN_CODE 77
    )
endif()
if(TARGET crash_tests)
    skein_test_program(crash_service crash/service_main.cpp skein::postgres PostgreSQL::PostgreSQL)
    skein_test_program(crash_order crash/order_main.cpp skein::skein)
    add_dependencies(crash_tests crash_service crash_order skein_command)
endif()

if(TARGET skein::postgres)
    file(GLOB sources CONFIGURE_DEPENDS process/*.cpp process/postgres/*.cpp)
    skein_test_program(
        skein_postgres_process "${sources}"
        skein_test_platform skein::postgres PostgreSQL::PostgreSQL
    )
    skein_test_program( # see conformance/upgrade/README.md
        fill conformance/upgrade/fill_main.cpp skein::postgres PostgreSQL::PostgreSQL
    )

    skein_register( # thousands of round trips each
        threads NIGHTLY ENGINE postgres NEEDS postgres
        ONLY Conservation.* Shutdown.* JobConservation.*Two*
    )
    foreach(suite IN LISTS suites_of_each_engine)
        skein_register(${suite} EXTENDED ENGINE postgres NEEDS postgres)
    endforeach()
    if(skein_has_postgres AND skein_has_pgbouncer AND NOT sanitized AND NOT SKEIN_USE_BOOST_ASIO)
        foreach(suite conformance threads)
            skein_register(
                ${suite} NIGHTLY ENGINE pgbouncer PROPERTIES FIXTURES_REQUIRED postgres_pooler
            )
        endforeach()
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
            PROPERTIES LABELS server.nightly FIXTURES_SETUP postgres_pooler FIXTURES_REQUIRED postgres_server
        )
        set_tests_properties(
            postgres_server.stop_pooler
            PROPERTIES LABELS server.nightly FIXTURES_CLEANUP postgres_pooler FIXTURES_REQUIRED postgres_server
        )
    endif()
    skein_register(model NEEDS postgres ONLY *ByAServer)
endif()
set(full_effort PROPERTIES ENVIRONMENT SKEIN_EFFORT=4)
if(TARGET memory_tests)
    skein_register( # each of their attempts creates a schema
        memory NIGHTLY NEEDS postgres
        ONLY *FirstUse*/Server *Lock/Server *WaitingClaim/Server *Listener/Server *Tables/Server
            *Worker/Server *Relay/Server *Scheduler/Server
        ${full_effort}
    )
endif()
if(TARGET postgres_tests)
    add_dependencies(postgres_tests skein_postgres_process)
    # One test compares the signatures of the generated queries with what the server says.
    target_include_directories(postgres_tests PRIVATE ${private_includes})
    target_link_libraries(postgres_tests PRIVATE absl::strings)
    include(postgres/next_release/next_release.cmake)
    skein_register(postgres NEEDS postgres pgbouncer ONLY PostgresPooler.*)
    skein_register(postgres NEEDS postgres python ONLY PostgresTls.*)
endif()
if(TARGET faults_tests)
    # A server loads this library, and has no runtime for sanitizers.
    add_library(server_clock MODULE faults/server_clock_main.cpp)
    target_compile_options(server_clock PRIVATE -fno-sanitize=all)
    target_link_options(server_clock PRIVATE -fno-sanitize=all)
    add_dependencies(faults_tests server_clock)
    skein_register(faults NIGHTLY ONLY OddNumbersDeathTest.*) # it finds most under UBSan
    skein_register( # CI has the same tests with the longest jumps
        faults NIGHTLY NEEDS postgres
        ONLY *ServerClockJumpsLoseNothing/Second *ServerClockJumpsLoseNothing/Hour
            WildClock.LosesNothingOnAServer/Second WildClock.LosesNothingOnAServer/Hour
    )
endif()
if(TARGET postgres_tests AND TARGET skein_command AND NOT sanitized)
    skein_test(
        postgres.lint EXTENDED NEEDS postgres plpgsql_check psycopg BUILDS skein_command
        COMMAND
            ${SKEIN_PYTHON_WITH_PSYCOPG} ${CMAKE_CURRENT_SOURCE_DIR}/postgres/lint_test.py
            $<TARGET_FILE:skein_command> ${CMAKE_CURRENT_BINARY_DIR}/postgres_server
        PROPERTIES SKIP_REGULAR_EXPRESSION "OK .skipped"
    )
    skein_test(
        postgres.old_snapshot EXTENDED NEEDS postgres psycopg BUILDS skein_command
        COMMAND
            ${SKEIN_PYTHON_WITH_PSYCOPG} ${CMAKE_CURRENT_SOURCE_DIR}/postgres/old_snapshot_test.py
            $<TARGET_FILE:skein_command>
    )
    skein_test(
        postgres.sql_writers EXTENDED NEEDS postgres psycopg BUILDS skein_command
        COMMAND
            ${SKEIN_PYTHON_WITH_PSYCOPG} ${CMAKE_CURRENT_SOURCE_DIR}/postgres/sql_writers_test.py
            $<TARGET_FILE:skein_command>
    )
endif()
if(TARGET skein_command AND NOT sanitized)
    include(sql/sql.cmake)
endif()

foreach(suite IN LISTS suites)
    if(suite IN_LIST suites_of_each_engine)
        skein_register(${suite} ENGINE sqlite)
    elseif(suite IN_LIST suites_with_server)
        skein_register(${suite} NEEDS postgres)
    else()
        skein_register(${suite} NEEDS ${needs_of_${suite}})
    endif()
endforeach()

# skein_sweep(<suite> <arguments of skein_register>...)
#
# These tests try a sample of their faults or seeds in CI. They run again in full at night.
macro(skein_sweep suite)
    if(TARGET ${suite}_tests)
        skein_register(${suite} NIGHTLY ${ARGN} ${full_effort})
    endif()
endmacro()
skein_sweep(core ONLY */CronOracle.*)
skein_sweep(extension ONLY CallThatBreaksOff.*)
skein_sweep(faults ONLY FailingCall.* HostileFile.*Page* HostileFile.MayHaveOddValues*)
skein_sweep(
    memory NEEDS postgres ONLY *Opening/Server *Queue/Server *Transaction/Server *Transport/Server
)
skein_sweep(model NEEDS postgres ONLY *ByAServer)
skein_sweep(sqlite_store ONLY */HeldJobsWalk.*)

file(GENERATE OUTPUT registrations-$<CONFIG>.cmake CONTENT "${registrations}")
if(CMAKE_CONFIGURATION_TYPES)
    set(configuration [[${CTEST_CONFIGURATION_TYPE}]])
else()
    set(configuration ${CMAKE_BUILD_TYPE})
endif()
set_directory_properties(
    PROPERTIES TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/registrations-${configuration}.cmake
)

# A server for all tests that need one.
if(skein_has_postgres)
    foreach(step start stop)
        string(REPLACE start shared verb ${step})
        add_test(
            NAME postgres_server.${step}
            COMMAND postgres_server ${verb} ${CMAKE_CURRENT_BINARY_DIR}/postgres_server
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
add_subdirectory(extension/hosts)

# These run none of skein's code, or build it again: under a sanitizer they would add nothing.
if(NOT sanitized)
    include(checks.cmake)
    include(consumer.cmake)
    if(NOT SKEIN_USE_BOOST_ASIO)
        include(docs/docs.cmake)
        include(refusals/refusals.cmake)
    endif()
endif()
