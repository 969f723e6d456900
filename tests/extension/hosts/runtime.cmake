# Checks that a file needs only the C library. Loading it would prove nothing on a machine that has
# the compiler's libstdc++.
#
#     cmake -DREADELF=<readelf> -DFILE=<file> -P runtime.cmake

cmake_minimum_required(VERSION 4.4)

execute_process(
    COMMAND ${READELF} --dynamic --dyn-syms --wide ${FILE}
    OUTPUT_VARIABLE description
    COMMAND_ERROR_IS_FATAL ANY
)

string(REGEX MATCHALL "Shared library: .[-+._A-Za-z0-9]+" libraries "${description}")
list(TRANSFORM libraries REPLACE "Shared library: ." "")
if(NOT libc.so.6 IN_LIST libraries)
    message(FATAL_ERROR "${READELF} does not show what ${FILE} needs")
endif()
list(FILTER libraries EXCLUDE REGEX "^(lib(c|m|dl|pthread|rt)\\.so|ld)")
if(libraries)
    message(SEND_ERROR "needs these libraries: ${libraries}")
endif()

string(REGEX MATCHALL "[^ ]+@(GLIBCXX|CXXABI|GCC)_[^ \n]+|GLOBAL +DEFAULT +UND _Z[^ \n]+" symbols "${description}")
if(symbols)
    message(SEND_ERROR "needs these symbols of C++: ${symbols}")
endif()
