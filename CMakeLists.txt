cmake_minimum_required(VERSION 4.4)

project(
    skein
    VERSION 1.0.0
    DESCRIPTION "Durable queues in a SQLite file, awaited by coroutines"
    LANGUAGES CXX
)
set(skein_full_version ${PROJECT_VERSION}-rc.4) # a final release has no suffix
# For Debian and pkg-config, a release candidate sorts before its release only with a tilde.
string(REPLACE "-" "~" skein_package_version ${skein_full_version})

if(NOT LINUX)
    message(FATAL_ERROR "skein is for Linux, and cannot be built for ${CMAKE_SYSTEM_NAME}.")
endif()
try_compile(
    skein_has_recent_compiler
    SOURCE_FROM_CONTENT compiler.cpp
        "#include \"${PROJECT_SOURCE_DIR}/include/skein/detail/old_compiler.hpp\"\nint main() {}\n"
    NO_CACHE
)
if(NOT skein_has_recent_compiler)
    message(
        FATAL_ERROR
        "skein needs GCC 16 or newer, or clang 22 or newer with the libstdc++ of GCC 16. "
        "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}, and either it or its "
        "standard library is not one of them. Get a newer compiler as skein's README.md shows, name "
        "it in the environment variable CXX, and use a new build folder."
    )
endif()

option(SKEIN_BUILD_EXTENSION "Build the loadable extension" ${PROJECT_IS_TOP_LEVEL})
option(SKEIN_INSTALL "Install the library, its headers and its packages" ${PROJECT_IS_TOP_LEVEL})
option(SKEIN_DEBIAN_PACKAGES "Let cpack make Debian packages of what is installed" OFF)
option(SKEIN_USE_BOOST_ASIO "Build on Boost.Asio instead of standalone Asio" OFF)
option(SKEIN_FETCH_DEPENDENCIES "Download the libraries that are not found" ON)
set(has_libpq OFF) # a project around skein may have found libpq for itself
if(PROJECT_IS_TOP_LEVEL)
    find_package(PostgreSQL QUIET)
    find_package(CLI11 2.1 QUIET)
    set(has_libpq ${PostgreSQL_FOUND})
endif()
option(SKEIN_BUILD_POSTGRES "Build skein::postgres, which needs libpq" ${has_libpq})
option(SKEIN_BUILD_COMMAND "Build the program skein, which needs CLI11" ${CLI11_FOUND})
# The default of SKEIN_BUILD_WEB depends on Asio, so cmake/dependencies.cmake declares it.

if(PROJECT_IS_TOP_LEVEL AND NOT SKEIN_BUILD_POSTGRES AND NOT has_libpq)
    message(STATUS "skein::postgres is left out. It needs libpq (libpq-dev).")
endif()
if(SKEIN_USE_BOOST_ASIO AND (SKEIN_BUILD_COMMAND OR SKEIN_BUILD_WEB))
    message(STATUS "The program skein and skein::web are left out. They need standalone Asio.")
    set(SKEIN_BUILD_COMMAND OFF)
    set(SKEIN_BUILD_WEB OFF)
elseif(PROJECT_IS_TOP_LEVEL AND NOT SKEIN_BUILD_COMMAND AND NOT CLI11_FOUND)
    message(STATUS "The program skein is left out. It needs CLI11 2.1 or newer (libcli11-dev).")
endif()

if(NOT PROJECT_IS_TOP_LEVEL)
    include(cmake/declared_by_parent.cmake) # before skein's own settings, which must not reach them
endif()

# The public headers need only C++20, so the targets ask no more of the programs that link them.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)

# skein has no modules. A project around it may have turned on the search for them, which is slow.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)

