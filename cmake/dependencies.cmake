# Provides what the chosen parts need: a target of the parent project, or else an installed package,
# or else a release that fetched/ downloads. One message names everything that is missing.

set(skein_missing "")
set(skein_fetched "")
set(skein_fetched_packages "")

# The packages of Debian and of conda-forge that provide each library.
set(skein_packages_of_absl libabsl-dev libabseil)
set(skein_packages_of_Asio libasio-dev asio)
set(skein_packages_of_Boost "libboost-dev, or libboost1.81-dev on Debian 12" libboost-devel)
set(skein_packages_of_CLI11 libcli11-dev cli11)
set(skein_packages_of_GTest libgmock-dev gmock)
set(skein_packages_of_nlohmann_json nlohmann-json3-dev nlohmann_json)
set(skein_packages_of_PostgreSQL libpq-dev libpq)
set(skein_packages_of_SQLite3 libsqlite3-dev sqlite)
set(skein_packages_of_SQLiteCpp libsqlitecpp-dev sqlitecpp)

# skein_describe(<variable> <package> <version>): appends a line that says how to get the package.
function(skein_describe text name version)
    list(JOIN skein_packages_of_${name} ", conda-forge: " packages)
    if(version)
        string(APPEND name " ${version} or newer")
    endif()
    set(${text} "${${text}}  ${name} (Debian: ${packages})\n" PARENT_SCOPE)
endfunction()

# A macro, because find_package must set its variables where the caller sees them.
macro(skein_find_package name version)
    find_package(${name} ${version} QUIET)
    if(NOT ${name}_FOUND)
        skein_describe(skein_missing ${name} "${version}")
    endif()
endmacro()

macro(skein_fetch name version)
    list(APPEND skein_fetched ${name})
    skein_describe(skein_fetched_packages ${name} "${version}")
endmacro()

# skein_provide(<package> <version> <target>), for a package that can be fetched.
macro(skein_provide name version target)
    if(TARGET ${target})
        # The parent project has chosen.
    elseif(NOT SKEIN_FETCH_DEPENDENCIES)
        skein_find_package(${name} "${version}")
    else()
        if(NOT FETCHCONTENT_TRY_FIND_PACKAGE_MODE STREQUAL NEVER)
            find_package(${name} ${version} QUIET)
        endif()
        if(NOT TARGET ${target})
            skein_fetch(${name} "${version}")
        endif()
    endif()
endmacro()

# Makes the SQLite of a parent project known as SQLite::SQLite3, and sets `parent_builds_sqlite`.
function(skein_adopt_sqlite)
    set(parent_builds_sqlite FALSE PARENT_SCOPE)
    foreach(name SQLite::SQLite3 SQLite3::SQLite3 unofficial::sqlite3::sqlite3 sqlite3 SQLite3 sqlite)
        if(NOT TARGET ${name})
            continue()
        endif()
        get_target_property(type ${name} TYPE)
        get_target_property(is_imported ${name} IMPORTED)
        if(NOT type MATCHES _LIBRARY)
            continue() # SQLite's shell has such a name, too
        elseif(type STREQUAL STATIC_LIBRARY AND BUILD_SHARED_LIBS)
            message(
                FATAL_ERROR
                "A shared skein needs a shared SQLite, and ${name} is static. Two copies of SQLite "
                "in one process break each other's file locks."
            )
        endif()
        if(NOT is_imported)
            set(parent_builds_sqlite TRUE PARENT_SCOPE)
        endif()
        if(NOT TARGET SQLite::SQLite3)
            add_library(SQLite::SQLite3 INTERFACE IMPORTED GLOBAL)
            target_link_libraries(SQLite::SQLite3 INTERFACE ${name})
        endif()
        return()
    endforeach()
endfunction()

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})

# A project that takes skein with add_subdirectory links these targets from outside this folder.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)

find_package(Threads REQUIRED)

if(NOT SKEIN_USE_BOOST_ASIO)
    # FindAsio.cmake adds what skein needs to the Asio of a parent project.
    if(TARGET asio::asio OR TARGET asio)
        find_package(Asio QUIET)
    endif()
    skein_provide(Asio 1.22 Asio::asio)
    set(skein_asio Asio::asio)
elseif(TARGET Boost::asio) # the parent project builds Boost
    set(skein_asio Boost::asio)
else()
    skein_find_package(Boost 1.81)
    set(skein_asio Boost::headers Threads::Threads)
endif()

skein_adopt_sqlite()
skein_provide(SQLite3 3.40 SQLite::SQLite3)
include(${CMAKE_CURRENT_LIST_DIR}/sqlite_target.cmake)
if((parent_builds_sqlite OR SQLite3 IN_LIST skein_fetched)
   AND SKEIN_FETCH_DEPENDENCIES
   AND NOT TARGET SQLiteCpp
)
    # An installed SQLiteCpp may bring the installed SQLite into the program as a second one.
    skein_fetch(SQLiteCpp 3.2)
else()
    skein_provide(SQLiteCpp 3.2 SQLiteCpp)
endif()

skein_provide(nlohmann_json 3.11 nlohmann_json::nlohmann_json)
# Of any version: its releases are dates, and to CMake none of them can stand in for another.
skein_provide(absl "" absl::time)
if(SKEIN_BUILD_POSTGRES AND NOT TARGET PostgreSQL::PostgreSQL)
    skein_find_package(PostgreSQL "")
