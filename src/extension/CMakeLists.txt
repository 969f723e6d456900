# The store as SQL functions, for any program that can load an extension. It is compiled a second
# time, since it calls the SQLite of the program that loads it. Its code must not mix with that of a
# skein in the same process: it exports only its entry points, and its namespace has another name.

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
add_library(skein_extension MODULE ${store_sources} ${sources})
add_library(skein::extension ALIAS skein_extension)
group_by_folder(skein_extension ${store_sources} ${sources})

target_compile_definitions(skein_extension PRIVATE SKEIN_LOADABLE skein=skein_loadable)
target_include_directories(skein_extension PRIVATE ${private_includes})
# Only for the public headers that need no Asio; tests/layers.cmake lists them.
target_include_directories(skein_extension PRIVATE ${PROJECT_SOURCE_DIR}/include)
# Only the headers of SQLite: the library is not linked.
target_include_directories(
    skein_extension SYSTEM
    PRIVATE $<TARGET_PROPERTY:SQLite::SQLite3,INTERFACE_INCLUDE_DIRECTORIES>
)
target_link_libraries(
    skein_extension PRIVATE nlohmann_json::nlohmann_json absl::strings absl::time
)
skein_link_runtime_statically(skein_extension)
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(
        skein_extension
        PRIVATE <nlohmann/json.hpp> <chrono> <filesystem> <functional> <map> <mutex> <vector>
    )
endif()

generate_export_header(
    skein_extension EXPORT_FILE_NAME ${PROJECT_BINARY_DIR}/embedded/extension/export.hpp
)
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
# SQLite unloads an extension that fails to load, but keeps what it has registered: hence nodelete.
target_link_options(skein_extension PRIVATE LINKER:--version-script=${exports} LINKER:-z,nodelete)
set_target_properties(
    skein_extension
    PROPERTIES
        LINK_DEPENDS ${exports}
        PREFIX ""
        OUTPUT_NAME skein # SQLite derives the name of the entry point from it
        EXPORT_NAME extension
        CXX_VISIBILITY_PRESET hidden
        VISIBILITY_INLINES_HIDDEN ON
)

# The names by which programs written for honker load it.
set(aliases libhonker_ext.so honker.so)
list(TRANSFORM aliases PREPEND $<TARGET_FILE_DIR:skein_extension>/)
foreach(alias IN LISTS aliases)
    add_custom_command(
        TARGET skein_extension POST_BUILD
        COMMAND ${CMAKE_COMMAND} -E create_symlink $<TARGET_FILE_NAME:skein_extension> ${alias}
        VERBATIM
    )
endforeach()
set(skein_extension_aliases ${aliases} PARENT_SCOPE)
