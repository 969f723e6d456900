find_package(benchmark QUIET)
if(NOT benchmark_FOUND)
    message(FATAL_ERROR "Google Benchmark was not found. Debian: apt-get install libbenchmark-dev")
endif()

add_custom_target(skein_benchmarks)

# skein_benchmark(<name> [<sources>...])
#
# Adds the program <name>, built from <name>.cpp unless sources are given. It uses the library as
# any program does.
function(skein_benchmark name)
    set(sources ${ARGN})
    if(NOT sources)
        set(sources ${name}.cpp)
    endif()
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE benchmark::benchmark_main skein::skein)
    set_target_properties(
        ${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}
    )
    add_dependencies(skein_benchmarks ${name})
endfunction()

# skein_client(<path> <library>): a program that a script starts, and `./cmake/dev bench` does not.
function(skein_client path library)
    cmake_path(GET path FILENAME name)
    add_executable(${name} ${path}.cpp)
    target_link_libraries(${name} PRIVATE ${library})
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY clients)
endfunction()

skein_client(smallest_program skein::skein)
skein_client(soak_service skein::skein)
skein_benchmark(throughput throughput.cpp support/plain_loop.cpp)
skein_benchmark(
    queue_flatness queue_flatness.cpp support/crowded_queue.cpp support/fill_file.cpp
)
skein_benchmark(
    transport_flatness transport_flatness.cpp support/crowded_file.cpp support/fill_file.cpp
)
skein_benchmark(notify_latency notify_latency.cpp support/child.cpp)
skein_benchmark(wake_latency wake_latency.cpp support/child.cpp support/plain_loop.cpp)
skein_benchmark(idle_waiters idle_waiters.cpp support/child.cpp)
skein_benchmark(bytes_written)
skein_benchmark(first_commits)
skein_benchmark(waiting_queues)
skein_benchmark(loop_stall)
skein_benchmark(observer)
skein_benchmark(process_fairness process_fairness.cpp support/child.cpp)
skein_benchmark(worker)

if(TARGET skein::postgres)
    skein_benchmark(postgres postgres.cpp support/child.cpp support/plain_loop.cpp support/raw_server.cpp)
    skein_benchmark(backlog)
    skein_benchmark(features)
    skein_benchmark(groups)
    skein_benchmark(service service.cpp support/child.cpp)
    skein_benchmark(verbs verbs.cpp support/verb_list.cpp)
    skein_benchmark(workflows)
    add_dependencies(features skein_extension)
    target_compile_definitions(features PRIVATE SKEIN_EXTENSION="$<TARGET_FILE:skein_extension>")
    foreach(name backlog features groups postgres service verbs workflows)
        target_link_libraries(${name} PRIVATE skein::postgres PostgreSQL::PostgreSQL)
        target_compile_definitions(
            ${name} PRIVATE SKEIN_POSTGRES_SERVER="${PROJECT_SOURCE_DIR}/tests/postgres_server"
        )
    endforeach()
    skein_client(scale_client skein::postgres)
    skein_client(peers/service_client skein::postgres)
    add_library(slow_disk MODULE peers/slow_disk.cpp)
    set_target_properties(slow_disk PROPERTIES LIBRARY_OUTPUT_DIRECTORY clients PREFIX "")
    add_dependencies(service_client slow_disk)
endif()