endif()
if(SKEIN_BUILD_COMMAND AND NOT TARGET CLI11::CLI11)
    skein_find_package(CLI11 2.1)
endif()

# Sets `skein_web_lacks` to what keeps skein::web from being built, or else `skein_restinio_includes`,
# `skein_restinio_definitions` and `skein_restinio_libraries`. RESTinio's own target is not used: it
# may bring another Asio, or define macros that change the Asio which skein was built with.
function(skein_find_restinio)
    find_path(SKEIN_RESTINIO_INCLUDE_DIR restinio/version.hpp)
    find_package(fmt QUIET)
    set(version "")
    if(EXISTS ${SKEIN_RESTINIO_INCLUDE_DIR}/restinio/version.hpp)
        file(READ ${SKEIN_RESTINIO_INCLUDE_DIR}/restinio/version.hpp version)
    endif()

    set(fmt fmt::fmt)
    if(SKEIN_DEBIAN_PACKAGES)
        set(fmt fmt::fmt-header-only) # the command must need no shared library of C++
    endif()

    set(skein_web_lacks "")
    set(skein_restinio_includes ${SKEIN_RESTINIO_INCLUDE_DIR})
    if(version MATCHES "VERSION_MAJOR 0u.*VERSION_MINOR 7u")
        find_library(SKEIN_LLHTTP llhttp)
        find_path(SKEIN_LLHTTP_INCLUDE_DIR llhttp.h)
        find_path(SKEIN_EXPECTED_INCLUDE_DIR nonstd/expected.hpp)
        list(APPEND skein_restinio_includes ${SKEIN_LLHTTP_INCLUDE_DIR} ${SKEIN_EXPECTED_INCLUDE_DIR})
        set(skein_restinio_libraries ${fmt} ${SKEIN_LLHTTP})
        if(NOT (SKEIN_LLHTTP AND SKEIN_LLHTTP_INCLUDE_DIR AND SKEIN_EXPECTED_INCLUDE_DIR AND fmt_FOUND))
            set(skein_web_lacks "llhttp, expected-lite and fmt, which RESTinio 0.7 uses")
        endif()
    elseif(version MATCHES "VERSION_MAJOR 0u.*VERSION_MINOR 6u")
        find_library(SKEIN_HTTP_PARSER http_parser)
        set(skein_restinio_libraries ${fmt} ${SKEIN_HTTP_PARSER})
        # In C++23 it would take std::expected, with which it does not compile.
        set(skein_restinio_definitions nsel_CONFIG_SELECT_EXPECTED=nsel_EXPECTED_NONSTD)
        if(NOT (SKEIN_HTTP_PARSER AND fmt_FOUND))
            set(skein_web_lacks "http-parser and fmt (Debian: libhttp-parser-dev libfmt-dev)")
        elseif(Asio_VERSION VERSION_GREATER_EQUAL 1.33)
            set(skein_web_lacks "RESTinio 0.7, because 0.6 calls functions that Asio 1.33 removed")
        endif()
    else()
        set(skein_web_lacks "RESTinio 0.6 or 0.7 (Debian: librestinio-dev)")
    endif()
    return(
        PROPAGATE
        skein_web_lacks skein_restinio_includes skein_restinio_definitions skein_restinio_libraries
    )
endfunction()

set(skein_can_build_web OFF)
if(SKEIN_BUILD_WEB OR (PROJECT_IS_TOP_LEVEL AND NOT SKEIN_USE_BOOST_ASIO))
    skein_find_restinio()
    if(NOT skein_web_lacks)
        set(skein_can_build_web ON)
    elseif(SKEIN_BUILD_WEB)
        string(APPEND skein_missing "  for SKEIN_BUILD_WEB, ${skein_web_lacks}\n")
    else()
        message(STATUS "skein::web is left out. It needs ${skein_web_lacks}.")
    endif()
endif()
option(SKEIN_BUILD_WEB "Build skein::web, which needs RESTinio" ${skein_can_build_web})

# These are installed with skein. GoogleTest is not, since no program of a user needs it.
set(skein_bundled ${skein_fetched})

set(skein_missing_tools "")
if(PROJECT_IS_TOP_LEVEL AND SKEIN_BUILD_TESTS)
    # GoogleTest can be installed without GoogleMock, and its targets would clash with fetched ones.
    find_path(skein_gmock_folder gmock/gmock.h NO_CACHE)
    if(SKEIN_FETCH_DEPENDENCIES AND NOT skein_gmock_folder)
        skein_fetch(GTest "")
    else()
        skein_provide(GTest "" GTest::gtest)
    endif()
    if(NOT TARGET GTest::gmock AND NOT GTest IN_LIST skein_fetched)
        string(APPEND skein_missing "  GoogleMock (Debian: libgmock-dev, conda-forge: gmock)\n")
    endif()
    include(${PROJECT_SOURCE_DIR}/tests/tools.cmake)
endif()

if(skein_missing)
    if(skein_missing_tools)
        string(APPEND skein_missing "Only some of the tests need (with their Debian packages):\n${skein_missing_tools}")
    endif()
    message(
        FATAL_ERROR
        "Install these libraries, or add them to CMAKE_PREFIX_PATH and use a new build folder:\n"
        "${skein_missing}"
    )
endif()

if(skein_fetched)
    message(NOTICE "skein fetches these libraries from their sources:\n${skein_fetched_packages}")
    add_subdirectory(cmake/fetched EXCLUDE_FROM_ALL)
endif()
