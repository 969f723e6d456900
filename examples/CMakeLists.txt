# An example whose library is missing is left out. README.md says what each one needs.

add_compile_options("${skein_quick_option}")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
link_libraries(skein::skein)

# skein_example(<folder>/<name>.cpp [<libraries>...]) builds the program example_<name>.
function(skein_example source)
    cmake_path(GET source STEM name)
    add_executable(example_${name} ${source})
    target_link_libraries(example_${name} PRIVATE ${ARGN})
endfunction()

if(SKEIN_USE_BOOST_ASIO)
    skein_example(embedding/boost_asio.cpp)
    return() # the other examples include standalone Asio
endif()

file(GLOB sources CONFIGURE_DEPENDS *.cpp embedding/*.cpp jobs/*.cpp messages/*.cpp)
list(FILTER sources EXCLUDE REGEX "/(boost_asio|protobuf)\\.cpp$")
foreach(source IN LISTS sources)
    skein_example(${source})
endforeach()
# A program that uses skein needs only C++20.
set_target_properties(example_first_program PROPERTIES CXX_STANDARD 20)
skein_example(operations/maintenance.cpp)
skein_example(operations/queue_control.cpp)
skein_example(operations/repairs.cpp)
skein_example(operations/several_databases.cpp)

if(TARGET skein::postgres)
    skein_example(operations/postgres.cpp skein::postgres)
endif()
if(TARGET skein::web)
    skein_example(operations/dashboard.cpp skein::web)
endif()

find_package(Protobuf QUIET)
if(Protobuf_FOUND AND Protobuf_PROTOC_EXECUTABLE)
    protobuf_generate_cpp(image_sources image_headers jobs/images.proto)
    set_source_files_properties( # the generated code has warnings
        ${image_sources} PROPERTIES COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON
    )
    skein_example(jobs/protobuf.cpp protobuf::libprotobuf)
    target_sources(example_protobuf PRIVATE ${image_sources})
    target_include_directories(example_protobuf SYSTEM PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
else()
    message(STATUS "example_protobuf is left out. It needs libprotobuf-dev and protobuf-compiler.")
endif()

# The CMake package of prometheus-cpp also asks for an HTTP server and a client, which are not used.
find_library(SKEIN_PROMETHEUS_CPP prometheus-cpp-core)
if(SKEIN_PROMETHEUS_CPP)
    skein_example(operations/metrics.cpp ${SKEIN_PROMETHEUS_CPP})
    target_sources(example_metrics PRIVATE operations/prometheus_observer.cpp)
else()
    message(STATUS "example_metrics is left out. It needs prometheus-cpp-dev.")
endif()

find_package(
    opentelemetry-cpp CONFIG QUIET
    COMPONENTS api sdk exporters_ostream PATHS ${PROJECT_BINARY_DIR}/opentelemetry
)
if(opentelemetry-cpp_FOUND)
    skein_example(
        operations/traces.cpp opentelemetry-cpp::trace opentelemetry-cpp::ostream_span_exporter
    )
    # conda-forge's build needs the newer libstdc++ that is installed beside it.
    target_link_directories(example_traces PRIVATE ${OPENTELEMETRY_CPP_LIBRARY_DIRS})
else()
    message(STATUS "example_traces is left out. It needs opentelemetry-cpp: see examples/README.md.")
endif()

add_subdirectory(applications)