# Many sources at a time compile several times as fast. A project around skein keeps its own way.
if(NOT DEFINED CMAKE_UNITY_BUILD)
    set(CMAKE_UNITY_BUILD ON)
    # g++ takes the sources for headers then, in which an anonymous namespace would be a mistake.
    add_compile_options($<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

# When g++ optimizes at link time, it may report faults that do not exist: in std::string and
# std::optional, and for a coroutine in a header, whose frame has other names in each source.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
    add_link_options($<$<CXX_COMPILER_ID:GNU>:-Wno-error>)
endif()

# Without this, `stat` and `open` fail on a 32-bit system for files over 2 GiB and for large inode
# numbers. No type in skein's headers depends on it.
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
    add_compile_definitions(_FILE_OFFSET_BITS=64)
endif()

include(GenerateExportHeader)
include(GNUInstallDirs)
include(cmake/dependencies.cmake)
include(cmake/embed_sql.cmake)
include(cmake/static_runtime.cmake)

# The Abseil of Debian 12 includes <ciso646>, which has a #warning since g++ 15.
if(absl_VERSION VERSION_LESS 20240722)
    add_compile_options(-Wno-cpp)
endif()

# Each folder is one object file, so a linker could otherwise leave out nothing of it.
set(droppable_sections "$<$<NOT:$<CONFIG:Debug>>:-ffunction-sections;-fdata-sections>")

# Where the sources find each other's headers, and those that are made from .sql files.
set(private_includes ${PROJECT_SOURCE_DIR}/src ${PROJECT_BINARY_DIR}/embedded)

# Static or shared: BUILD_SHARED_LIBS decides.
add_library(skein)
add_library(skein::skein ALIAS skein)

# Nearly every public header includes this one, so it brings the check of the compiler.
set(compiler_check "\n#include <skein/detail/old_compiler.hpp>\n")
generate_export_header(
    skein EXPORT_FILE_NAME generated/skein/export.hpp CUSTOM_CONTENT_FROM_VARIABLE compiler_check
)
include(cmake/built_asio.cmake)
# From the folder, so that no header can be left out of the package.
file(GLOB_RECURSE public_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/skein/*.hpp)
set(web_headers ${public_headers})
list(FILTER web_headers INCLUDE REGEX "/skein/web/")
list(REMOVE_ITEM public_headers ${web_headers})
target_sources(
    skein
    PUBLIC
        FILE_SET HEADERS
        BASE_DIRS include
        FILES ${public_headers}
    PUBLIC
        FILE_SET generated_headers
        TYPE HEADERS
        BASE_DIRS ${PROJECT_BINARY_DIR}/generated
        FILES ${PROJECT_BINARY_DIR}/generated/skein/export.hpp ${skein_built_asio_header}
)
add_subdirectory(src)
if(SKEIN_BUILD_EXTENSION)
    add_subdirectory(src/extension)
endif()

get_target_property(skein_type skein TYPE)
if(skein_type STREQUAL STATIC_LIBRARY)
    target_compile_definitions(skein PUBLIC SKEIN_STATIC_DEFINE)
    target_link_options(skein INTERFACE LINKER:--gc-sections)
endif()

if(SKEIN_USE_BOOST_ASIO)
    target_compile_definitions(skein PUBLIC SKEIN_USE_BOOST_ASIO)
endif()

target_compile_features(skein PUBLIC cxx_std_20)
target_compile_options(skein PRIVATE "${droppable_sections}")
target_include_directories(skein PRIVATE ${private_includes})
# One compiler builds without it, so that a source that forgets an include is noticed.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(skein PRIVATE <precompiled.hpp>)
endif()
target_link_libraries(
    skein
    PUBLIC ${skein_asio} SQLiteCpp SQLite::SQLite3 nlohmann_json::nlohmann_json
    PRIVATE absl::inlined_vector absl::strings absl::time
)
# A program that uses SQLiteCpp itself has its own: a shared skein hides the static one in it.
target_link_options(skein PRIVATE LINKER:--exclude-libs,ALL)
set_target_properties(
    skein
    PROPERTIES
        CXX_VISIBILITY_PRESET hidden
        VISIBILITY_INLINES_HIDDEN ON
        # A static skein may end up in somebody's shared library.
        POSITION_INDEPENDENT_CODE ON
        VERIFY_INTERFACE_HEADER_SETS ON
        VERSION ${PROJECT_VERSION}
        # Only a patch release keeps the ABI.
        SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
)

if(SKEIN_BUILD_POSTGRES)
    if(skein_type STREQUAL SHARED_LIBRARY)
        # skein::postgres uses classes of skein that no public header shows.
        set_target_properties(skein PROPERTIES CXX_VISIBILITY_PRESET default)
        target_compile_options(
            skein PRIVATE $<$<CXX_COMPILER_ID:GNU>:-fno-semantic-interposition>
        )
        set(exports ${PROJECT_SOURCE_DIR}/src/exports.map)
        target_link_options(skein PRIVATE LINKER:--version-script=${exports})
        set_target_properties(skein PROPERTIES LINK_DEPENDS ${exports})
    endif()
    add_subdirectory(src/postgres)
endif()

if(SKEIN_BUILD_WEB)
    add_subdirectory(src/web)
endif()

if(SKEIN_BUILD_COMMAND)
    add_subdirectory(src/command)
endif()

if(SKEIN_INSTALL)
    include(cmake/install.cmake)
endif()
if(SKEIN_DEBIAN_PACKAGES)
    include(cmake/packages.cmake)
endif()

if(PROJECT_IS_TOP_LEVEL)
    file(STRINGS include/skein/version.hpp version_line REGEX "define SKEIN_VERSION_STRING")
    if(NOT version_line MATCHES "\"${skein_full_version}\"")
        message(FATAL_ERROR "include/skein/version.hpp and CMakeLists.txt disagree")
    endif()

    option(SKEIN_BUILD_TESTS "Build the tests (GoogleTest)" OFF)
    option(SKEIN_BUILD_EXAMPLES "Build the examples" OFF)
    option(SKEIN_BUILD_BENCHMARKS "Build the benchmarks (Google Benchmark)" OFF)
    option(SKEIN_BUILD_FUZZERS "Build for the fuzzers alone (clang, with the tests)" OFF)

    # What a user of skein compiles with, without the library itself.
    add_library(skein_interface INTERFACE)
    add_dependencies(skein_interface skein_built_asio)
    target_compile_definitions(
        skein_interface INTERFACE $<TARGET_PROPERTY:skein,INTERFACE_COMPILE_DEFINITIONS>
    )
    target_include_directories(
        skein_interface INTERFACE $<TARGET_PROPERTY:skein,INTERFACE_INCLUDE_DIRECTORIES>
    )
    target_link_libraries(skein_interface INTERFACE $<TARGET_PROPERTY:skein,LINK_LIBRARIES>)

    # The same objects in an archive of their own, for tests of what a shared skein hides.
    # Link this or skein::skein, never both.
    add_library(skein_internals STATIC EXCLUDE_FROM_ALL $<TARGET_OBJECTS:skein>)
    set_target_properties(skein_internals PROPERTIES LINKER_LANGUAGE CXX)
    target_include_directories(skein_internals INTERFACE ${private_includes})
    target_link_libraries(skein_internals PUBLIC skein_interface)

    include(cmake/suites.cmake)
    if(SKEIN_BUILD_TESTS)
        enable_testing()
        add_subdirectory(tests)
    endif()
    if(SKEIN_BUILD_EXAMPLES)
        add_subdirectory(examples)
        if(SKEIN_BUILD_TESTS)
            add_subdirectory(tests/example)
        endif()
    endif()
    if(SKEIN_BUILD_BENCHMARKS)
        add_subdirectory(benchmarks)
    endif()
endif()
