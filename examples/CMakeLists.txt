# What all of them include, compiled once. clang does without, and notices a missing include.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    file(CONFIGURE OUTPUT common.cpp CONTENT "")
    add_library(example_headers OBJECT ${CMAKE_CURRENT_BINARY_DIR}/common.cpp)
    target_link_libraries(example_headers PRIVATE skein_interface)
    target_precompile_headers(
        example_headers PRIVATE <skein/skein.hpp> <asio/co_spawn.hpp> <asio/io_context.hpp>
    )
    set_target_properties(example_headers PROPERTIES CXX_EXTENSIONS OFF)
endif()

# skein_example(<name> [<sources>...]): the program <name>, from <name>.cpp unless told otherwise.
function(skein_example name)
    set(sources ${ARGN})
    if(NOT sources)
        set(sources ${name}.cpp)
    endif()
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE skein::skein)
    if(TARGET example_headers AND name MATCHES "^[0-9]")
        target_precompile_headers(${name} REUSE_FROM example_headers)
    endif()
    # g++ 12 takes a std::stop_source for uninitialized when it compiles with -Og.
    target_compile_options(
        ${name} PRIVATE $<$<AND:$<CXX_COMPILER_ID:GNU>,$<CONFIG:Debug>>:-Wno-maybe-uninitialized>
    )
    set_target_properties(
        ${name} PROPERTIES CXX_EXTENSIONS OFF RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
    )
endfunction()

# Each runs to its end by itself, and fails when something is not as it says. Five need more, below.
file(
    GLOB programs
    RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
    CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/[0-9][0-9]_*.cpp
)
list(FILTER programs EXCLUDE REGEX "first_program|metrics|traces|postgres|dashboard")
foreach(program IN LISTS programs)
    cmake_path(GET program STEM name)
    skein_example(${name})
    add_test(NAME example.${name} COMMAND ${name})
    set_tests_properties(example.${name} PROPERTIES LABELS example TIMEOUT 60)
endforeach()

# The one that the README shows whole. Its database lies where it is run.
skein_example(01_first_program)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/first)
add_test(
    NAME example.01_first_program
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/stop_after_output.py 2 $<TARGET_FILE:01_first_program>
)
set_tests_properties(
    example.01_first_program
    PROPERTIES
        LABELS example
        TIMEOUT 60
        WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/first
        PASS_REGULAR_EXPRESSION "a spinning wheel\n.*and wool for it\n"
)

# What it prints is what it is about.
skein_example(24_metrics 24_metrics.cpp prometheus_observer.cpp)
add_test(NAME example.24_metrics COMMAND 24_metrics)
set_tests_properties(
    example.24_metrics
    PROPERTIES
        LABELS example
        TIMEOUT 60
        PASS_REGULAR_EXPRESSION
        "messaging_client_sent_messages_total{[^}]*=\"emails\"} 6.*outcome=\"acked\"} 4.*outcome=\"dead\"} 2.*outcome=\"retried\"} 2.*messaging_process_duration_seconds_count{[^}]*=\"emails\"} 8.*batch_operations [01]\n"
)

if(TARGET skein::postgres)
    skein_example(
        package_log
        package_log/comparison.cpp
        package_log/demo.cpp
        package_log/dpkg_query.cpp
        package_log/ledger.cpp
        package_log/log_file.cpp
        package_log/log_line.cpp
        package_log/main.cpp
        package_log/progress_bar.cpp
        package_log/publisher.cpp
        package_log/report.cpp
        package_log/storage.cpp
        package_log/terminal.cpp
        package_log/worker.cpp
        package_log/worker_process.cpp
    )
    target_link_libraries(package_log PRIVATE skein::postgres)
    add_test(
        NAME example.package_log
        COMMAND package_log ${CMAKE_CURRENT_SOURCE_DIR}/package_log/sample.log
    )
    add_test(
        NAME example.package_log.input_and_end
        COMMAND
            ${CMAKE_CURRENT_SOURCE_DIR}/package_log/test.sh $<TARGET_FILE:package_log>
            ${CMAKE_CURRENT_SOURCE_DIR}/package_log/sample.log
    )
    # On the server that ctest starts for the tests.
    set(server ${PROJECT_BINARY_DIR}/tests/postgres_server)
    add_test(
        NAME example.package_log.postgres
        COMMAND
            sh -c "exec \"$0\" --db \"$(cat '${server}')\" \"$1\"" $<TARGET_FILE:package_log>
            ${CMAKE_CURRENT_SOURCE_DIR}/package_log/sample.log
    )
    set_tests_properties(
        example.package_log example.package_log.input_and_end example.package_log.postgres
        PROPERTIES LABELS example TIMEOUT 300
    )
    set_tests_properties(example.package_log.postgres PROPERTIES FIXTURES_REQUIRED postgres_server)
