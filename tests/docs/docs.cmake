# The suite `docs`: the documents, the guide as its reader follows it, and the site.

set(here ${CMAKE_CURRENT_LIST_DIR})
set(examples ${PROJECT_SOURCE_DIR}/examples)

skein_test(docs.defaults NEEDS python COMMAND ${here}/defaults_test.py)
skein_test(docs.documents NEEDS python COMMAND ${here}/documents_test.py)
skein_test(
    docs.format EXTENDED NEEDS node
    COMMAND ${PROJECT_SOURCE_DIR}/cmake/format_markdown --check
    PROPERTIES SKIP_RETURN_CODE 77
)

# skein_test_as_installed(<name> <arguments of skein_test>...): CMake and the shell find the skein
# that the test consumer.install has installed.
function(skein_test_as_installed name)
    set(prefix ${CMAKE_CURRENT_BINARY_DIR}/consumer/prefix)
    skein_test(
        ${name} EXTENDED BUILDS consumer_tests NEEDS installed_libraries ${ARGN}
        PROPERTIES FIXTURES_REQUIRED installed_skein
    )
    set_property(
        TEST ${name}
        PROPERTY ENVIRONMENT_MODIFICATION
            PATH=path_list_prepend:${prefix}/${CMAKE_INSTALL_BINDIR}
            CMAKE_PREFIX_PATH=path_list_prepend:${prefix}
            CMAKE_GENERATOR=set:${CMAKE_GENERATOR}
            CXX=set:${skein_compiler_command}
            CXXFLAGS=set:${CMAKE_CXX_FLAGS}
    )
endfunction()

skein_test_as_installed(
    docs.site NEEDS python chromium doxygen doxygen_theme COMMAND ${here}/site_test.py
)
if(NOT TARGET skein_command)
    return()
endif()
skein_test_as_installed(docs.guide NEEDS python COMMAND ${here}/guide_test.py)

set(recipe_test ${here}/recipe_test.py $<TARGET_FILE:skein_command> $<TARGET_FILE:skein_extension>)
foreach(orm django sqlalchemy)
    skein_test(
        docs.${orm} EXTENDED NEEDS orms
        COMMAND ${recipe_test} ${SKEIN_PYTHON_WITH_ORMS} ${examples}/languages/python/with_${orm}.py
    )
endforeach()

skein_test(
    docs.node_sqlite EXTENDED NEEDS node python
    COMMAND ${recipe_test} node ${examples}/languages/node/with_node_sqlite.cjs
)

skein_test(
    docs.better_sqlite3 NIGHTLY NEEDS node python
    COMMAND ${recipe_test} node ${examples}/languages/node/with_better_sqlite3.cjs
    PROPERTIES FIXTURES_REQUIRED node_drivers ENVIRONMENT NODE_PATH=${node_folder}/node_modules
)
