# What skein::postgres calls in the SQLite engine is listed in src/exports.map. A static build links
# without that list, so an omission would otherwise break only the shared libraries.
# cmake -DLIBRARY= -DNM= -P imports.cmake

cmake_minimum_required(VERSION 4.4)

execute_process(
    COMMAND ${NM} --undefined-only --demangle ${LIBRARY}
    OUTPUT_VARIABLE listed COMMAND_ERROR_IS_FATAL ANY
)
string(REGEX MATCHALL "U skein::sqlite::[a-z0-9_:~]+" imports "${listed}")
if(NOT imports)
    message(FATAL_ERROR "${LIBRARY} seems to call nothing in the SQLite engine")
endif()

file(READ ${CMAKE_CURRENT_LIST_DIR}/../src/exports.map map)
string(REGEX MATCHALL "skein::sqlite::[^;]+" exports "${map}")
list(JOIN exports "|" exports)
string(REPLACE "*" ".*" exports "${exports}")
list(FILTER imports EXCLUDE REGEX "^U (${exports})$")
if(imports)
    list(JOIN imports "\n" imports)
    message(FATAL_ERROR "src/exports.map lacks these functions:\n${imports}")
endif()
