# Downloads the packages in the list `skein_fetched`, and defines the targets that their installed
# packages would define. The settings of this folder apply to nothing else.

include(FetchContent)

set(CMAKE_CXX_STANDARD 20) # Abseil's types depend on it
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_UNITY_BUILD OFF)
# Warnings about the code of others are of no use to whoever builds skein.
add_compile_options(-w)
set(CMAKE_POLICY_VERSION_MINIMUM 3.10)

# FetchContent reports a failed download in pages of logs, and does not say what to do instead.
function(skein_download_archive name url hash archive)
    if(EXISTS ${archive})
        file(SHA256 ${archive} actual)
        if(actual STREQUAL hash)
            return()
        endif()
    endif()
    file(DOWNLOAD ${url} ${archive} STATUS status INACTIVITY_TIMEOUT 60)
    list(POP_FRONT status code reason)
    if(NOT code EQUAL 0)
        message(
            FATAL_ERROR
            "Cannot download ${url}: ${reason}. Install these libraries, or add them to "
            "CMAKE_PREFIX_PATH and use a new build folder:\n${skein_fetched_packages}"
            "Or unpack a copy of the archive, and run:\n"
            "  cmake ${CMAKE_BINARY_DIR} -D FETCHCONTENT_SOURCE_DIR_${name}=<folder>"
        )
    endif()
endfunction()

# skein_download(<name> <URL> <SHA-256>)
#
# Sets <name>_SOURCE_DIR. If a parent project has declared the same name, its release is taken.
macro(skein_download name url hash)
    set(archive ${url})
    string(TOUPPER ${name} upper_name)
    if(skein_IS_TOP_LEVEL AND NOT FETCHCONTENT_SOURCE_DIR_${upper_name})
        cmake_path(GET archive FILENAME archive)
        set(archive ${CMAKE_CURRENT_BINARY_DIR}/${archive})
        skein_download_archive(${upper_name} ${url} ${hash} ${archive})
    endif()
    # A subfolder that does not exist keeps FetchContent from adding the project to the build.
    FetchContent_Declare(${name} URL ${archive} URL_HASH SHA256=${hash} SOURCE_SUBDIR none)
    FetchContent_MakeAvailable(${name})
    FetchContent_GetProperties(${name})
endmacro()

if(SQLite3 IN_LIST skein_fetched)
    skein_download(
        sqlite3 https://www.sqlite.org/2026/sqlite-amalgamation-3510300.zip
        acb1e6f5d832484bf6d32b681e858c38add8b2acdfd42ac5df24b8afb46552b4
    )
endif()
if(SQLite3 IN_LIST skein_fetched AND NOT TARGET SQLite::SQLite3)
    enable_language(C)
    # It is shared if skein is. Two copies of SQLite in one process break each other's file locks.
    add_library(skein_sqlite3 ${sqlite3_SOURCE_DIR}/sqlite3.c)
    add_library(SQLite::SQLite3 ALIAS skein_sqlite3)
    target_include_directories(skein_sqlite3 SYSTEM INTERFACE $<BUILD_INTERFACE:${sqlite3_SOURCE_DIR}>)
    target_compile_definitions(
        skein_sqlite3 PRIVATE SQLITE_ENABLE_COLUMN_METADATA SQLITE_ENABLE_DBSTAT_VTAB
    )
    target_link_libraries(skein_sqlite3 PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
    set_target_properties(
        skein_sqlite3 PROPERTIES C_VISIBILITY_PRESET default WINDOWS_EXPORT_ALL_SYMBOLS ON
    )
endif()

set(BUILD_SHARED_LIBS OFF)

if(SQLiteCpp IN_LIST skein_fetched)
    skein_download(
        sqlitecpp https://github.com/SRombauts/SQLiteCpp/archive/3.3.2.tar.gz
        5aa8eda130d0689bd5ed9b2074714c2dbc610f710483c61ba6cf944cebfe03af
    )
endif()
if(SQLiteCpp IN_LIST skein_fetched AND NOT TARGET SQLiteCpp)
    # Its own project would build a second SQLite, or insist on an installed one.
    file(GLOB sources ${sqlitecpp_SOURCE_DIR}/src/*.cpp)
    add_library(SQLiteCpp ${sources})
    target_include_directories(SQLiteCpp SYSTEM PUBLIC $<BUILD_INTERFACE:${sqlitecpp_SOURCE_DIR}/include>)
    target_link_libraries(SQLiteCpp PUBLIC SQLite::SQLite3)
endif()

if(Asio IN_LIST skein_fetched)
    skein_download(
        asio https://github.com/chriskohlhoff/asio/archive/refs/tags/asio-1-30-2.tar.gz
        755bd7f85a4b269c67ae0ea254907c078d408cce8e1a352ad2ed664d233780e8
    )
    set(Asio_INCLUDE_DIR ${asio_SOURCE_DIR}/asio/include)
    set(CMAKE_DISABLE_FIND_PACKAGE_Asio OFF)
    find_package(Asio MODULE REQUIRED QUIET)
    set(Asio_VERSION ${Asio_VERSION} PARENT_SCOPE)
endif()

# skein_add_project(<name> <target>), unless the declaration of a parent project has added it.
function(skein_add_project name target)
    if(NOT TARGET ${target})
        add_subdirectory(${${name}_SOURCE_DIR} ${${name}_BINARY_DIR} EXCLUDE_FROM_ALL SYSTEM)
    endif()
endfunction()

if(nlohmann_json IN_LIST skein_fetched)
    skein_download(
        nlohmann_json https://github.com/nlohmann/json/releases/download/v3.11.3/json.tar.xz
        d6c65aca6b1ed68e7a182f4757257b107ae403032760ed6ef121c9d55e81757d
    )
    # Its own target cannot be installed without the rest of its package.
    add_library(nlohmann_json INTERFACE)
    add_library(nlohmann_json::nlohmann_json ALIAS nlohmann_json)
    target_include_directories(
        nlohmann_json SYSTEM INTERFACE $<BUILD_INTERFACE:${nlohmann_json_SOURCE_DIR}/include>
    )
endif()

if(absl IN_LIST skein_fetched)
    set(ABSL_PROPAGATE_CXX_STD ON)
    set(BUILD_TESTING OFF)
    skein_download(
        absl
        https://github.com/abseil/abseil-cpp/releases/download/20240722.0/abseil-cpp-20240722.0.tar.gz
        f50e5ac311a81382da7fa75b97310e4b9006474f9560ac46f54a9967f07d4ae3
    )
    skein_add_project(absl absl::time)
endif()

if(GTest IN_LIST skein_fetched)
    set(INSTALL_GTEST OFF)
    set(gtest_force_shared_crt ON)
    skein_download(
        googletest
        https://github.com/google/googletest/releases/download/v1.16.0/googletest-1.16.0.tar.gz
        78c676fc63881529bf97bf9d45948d905a66833fbfa5318ea2cd7478cb98f399
    )
    skein_add_project(googletest GTest::gmock)
endif()
