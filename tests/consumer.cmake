# Tests that build consumer/, a separate project, in each way that skein can be used: found as a
# CMake package or by pkg-config, or built as part of the project; static and shared; with g++ and
# with clang.

# Every header in include/ must be installed, and must compile there as C++20.
file(
    GLOB_RECURSE public_headers
    RELATIVE ${PROJECT_SOURCE_DIR}/include
    CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/include/*.hpp
)
list(FILTER public_headers EXCLUDE REGEX "/web/") # has a consumer of its own
list(TRANSFORM public_headers REPLACE "(.+)" "#include <\\1>\n")
string(JOIN "" public_headers ${public_headers})
string(APPEND public_headers "static_assert(__cplusplus == 202002L, \"skein asks for more\");\n")
file(CONFIGURE OUTPUT consumer/every_header.cpp CONTENT "${public_headers}")

configure_file(consumer/run.cmake.in consumer/run.cmake @ONLY)

# skein_consumer_test(<step> <arguments of skein_test>...)
function(skein_consumer_test step)
    skein_test(
        consumer.${step} ${ARGN} NEEDS installed_libraries
        COMMAND ${CMAKE_COMMAND} -DSTEP=${step} -P ${CMAKE_CURRENT_BINARY_DIR}/consumer/run.cmake
    )
endfunction()

skein_consumer_test(install PROPERTIES FIXTURES_SETUP installed_skein COST 100)
foreach(target skein skein_extension skein_postgres skein_web skein_command)
    if(TARGET ${target})
        add_dependencies(consumer_tests ${target})
        add_dependencies(quick_tests ${target})
    endif()
endforeach()

set(installed PROPERTIES FIXTURES_REQUIRED installed_skein)
skein_consumer_test(versions ${installed})
set(own_asio asio ${Asio_INCLUDE_DIR})
if(SKEIN_USE_BOOST_ASIO)
    set(own_asio boost ${Boost_INCLUDE_DIRS})
endif()
skein_test(
    consumer.other_asio NIGHTLY NEEDS installed_libraries python pkg-config
    COMMAND
        ${CMAKE_CURRENT_SOURCE_DIR}/consumer/other_asio_test.py ${skein_compiler_command}
        ${CMAKE_CURRENT_BINARY_DIR}/consumer/prefix ${own_asio}
    ${installed}
)
if(SKEIN_USE_BOOST_ASIO)
    skein_consumer_test(boost ${installed})
    return() # the other consumers include standalone Asio
endif()
skein_consumer_test(find_package ${installed} COST 100) # it starts first, so that it does not end alone
skein_consumer_test(find_package_by_clang EXTENDED NEEDS clang ${installed})
skein_consumer_test(pkg_config NIGHTLY NEEDS pkg-config ${installed})
if(TARGET skein_web)
    skein_consumer_test(web EXTENDED ${installed})
endif()
if(TARGET skein_postgres)
    skein_consumer_test(components EXTENDED ${installed})
    skein_consumer_test(postgres EXTENDED NEEDS postgres pkg-config)
    set_property(TEST consumer.postgres APPEND PROPERTY FIXTURES_REQUIRED installed_skein)
endif()

# These only configure.
foreach(
    case installed_first parents_first parents_sqlite parents_static_sqlite each_alone
    declared_by_parent nothing_installed fetching_off skein_from_archive other_restinio no_network
    no_gmock
)
    skein_test(
        consumer.dependencies.${case} EXTENDED NEEDS installed_libraries
        COMMAND
            ${CMAKE_COMMAND} -DCASE=${case} -DCOMPILER=${skein_compiler_command}
            -DGENERATOR=${CMAKE_GENERATOR} -DWORK=${CMAKE_CURRENT_BINARY_DIR}/consumer/${case}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/consumer/dependencies/run.cmake
    )
endforeach()

# Compiles the whole library again: shared if it is static here, and the other way round.
skein_consumer_test(
    subdirectory NIGHTLY PROPERTIES TIMEOUT 1800 PROCESSORS 2 FIXTURES_SETUP other_skein
)
set(other PROPERTIES FIXTURES_REQUIRED other_skein)
skein_consumer_test(other_find_package NIGHTLY ${other})
skein_consumer_test(other_pkg_config NIGHTLY NEEDS pkg-config ${other})
if(TARGET skein_postgres)
    skein_consumer_test(other_postgres NIGHTLY NEEDS postgres)
    set_property(TEST consumer.other_postgres APPEND PROPERTY FIXTURES_REQUIRED other_skein)
endif()

# What programs are linked against, as installed.
set(shared_prefix ${CMAKE_CURRENT_BINARY_DIR}/consumer/prefix)
set(shared_fixture installed_skein)
if(skein_type STREQUAL STATIC_LIBRARY)
    string(APPEND shared_prefix _other)
    set(shared_fixture other_skein)
endif()
skein_test(
    consumer.symbols NIGHTLY NEEDS installed_libraries python
    COMMAND
        ${CMAKE_CURRENT_SOURCE_DIR}/symbols.py ${shared_prefix}/${CMAKE_INSTALL_LIBDIR}/libskein.so
    PROPERTIES FIXTURES_REQUIRED ${shared_fixture} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
)
