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
        file(SHA512 ${archive} actual)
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

# skein_download(<name> <URL> <SHA-512>)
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
    FetchContent_Declare(${name} URL ${archive} URL_HASH SHA512=${hash} SOURCE_SUBDIR none)
    FetchContent_MakeAvailable(${name})
    FetchContent_GetProperties(${name})
endmacro()

if(SQLite3 IN_LIST skein_fetched)
    skein_download(
        sqlite3 https://sqlite.org/2026/sqlite-autoconf-3550000.tar.gz
        442141e24bd3b0eac045c876faaefede5033b2e8517aaf3bc66e57cf0b391c3688c891dd27756040a738892d759500a5f2effca45ed84c768ca0f768d4249867
    )
endif()
if(SQLite3 IN_LIST skein_fetched AND NOT TARGET SQLite::SQLite3)
    enable_language(C)
    # It is shared if skein is. Two copies of SQLite in one process break each other's file locks.
    add_library(skein_sqlite3 ${sqlite3_SOURCE_DIR}/sqlite3.c)
    add_library(SQLite::SQLite3 ALIAS skein_sqlite3)
    # Where file names ignore case, the archive's file VERSION would hide <version>.
    set(headers ${CMAKE_CURRENT_BINARY_DIR}/sqlite3)
    foreach(header sqlite3.h sqlite3ext.h)
        configure_file(${sqlite3_SOURCE_DIR}/${header} ${headers}/${header} COPYONLY)
    endforeach()
    target_include_directories(skein_sqlite3 SYSTEM INTERFACE $<BUILD_INTERFACE:${headers}>)
    target_compile_definitions(
        skein_sqlite3 PRIVATE SQLITE_ENABLE_COLUMN_METADATA SQLITE_ENABLE_DBSTAT_VTAB
    )
    target_link_libraries(skein_sqlite3 PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
    set_target_properties(skein_sqlite3 PROPERTIES C_VISIBILITY_PRESET default)
endif()

set(BUILD_SHARED_LIBS OFF)

if(SQLiteCpp IN_LIST skein_fetched)
    skein_download(
        sqlitecpp https://github.com/SRombauts/SQLiteCpp/archive/3.4.0.tar.gz
        416b0c671f3f2e4566089f80c36334ce9479e7204f28cacf8ce0549389c2b2a59bd1df8ef7089edd09e55eae9d0286b92871adfce6b16158d2574f49df57e21a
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
        asio https://github.com/chriskohlhoff/asio/archive/asio-1-40-0.tar.gz
        dcfe82565f01e8f1c188f19b34beac3a85c60f197aaa225d6eabe6e4698d91756e03fc85eb2965ac2eee8d5144ca9d411d958d878da9623317743256b7e7409e
    )
    # A parent project may have declared an older release, which has everything in a subfolder.
    set(skein_asio_folder .)
    if(NOT EXISTS ${asio_SOURCE_DIR}/include)
        set(skein_asio_folder asio)
    endif()
    set(skein_asio_folder ${skein_asio_folder} PARENT_SCOPE)
    cmake_path(SET Asio_INCLUDE_DIR NORMALIZE ${asio_SOURCE_DIR}/${skein_asio_folder}/include)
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
        nlohmann_json https://github.com/nlohmann/json/archive/v3.12.0.tar.gz
        6cc1e86261f8fac21cc17a33da3b6b3c3cd5c116755651642af3c9e99bb3538fd42c1bd50397a77c8fb6821bc62d90e6b91bcdde77a78f58f2416c62fc53b97d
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
        absl https://github.com/abseil/abseil-cpp/archive/20260817.0.tar.gz
        27e2db9269aff1c114c3fd26e501fcc186678102326f580a81c4c04392175523eb13967ffa36a43acfdf92498377d80d849558cf0c341fae1f83e677ab87a08e
    )
    skein_add_project(absl absl::time)
endif()

if(GTest IN_LIST skein_fetched)
    set(INSTALL_GTEST OFF)
    skein_download(
        googletest https://github.com/google/googletest/archive/v1.18.0.tar.gz
        ba0f5769ccf34acf1bc72d1f7e9ffb8202176d02b64f6f3d9047accfc0cf9026ff5a653d24935e2705fff8709566676452616c93ca0ca6277f1e21d79b58a10a
    )
    skein_add_project(googletest GTest::gmock)
endif()
