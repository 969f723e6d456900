# The tests of the examples. An example that was left out of the build has no test.

add_compile_options("${skein_quick_option}")
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(server_file ${PROJECT_BINARY_DIR}/tests/postgres_server) # has the address of ctest's server

# skein_example_test(<program> <arguments of skein_test>...)
function(skein_example_test program)
    if(TARGET ${program})
        string(REGEX REPLACE "^example_" "" name ${program})
        skein_test(example.${name} BUILDS ${program} ${ARGN})
    endif()
endfunction()

if(SKEIN_USE_BOOST_ASIO)
    skein_example_test(
        example_boost_asio NEEDS python
        COMMAND ${here}/output_test.py boost_asio $<TARGET_FILE:example_boost_asio>
    )
    return()
endif()

get_directory_property(programs DIRECTORY ${PROJECT_SOURCE_DIR}/examples BUILDSYSTEM_TARGETS)
list(REMOVE_ITEM programs example_first_program example_postgres example_traces)

# Compiles the common headers once. clang does without this, and so notices a missing include.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    file(CONFIGURE OUTPUT common.cpp CONTENT "")
    add_library(example_headers OBJECT ${CMAKE_CURRENT_BINARY_DIR}/common.cpp)
    target_link_libraries(example_headers PRIVATE skein_interface)
    target_precompile_headers(
        example_headers
        PRIVATE
            <skein/skein.hpp> <asio/co_spawn.hpp> <asio/io_context.hpp> <asio/steady_timer.hpp>
            <iostream> <nlohmann/json.hpp>
    )
    foreach(program IN LISTS programs)
        target_precompile_headers(${program} REUSE_FROM example_headers)
    endforeach()
endif()

list(REMOVE_ITEM programs example_dashboard example_protobuf)
foreach(program IN LISTS programs)
    skein_example_test(
        ${program} EXTENDED NEEDS python
        COMMAND ${here}/output_test.py ${program} $<TARGET_FILE:${program}>
    )
endforeach()

skein_example_test(
    example_first_program NEEDS python
    COMMAND
        ${here}/output_test.py first_program
        ${here}/stop_after_output.py 1 $<TARGET_FILE:example_first_program>
)
skein_example_test(
    example_postgres EXTENDED NEEDS postgres python
    COMMAND
        sh -c "SKEIN_SERVER=\"$(cat '${server_file}') options=-csearch_path=public\" exec \"$0\" postgres \"$1\""
        ${here}/output_test.py $<TARGET_FILE:example_postgres>
)
skein_example_test(
    example_dashboard EXTENDED NEEDS python
    COMMAND ${here}/../web/embedded_test.py $<TARGET_FILE:example_dashboard>
)
skein_example_test(
    example_protobuf EXTENDED NEEDS python
    COMMAND ${here}/protobuf_test.py $<TARGET_FILE:example_protobuf>
)
skein_example_test(
    example_traces NIGHTLY NEEDS python COMMAND ${here}/traces_test.py $<TARGET_FILE:example_traces>
)
skein_example_test(server EXTENDED NEEDS python COMMAND ${here}/server_test.py $<TARGET_FILE:server>)

if(TARGET package_log)
    set(sample ${PROJECT_SOURCE_DIR}/examples/applications/package_log/sample.log)
    skein_example_test(package_log COMMAND package_log ${sample})
    skein_test(
        example.package_log.input_and_end
        COMMAND ${here}/package_log_test.sh $<TARGET_FILE:package_log> ${sample}
    )
    if(TARGET skein::postgres)
        skein_test(
            example.package_log.postgres EXTENDED NEEDS postgres
            COMMAND
                sh -c "exec \"$0\" --db \"$(cat '${server_file}')\" \"$1\""
                $<TARGET_FILE:package_log> ${sample}
        )
    endif()
endif()

if(TARGET store_and_forward)
    add_executable(simulated_device simulated_device_main.cpp)
    target_link_libraries(simulated_device PRIVATE skein::skein forwarding_agent skein_test_support)
    skein_test(
        example.store_and_forward EXTENDED NEEDS mosquitto python
        BUILDS store_and_forward simulated_device
        COMMAND
            ${here}/store_and_forward_test.py $<TARGET_FILE:store_and_forward>
            $<TARGET_FILE:simulated_device> ${SKEIN_MOSQUITTO}
        PROPERTIES SKIP_RETURN_CODE 77
    )
endif()

if(TARGET skein_command)
    skein_test(
        example.shell EXTENDED BUILDS skein_command
        COMMAND ${here}/shell_test.sh $<TARGET_FILE_DIR:skein_command>
    )
endif()
