# A project around skein that has some libraries of its own. It is only configured, and writes down
# the include folders that skein is compiled with.

cmake_minimum_required(VERSION 4.4)
project(parent LANGUAGES CXX)

foreach(name IN LISTS OWN_TARGETS)
    string(MAKE_C_IDENTIFIER own_${name} target)
    if(NOT name MATCHES ::)
        set(target ${name})
    endif()
    add_library(${target} STATIC ../mailer.cpp)
    target_include_directories(${target} INTERFACE ${PROJECT_BINARY_DIR}/own/${target})
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/own/${target})
    if(name MATCHES ::)
        add_library(${name} ALIAS ${target})
    endif()
endforeach()

include(FetchContent)
FetchContent_Declare(skein SOURCE_DIR ${PROJECT_SOURCE_DIR}/../../..)
if(DECLARED)
    FetchContent_Declare(${DECLARED} URL https://example.org/${DECLARED}.tar.gz)
endif()
FetchContent_MakeAvailable(skein ${DECLARED})

file(GENERATE OUTPUT includes.txt CONTENT "$<TARGET_PROPERTY:skein,INCLUDE_DIRECTORIES>")
