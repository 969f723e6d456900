# Generates <skein/detail/built_asio.hpp>, which records the Asio that the library is compiled with.
# <skein/asio.hpp> compares that with the Asio of every source that includes it.
#
# Only the compiler knows which headers and macros apply, especially inside a parent project. So the
# build compiles a probe with the library's flags, and then runs this file as a script, which reads
# the description from the probe's object file. That also works when cross-compiling.

if(CMAKE_SCRIPT_MODE_FILE)
    file(STRINGS "${PROBE}" line REGEX "skein_asio<")
    if(NOT line MATCHES "skein_asio<([^>]+)>")
        message(FATAL_ERROR "${PROBE} does not describe an Asio")
    endif()
    file(
        CONFIGURE OUTPUT "${HEADER}"
        CONTENT "#pragma once\n\n#define SKEIN_DETAIL_BUILT_ASIO \"${CMAKE_MATCH_1}\"\n"
    )
    return()
endif()

set(skein_built_asio_header ${PROJECT_BINARY_DIR}/generated/skein/detail/built_asio.hpp)

file(
    CONFIGURE OUTPUT asio_probe.cpp
    CONTENT [[
#include <skein/detail/asio_configuration.hpp>
extern const char skein_asio_probe[];
const char skein_asio_probe[] = "skein_asio<" SKEIN_DETAIL_ASIO_CONFIGURATION ">";
]]
)
add_library(skein_asio_probe OBJECT ${CMAKE_CURRENT_BINARY_DIR}/asio_probe.cpp)
target_link_libraries(skein_asio_probe PRIVATE $<TARGET_PROPERTY:skein,LINK_LIBRARIES>)
target_include_directories(skein_asio_probe PRIVATE $<TARGET_PROPERTY:skein,INCLUDE_DIRECTORIES>)
target_compile_definitions(skein_asio_probe PRIVATE $<TARGET_PROPERTY:skein,COMPILE_DEFINITIONS>)
# An object for link-time optimization does not contain the string as it is.
target_compile_options(skein_asio_probe PRIVATE $<TARGET_PROPERTY:skein,COMPILE_OPTIONS> -fno-lto)
# The probe needs only the headers of those libraries, so skein's sources need not wait for theirs.
set_target_properties(skein_asio_probe PROPERTIES OPTIMIZE_DEPENDENCIES ON UNITY_BUILD OFF)

add_custom_command(
    OUTPUT ${skein_built_asio_header}
    COMMAND
        ${CMAKE_COMMAND} -DPROBE=$<TARGET_OBJECTS:skein_asio_probe>
        -DHEADER=${skein_built_asio_header} -P ${CMAKE_CURRENT_LIST_FILE}
    DEPENDS skein_asio_probe $<TARGET_OBJECTS:skein_asio_probe>
    VERBATIM
)
add_custom_target(skein_built_asio DEPENDS ${skein_built_asio_header})
add_dependencies(skein skein_built_asio)
