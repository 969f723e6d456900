# What the tests need from the platform, and which of them it cannot run.

# The system calls of the tests and of the programs that they start.
add_library(skein_test_platform STATIC)
target_include_directories(skein_test_platform PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
if(WIN32)
    add_compile_definitions(_WIN32_WINNT=0x0A00) # Asio warns if it is included first without this
    set(folder support/platform/windows)
    target_link_libraries(skein_test_platform PRIVATE SQLite::SQLite3 ntdll shell32)
else()
    set(folder support/platform/posix)
endif()
target_sources(skein_test_platform PRIVATE ${folder}/process.cpp ${folder}/system.cpp)

set(on_linux FALSE)
set(unavailable_suites "")
set(unavailable_sources "")
if(CMAKE_SYSTEM_NAME STREQUAL "Linux")
    set(on_linux TRUE)
else()
    set(unavailable_suites
        api # mounts, user ids and fork
        core # compares time zones with those of glibc
        command crash faults memory postgres transfer # ptrace, /proc, LD_PRELOAD, GNU tools
        sqlite_engine # inotify, /proc and fork
    )
    set(unavailable_sources
        extension/loading_test.cpp # /proc and symbolic links
        extension/watcher_exports_test.cpp # dlopen and fork
        extension/watcher_file_test.cpp # symbolic links, and files that are deleted while mapped
        extension/watcher_thread_test.cpp # /proc
        runtime/busy_poll_test.cpp # /proc
    )
    message(STATUS "skein: these tests need Linux: ${unavailable_suites};${unavailable_sources}")
    list(TRANSFORM unavailable_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
endif()
