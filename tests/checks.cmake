# The suite `checks`: tests of the sources and the built library as a whole.

set(here ${CMAKE_CURRENT_SOURCE_DIR})

# What each folder of src/ may include, and a test that the check finds violations.
skein_test(
    checks.layers COMMAND ${CMAKE_COMMAND} -DTREE=${PROJECT_SOURCE_DIR} -P ${here}/layers.cmake
)
skein_test(checks.layers.self_test COMMAND ${CMAKE_COMMAND} -P ${here}/layers_test.cmake)

skein_test(checks.dev NEEDS python COMMAND ${here}/dev_test.py ${PROJECT_SOURCE_DIR}/cmake/dev)

skein_test(
    checks.lint EXTENDED NEEDS python clang-tidy-22 flake8 git mypy shellcheck
    COMMAND ${here}/lint_test.py ${PROJECT_SOURCE_DIR}/cmake/lint
)

skein_test(
    checks.sql_width COMMAND ${CMAKE_COMMAND} -DTREE=${PROJECT_SOURCE_DIR} -P ${here}/sql_width.cmake
)

# What some operations cost, in instructions: a change of more than 5 % must be meant.
cmake_path(GET PROJECT_BINARY_DIR FILENAME preset)
set(compiler "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
if(preset MATCHES "^(dev|release)$" AND compiler MATCHES "^GNU 16\\.") # only these have a record
    skein_test(
        checks.instructions EXTENDED NEEDS python valgrind BUILDS instructions
        COMMAND ${PROJECT_SOURCE_DIR}/benchmarks/instructions ${preset} enqueue job publish message
        PROPERTIES COST 100 # it starts first, so that it does not end alone
    )
    skein_test(
        checks.instructions.all NIGHTLY NEEDS python valgrind BUILDS instructions
        COMMAND ${PROJECT_SOURCE_DIR}/benchmarks/instructions ${preset}
    )
endif()

skein_test(
    checks.old_compiler EXTENDED NEEDS python old_compiler BUILDS skein_built_asio
    COMMAND
        ${here}/old_compiler_test.py ${SKEIN_OLD_COMPILER} ${CMAKE_COMMAND}
        ${PROJECT_BINARY_DIR}/generated
)

# The public headers also compile in the standards before and after skein's own.
file(GLOB_RECURSE includes CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/*.hpp)
list(TRANSFORM includes REPLACE ".*/include/(skein/.+)" "#include <\\1>\n")
string(JOIN "" includes ${includes})
file(CONFIGURE OUTPUT all_headers.cpp CONTENT "${includes}")
foreach(standard 20 26)
    add_library(headers_as_cxx${standard} OBJECT ${CMAKE_CURRENT_BINARY_DIR}/all_headers.cpp)
    target_link_libraries(headers_as_cxx${standard} PRIVATE skein_interface)
    set_target_properties(headers_as_cxx${standard} PROPERTIES CXX_STANDARD ${standard})
    add_dependencies(checks_tests headers_as_cxx${standard})
endforeach()

# Each public header compiles alone. This test and the next build in the tree in which they run.
skein_test(
    checks.headers NIGHTLY
    COMMAND
        ${CMAKE_COMMAND} --build ${PROJECT_BINARY_DIR} --parallel 2
        --target all_verify_interface_header_sets
    PROPERTIES PROCESSORS 2 RESOURCE_LOCK build_tree
)

# What a shared skein exports. Where skein is static, its objects are linked into a shared library
# for this test alone.
set(shared_skein skein)
if(skein_type STREQUAL STATIC_LIBRARY)
    set(shared_skein shared_skein)
    add_library(shared_skein SHARED EXCLUDE_FROM_ALL $<TARGET_OBJECTS:skein>)
    target_link_libraries(shared_skein PRIVATE skein_interface)
    target_link_options(shared_skein PRIVATE $<TARGET_PROPERTY:skein,LINK_OPTIONS>)
    set_target_properties(shared_skein PROPERTIES LINKER_LANGUAGE CXX)
endif()
skein_test(
    checks.exports EXTENDED BUILDS skein
    COMMAND
        ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -DTARGET=${shared_skein}
        -DLIBRARY=$<TARGET_FILE:${shared_skein}> -DNM=${CMAKE_NM} -P ${here}/exports.cmake
    PROPERTIES RESOURCE_LOCK build_tree
)
if(TARGET skein_postgres)
    skein_test(
        checks.imports EXTENDED BUILDS skein_postgres
        COMMAND
            ${CMAKE_COMMAND} -DLIBRARY=$<TARGET_FILE:skein_postgres> -DNM=${CMAKE_NM}
            -P ${here}/imports.cmake
    )
endif()
