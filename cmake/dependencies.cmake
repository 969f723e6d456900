# Finds what the chosen parts need, and names everything that is missing in one message.

set(skein_missing "")

# A macro, because find_package must set its variables where the caller sees them.
macro(skein_find_package name version debian_package)
    find_package(${name} ${version} QUIET)
    if(NOT ${name}_FOUND AND "${version}" STREQUAL "")
        string(APPEND skein_missing "  ${name} (${debian_package})\n")
    elseif(NOT ${name}_FOUND)
        string(APPEND skein_missing "  ${name} ${version} or newer (${debian_package})\n")
    endif()
endmacro()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})

# A project that takes skein with add_subdirectory links these targets from outside this folder.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)

skein_find_package(Asio 1.22 libasio-dev)
skein_find_package(SQLite3 3.40 libsqlite3-dev)
skein_find_package(SQLiteCpp 3.2 libsqlitecpp-dev)
skein_find_package(nlohmann_json 3.11 nlohmann-json3-dev)
# Of any version: its releases are dates, and to CMake none of them can stand in for another.
skein_find_package(absl "" libabsl-dev)
if(SKEIN_BUILD_POSTGRES)
    skein_find_package(PostgreSQL "" libpq-dev)
endif()
if(SKEIN_BUILD_COMMAND)
    skein_find_package(CLI11 2.1 libcli11-dev)
endif()

set(skein_missing_tools "")
if(PROJECT_IS_TOP_LEVEL AND SKEIN_BUILD_TESTS)
    skein_find_package(GTest "" libgtest-dev)
    if(NOT TARGET GTest::gmock)
        string(APPEND skein_missing "  GoogleMock (libgmock-dev)\n")
    endif()
    include(${PROJECT_SOURCE_DIR}/tests/tools.cmake)
endif()

if(skein_missing)
    if(skein_missing_tools)
        string(APPEND skein_missing "Only some of the tests need:\n${skein_missing_tools}")
    endif()
    message(FATAL_ERROR "These were not found (with their Debian packages):\n${skein_missing}")
endif()
