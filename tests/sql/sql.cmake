# The suite `sql`: the SQL interface beside the library and the command, on both engines.

skein_test_program(library_way sql/library_way.cpp skein::skein nlohmann_json::nlohmann_json)
if(TARGET skein::postgres)
    target_link_libraries(library_way PRIVATE skein::postgres)
endif()

# The drivers for Node.js come from the npm registry, on which CI does not depend.
set(node_folder ${CMAKE_CURRENT_BINARY_DIR}/node)
skein_test(
    sql.install_node_drivers NIGHTLY NEEDS node
    COMMAND ${PROJECT_SOURCE_DIR}/cmake/npm_install ${node_folder} better-sqlite3 pg
    PROPERTIES FIXTURES_SETUP node_drivers
)

function(skein_sql_test file engine language)
    set(name sql.${file}.${engine}.${language})
    if(engine STREQUAL sqlite)
        set(tools python)
        set(python ${SKEIN_PYTHON})
        set(engine_file $<TARGET_FILE:skein_extension>)
    else()
        set(tools libpq postgres psycopg)
        set(python ${SKEIN_PYTHON_WITH_PSYCOPG})
        set(engine_file ${CMAKE_CURRENT_BINARY_DIR}/postgres_server)
        if(file STREQUAL workers)
            list(APPEND tools pgbouncer)
        endif()
    endif()
    set(tier EXTENDED)
    if(language STREQUAL node)
        set(tier NIGHTLY)
        list(APPEND tools node)
    endif()
    skein_test(
        ${name} ${tier} NEEDS ${tools} BUILDS library_way skein_command skein_extension
        COMMAND
            ${python} -B ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/${file}_test.py $<TARGET_FILE:skein_command>
            $<TARGET_FILE:library_way> ${engine} ${engine_file} ${language}
        PROPERTIES ENVIRONMENT NODE_PATH=${node_folder}/node_modules
    )
    # Each case installs a schema, and a database admits one installation at a time. Together, these
    # tests would make the commands of other tests time out.
    if(engine STREQUAL postgres AND NOT file STREQUAL workers)
        set_property(TEST ${name} APPEND PROPERTY RESOURCE_LOCK installations)
    endif()
    if(language STREQUAL node)
        set_property(TEST ${name} APPEND PROPERTY FIXTURES_REQUIRED node_drivers)
    endif()
endfunction()

foreach(engine sqlite postgres)
    skein_sql_test(monitoring ${engine} python)
    skein_sql_test(page ${engine} python)
    skein_sql_test(released ${engine} python)
    skein_sql_test(repair ${engine} python)
    skein_sql_test(rollback ${engine} python)
    foreach(language python node)
        skein_sql_test(scenarios ${engine} ${language})
        skein_sql_test(workers ${engine} ${language})
    endforeach()
endforeach()
skein_sql_test(security postgres python)
skein_sql_test(server postgres python)
