# A shared skein exports only its own symbols:
# cmake -DBUILD= -DTARGET= -DLIBRARY= -DNM= -P exports.cmake
#
# Asio's and the standard library's templates are exported too. That is intended: a program and its
# libraries share one of each, such as the list of what a thread is running.

cmake_minimum_required(VERSION 4.4)

execute_process(
    COMMAND ${CMAKE_COMMAND} --build ${BUILD} --target ${TARGET} COMMAND_ERROR_IS_FATAL ANY
)
execute_process(
    COMMAND ${NM} --dynamic --defined-only --format=posix ${LIBRARY}
    OUTPUT_VARIABLE listed COMMAND_ERROR_IS_FATAL ANY
)
string(REGEX MATCHALL "[^\n]+" symbols "${listed}")
if(NOT symbols)
    message(FATAL_ERROR "${LIBRARY} exports nothing")
endif()

set(kind "_Z(GV|Thn[0-9]+_|T[A-Za-z])?(P?Fv)?Z*N?K?[RO]?") # Fv: the type of a callback
set(known "S[a-z]|9__gnu_cxx|5skein|[0-9]+asio")
list(FILTER symbols EXCLUDE REGEX "^(${kind}(${known})|asio_)")
if(symbols)
    list(JOIN symbols "\n" symbols)
    message(FATAL_ERROR "${LIBRARY} exports what is not its own:\n${symbols}")
endif()
