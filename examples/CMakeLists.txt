add_compile_options("${skein_quick_option}")

# What all of them include, compiled once. clang does without, and notices a missing include.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT SKEIN_USE_BOOST_ASIO)
    file(CONFIGURE OUTPUT common.cpp CONTENT "")
    add_library(example_headers OBJECT ${CMAKE_CURRENT_BINARY_DIR}/common.cpp)
    target_link_libraries(example_headers PRIVATE skein_interface)
    target_precompile_headers(
        example_headers
        PRIVATE
            <skein/skein.hpp> <asio/co_spawn.hpp> <asio/io_context.hpp> <asio/steady_timer.hpp>
            <iostream> <nlohmann/json.hpp>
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
    if(TARGET example_headers AND name MATCHES "^[0-9]" AND NOT name MATCHES "first_program|postgres|traces")
        target_precompile_headers(${name} REUSE_FROM example_headers)
    endif()
    set_target_properties(
        ${name} PROPERTIES CXX_EXTENSIONS OFF RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
    )
endfunction()

if(SKEIN_USE_BOOST_ASIO)
    skein_example(boost_asio boost_asio/main.cpp)
    skein_test(
        example.boost_asio BUILDS boost_asio COMMAND boost_asio
        PROPERTIES
            PASS_REGULAR_EXPRESSION
            "^received {\"order\":17}\njob 1 is done\njob 2 waits for the next start\n$"
    )
    return() # the others include standalone Asio
endif()

# Each runs to its end by itself, and fails when something is not as it says. Some need more, below.
file(
    GLOB programs
    RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
    CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/[0-9][0-9]_*.cpp
)
list(FILTER programs EXCLUDE REGEX "first_program|metrics|traces|postgres|protobuf|dashboard")
foreach(program IN LISTS programs)
    cmake_path(GET program STEM name)
    skein_example(${name})
    skein_test(example.${name} EXTENDED BUILDS ${name} COMMAND ${name})
endforeach()

set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(server ${PROJECT_BINARY_DIR}/tests/postgres_server) # the one that ctest starts for the tests

# The one that the README shows whole. Its database lies where it is run.
skein_example(01_first_program)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/first)
skein_test(
    example.01_first_program NEEDS python BUILDS 01_first_program
    COMMAND ${here}/stop_after_output.py 2 $<TARGET_FILE:01_first_program>
    PROPERTIES
        WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/first
        PASS_REGULAR_EXPRESSION "a spinning wheel.*and wool for it"
)

# Its CMake package also asks for an HTTP server and a client, which the examples do not use.
find_library(SKEIN_PROMETHEUS_CPP prometheus-cpp-core)
if(SKEIN_PROMETHEUS_CPP)
    skein_example(24_metrics 24_metrics.cpp prometheus_observer.cpp)
    target_link_libraries(24_metrics PRIVATE ${SKEIN_PROMETHEUS_CPP})
    # prometheus-cpp prints the lines of a metric in any order.
    skein_test(
        example.24_metrics EXTENDED BUILDS 24_metrics
        COMMAND sh -c "\"$0\" | LC_ALL=C sort" $<TARGET_FILE:24_metrics>
        PROPERTIES
            PASS_REGULAR_EXPRESSION
            "\"acked\"[^}]*} 4.*\"dead\"[^}]*} 2.*\"retried\"[^}]*} 2.*sent_messages_total{[^}]*\"emails\"[^}]*} 6.*duration_seconds_count{[^}]*} 8.*batch_operations [01]\n"
    )
else()
    message(STATUS "examples/24_metrics is left out. It needs: apt-get install prometheus-cpp-dev")
endif()

# Debian 12 has no package of it. ./cmake/dev installs that of conda-forge for the nightly tests.
find_package(
    opentelemetry-cpp CONFIG QUIET
    COMPONENTS api sdk exporters_ostream PATHS ${PROJECT_BINARY_DIR}/opentelemetry
)
if(opentelemetry-cpp_FOUND)
    skein_example(25_traces)
    target_link_libraries(
        25_traces PRIVATE opentelemetry-cpp::trace opentelemetry-cpp::ostream_span_exporter
    )
    # The build of conda-forge needs the newer libstdc++ that lies beside it.
    target_link_directories(25_traces PRIVATE ${OPENTELEMETRY_CPP_LIBRARY_DIRS})
    skein_test(
        example.25_traces NIGHTLY NEEDS python BUILDS 25_traces
        COMMAND ${here}/check_trace.py $<TARGET_FILE:25_traces>
    )
