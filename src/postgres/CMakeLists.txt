skein_embed_sql(postgres/sql postgres)
skein_embed_sql(transfer/sql/postgres postgres)
skein_embed_sql(transfer/sql/sqlite sqlite)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp ${PROJECT_SOURCE_DIR}/src/transfer/*.cpp)
add_library(skein_postgres ${sources})
add_library(skein::postgres ALIAS skein_postgres)
target_include_directories(skein_postgres PRIVATE ${private_includes})
target_compile_options(skein_postgres PRIVATE "${droppable_sections}")
group_by_folder(skein_postgres ${sources})
# The test of a rolling deploy links its own copy of this source, with a higher version.
set_source_files_properties(engine/schema_module.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(skein_postgres PRIVATE <precompiled.hpp>)
endif()
target_link_libraries(
    skein_postgres PUBLIC skein PRIVATE PostgreSQL::PostgreSQL absl::inlined_vector absl::strings
)
target_compile_definitions(skein_postgres INTERFACE SKEIN_WITH_POSTGRES) # for skein::open
set_target_properties(
    skein_postgres
    PROPERTIES
        CXX_VISIBILITY_PRESET hidden
        VISIBILITY_INLINES_HIDDEN ON
        POSITION_INDEPENDENT_CODE ON
        EXPORT_NAME postgres
        VERSION ${PROJECT_VERSION}
        SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
)
