# Tests that build consumer/, a separate project, in each way that skein can be used: found as a
# CMake package or by pkg-config, or built as part of the project; static and shared; with g++ and
# with clang.

# Every header in include/ must be installed, and must compile there.
file(
    GLOB_RECURSE public_headers
    RELATIVE ${PROJECT_SOURCE_DIR}/include
    CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/*.hpp
)
list(FILTER public_headers EXCLUDE REGEX "/web/") # has a consumer of its own, with RESTinio
list(TRANSFORM public_headers REPLACE "(.+)" "#include <\\1>\n")
string(JOIN "" public_headers ${public_headers})
file(CONFIGURE OUTPUT consumer/every_header.cpp CONTENT "${public_headers}")

# Must run before run.cmake is written, which names it.
find_program(SKEIN_CLANG clang++-19)
if(NOT SKEIN_CLANG)
    message(FATAL_ERROR "clang 19 was not found. Debian: apt-get install clang-19")
endif()
configure_file(consumer/run.cmake.in consumer/run.cmake @ONLY)

function(skein_consumer_test step)
    add_test(
        NAME consumer.${step}
        COMMAND ${CMAKE_COMMAND} -DSTEP=${step} -P ${CMAKE_CURRENT_BINARY_DIR}/consumer/run.cmake
    )
    set_tests_properties(consumer.${step} PROPERTIES LABELS consumer TIMEOUT 600 ${ARGN})
endfunction()

skein_consumer_test(install FIXTURES_SETUP installed_skein)
skein_consumer_test(find_package FIXTURES_REQUIRED installed_skein)
skein_consumer_test(components FIXTURES_REQUIRED installed_skein)
skein_consumer_test(pkg_config FIXTURES_REQUIRED installed_skein)
if(TARGET skein_web)
    skein_consumer_test(web FIXTURES_REQUIRED installed_skein)
endif()
skein_consumer_test(postgres)
set_tests_properties(
    consumer.postgres PROPERTIES FIXTURES_REQUIRED "installed_skein;postgres_server"
)

skein_consumer_test(find_package_by_clang FIXTURES_REQUIRED installed_skein)

# Compiles the whole library again: shared if it is static here, and the other way round.
skein_consumer_test(subdirectory TIMEOUT 1800 PROCESSORS 2 FIXTURES_SETUP other_skein)
skein_consumer_test(other_find_package FIXTURES_REQUIRED other_skein)
skein_consumer_test(other_pkg_config FIXTURES_REQUIRED other_skein)

# What programs are linked against, as installed.
set(shared_prefix ${CMAKE_CURRENT_BINARY_DIR}/consumer/prefix)
set(shared_fixture installed_skein)
if(skein_type STREQUAL STATIC_LIBRARY)
    string(APPEND shared_prefix _other)
    set(shared_fixture other_skein)
endif()
add_test(
    NAME symbols
    COMMAND symbols.py ${shared_prefix}/${CMAKE_INSTALL_LIBDIR}/libskein.so
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
)
set_tests_properties(symbols PROPERTIES FIXTURES_REQUIRED ${shared_fixture})
