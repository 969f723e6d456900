# A second build of the PostgreSQL engine, which has the next version and adds a column. One source
# decides both, so the program compiles a changed copy of it, and takes the rest from the library.

get_target_property(postgres_library_type skein_postgres TYPE)
if(NOT postgres_library_type STREQUAL STATIC_LIBRARY)
    return()
endif()

set(original ${PROJECT_SOURCE_DIR}/src/postgres/engine/schema_module.cpp)
set(copy ${CMAKE_CURRENT_BINARY_DIR}/next_release/schema_module.cpp)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
file(READ ${original} text)
string(REGEX REPLACE " schema_version = [0-9]+" " schema_version = 1000" text "${text}")
string(REGEX REPLACE "[^\n]*sql::schema::grant_new_objects[^\n]*"
    "statements.emplace_back(\"ALTER TABLE skein_jobs ADD COLUMN release_note TEXT\");\\0" text
    "${text}"
)
file(WRITE ${copy}.new "${text}")
file(COPY_FILE ${copy}.new ${copy} ONLY_IF_DIFFERENT)

skein_test_program(
    postgres_next_release "postgres/next_release/next_release_main.cpp;${copy}" skein::postgres
    PostgreSQL::PostgreSQL absl::strings
)
target_include_directories(postgres_next_release PRIVATE ${private_includes})
add_dependencies(postgres_tests postgres_next_release)