endif()

# RESTinio's own target defines macros that change Asio, which the library was built without.
find_package(restinio QUIET)
find_package(fmt QUIET)
find_library(http_parser http_parser)
if(TARGET skein_web AND restinio_FOUND AND fmt_FOUND AND http_parser)
    skein_example(
        server
        prometheus_observer.cpp
        server/http_front.cpp
        server/mailer.cpp
        server/main.cpp
        server/orders.cpp
    )
    target_link_libraries(server PRIVATE fmt::fmt ${http_parser})
    add_test(NAME example.server COMMAND server/test.py $<TARGET_FILE:server>)
    set_tests_properties(
        example.server PROPERTIES LABELS example TIMEOUT 300
                                  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    )
else()
    message(STATUS "examples/server is left out. It needs RESTinio: apt-get install librestinio-dev")
endif()

find_package(Boost QUIET)
if(Boost_FOUND)
    skein_example(boost_asio boost_asio/emails.cpp boost_asio/main.cpp)
    target_link_libraries(boost_asio PRIVATE Boost::headers)
    set_target_properties(boost_asio PROPERTIES UNITY_BUILD OFF) # each source has its own Asio
    add_test(NAME example.boost_asio COMMAND boost_asio)
    set_tests_properties(example.boost_asio PROPERTIES LABELS example TIMEOUT 60)
else()
    message(STATUS "examples/boost_asio is left out. It needs Boost: apt-get install libboost-dev")
endif()

# Both spans belong to one trace, and the second is a child of the first.
skein_example(25_traces)
add_test(NAME example.25_traces COMMAND 25_traces)
set_tests_properties(
    example.25_traces
    PROPERTIES
        LABELS example
        TIMEOUT 60
        PASS_REGULAR_EXPRESSION
        "send receipts trace=[0-9a-f]+ span=[0-9a-f]+ parent= .*process receipts trace=[0-9a-f]+ span=[0-9a-f]+ parent=[0-9a-f]+ "
)

# On the server that ctest starts for the tests.
if(TARGET skein::postgres)
    skein_example(26_postgres)
    target_link_libraries(26_postgres PRIVATE skein::postgres)
    add_test(
        NAME example.26_postgres
        COMMAND
            sh -c "SKEIN_SERVER=\"$(cat '${PROJECT_BINARY_DIR}/tests/postgres_server')\" exec \"$0\""
            $<TARGET_FILE:26_postgres>
    )
    set_tests_properties(
        example.26_postgres
        PROPERTIES
            LABELS example
            TIMEOUT 60
            FIXTURES_REQUIRED postgres_server
            PASS_REGULAR_EXPRESSION "sent to ann@example.org\n.*sent to ben@example.org\n"
    )
endif()

# Its test reads some pages.
if(TARGET skein::web)
    skein_example(27_dashboard)
    target_link_libraries(27_dashboard PRIVATE skein::web)
    add_test(
        NAME example.27_dashboard
        COMMAND ${PROJECT_SOURCE_DIR}/tests/web/mounted_test.py $<TARGET_FILE:27_dashboard>
    )
    set_tests_properties(example.27_dashboard PROPERTIES LABELS example TIMEOUT 60)
endif()

# Shell programs over the command.
if(TARGET skein_command)
    add_test(
        NAME example.shell
        COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shell/test.sh $<TARGET_FILE_DIR:skein_command>
    )
    set_tests_properties(example.shell PROPERTIES LABELS example TIMEOUT 120)
endif()
