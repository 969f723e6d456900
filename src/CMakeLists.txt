skein_embed_sql(sqlite/sql sqlite)

# What the library and the loadable extension are both made of, each with a SQLite of its own.
file(GLOB_RECURSE store_sources CONFIGURE_DEPENDS core/*.cpp sqlite/c_api/*.cpp sqlite/store/*.cpp)

file(
    GLOB_RECURSE library_sources
    CONFIGURE_DEPENDS
    api/*.cpp
    backend/*.cpp
    runtime/*.cpp
    sqlite/engine/*.cpp
    sqlite/operations/*.cpp
    worker/*.cpp
)

# The system calls. Those that wait on an executor need Asio, which the extension does not have.
set(system_calls posix.cpp linux.cpp file_events/inotify.cpp)
list(TRANSFORM system_calls PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/platform/)
list(APPEND store_sources ${system_calls})
list(APPEND library_sources ${CMAKE_CURRENT_SOURCE_DIR}/platform/file_events/inotify_hint.cpp)

target_sources(skein PRIVATE ${store_sources} ${library_sources})

# Where CMAKE_UNITY_BUILD is on, each folder is compiled as one source.
function(group_by_folder target)
    foreach(source IN LISTS ARGN)
        cmake_path(RELATIVE_PATH source BASE_DIRECTORY ${PROJECT_SOURCE_DIR}/src OUTPUT_VARIABLE path)
        cmake_path(GET path PARENT_PATH folder)
        string(MAKE_C_IDENTIFIER ${folder} group)
        set_source_files_properties(
            ${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${group}
        )
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
endfunction()
group_by_folder(skein ${store_sources} ${library_sources})

set(store_sources ${store_sources} PARENT_SCOPE)