else()
    message(STATUS "examples/25_traces is left out. It needs opentelemetry-cpp: see examples/README.md")
endif()

# It starts itself through /proc, and asks dpkg.
if(LINUX)
    file(GLOB sources CONFIGURE_DEPENDS package_log/*.cpp)
    skein_example(package_log ${sources})
    set_target_properties(package_log PROPERTIES UNITY_BUILD_BATCH_SIZE 0) # all in one
    set(sample ${here}/package_log/sample.log)
    skein_test(example.package_log BUILDS package_log COMMAND package_log ${sample})
    skein_test(
        example.package_log.input_and_end
        COMMAND ${here}/package_log/test.sh $<TARGET_FILE:package_log> ${sample}
    )

    if(TARGET skein::postgres)
        target_link_libraries(package_log PRIVATE skein::postgres)
        skein_test(
            example.package_log.postgres EXTENDED NEEDS postgres
            COMMAND
                sh -c "exec \"$0\" --db \"$(cat '${server}')\" \"$1\"" $<TARGET_FILE:package_log>
                ${sample}
        )
    endif()
endif()

if(TARGET skein::postgres)
    skein_example(26_postgres)
    target_link_libraries(26_postgres PRIVATE skein::postgres)
    skein_test(
        example.26_postgres EXTENDED NEEDS postgres BUILDS 26_postgres
        COMMAND sh -c "SKEIN_SERVER=\"$(cat '${server}')\" exec \"$0\"" $<TARGET_FILE:26_postgres>
        PROPERTIES PASS_REGULAR_EXPRESSION "sent to ann@example.org\n.*sent to ben@example.org\n"
    )
endif()

if(TARGET skein::web)
    # Its test reads some pages.
    skein_example(27_dashboard)
    target_link_libraries(27_dashboard PRIVATE skein::web)
    skein_test(
        example.27_dashboard EXTENDED NEEDS python BUILDS 27_dashboard
        COMMAND ${PROJECT_SOURCE_DIR}/tests/web/mounted_test.py $<TARGET_FILE:27_dashboard>
    )
endif()

if(TARGET skein::web AND SKEIN_PROMETHEUS_CPP)
    # RESTinio's own target defines macros that change Asio, which the library was built without.
    find_package(fmt REQUIRED)
    file(GLOB sources CONFIGURE_DEPENDS server/*.cpp)
    skein_example(server prometheus_observer.cpp ${sources})
    target_link_libraries(server PRIVATE fmt::fmt ${SKEIN_HTTP_PARSER} ${SKEIN_PROMETHEUS_CPP})
    skein_test(
        example.server EXTENDED NEEDS python BUILDS server
        COMMAND ${here}/server/test.py $<TARGET_FILE:server>
        PROPERTIES WORKING_DIRECTORY ${here}
    )
else()
    message(STATUS "examples/applications/server is left out. It needs: apt-get install librestinio-dev prometheus-cpp-dev")
endif()

find_library(SKEIN_LIBMOSQUITTO mosquitto)
if(LINUX AND SKEIN_LIBMOSQUITTO)
    add_subdirectory(store_and_forward)
else()
    message(STATUS "examples/applications/store_and_forward is left out. It needs Linux, and: apt-get install libmosquitto-dev")
endif()

find_package(Protobuf QUIET)
if(Protobuf_FOUND AND Protobuf_PROTOC_EXECUTABLE)
    protobuf_generate_cpp(image_sources image_headers images.proto)
    set_source_files_properties(
        ${image_sources} PROPERTIES COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON
    )
    skein_example(30_protobuf 30_protobuf.cpp ${image_sources})
    target_include_directories(30_protobuf SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
    target_link_libraries(30_protobuf PRIVATE protobuf::libprotobuf)
    set_target_properties(30_protobuf PROPERTIES UNITY_BUILD OFF) # the generated code has warnings
    skein_test(
        example.30_protobuf EXTENDED NEEDS python BUILDS 30_protobuf
        COMMAND ${here}/read_bytes.py $<TARGET_FILE:30_protobuf>
    )
else()
    message(
        STATUS "examples/30_protobuf is left out. It needs protobuf: "
               "apt-get install libprotobuf-dev protobuf-compiler"
    )
endif()

# Shell programs over the command.
if(TARGET skein_command)
    skein_test(
        example.shell BUILDS skein_command
        COMMAND ${here}/shell/test.sh $<TARGET_FILE_DIR:skein_command>
    )
endif()
