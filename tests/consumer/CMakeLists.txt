# The project of a user of skein. It knows nothing of this repository, except the folder that
# SKEIN_SOURCE_DIR may name.

cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

if(DEFINED SKEIN_SOURCE_DIR)
    # This ends in add_subdirectory, and CPM ends in this.
    include(FetchContent)
    FetchContent_Declare(skein SOURCE_DIR ${SKEIN_SOURCE_DIR})
    FetchContent_MakeAvailable(skein)
else()
    find_package(skein 1.0 CONFIG REQUIRED)
    # What a program loads at run time, for users who package it.
    if(TARGET skein::extension)
        file(GENERATE OUTPUT extension.txt CONTENT "$<TARGET_FILE:skein::extension>")
    endif()
endif()

# EVERY_HEADER names a source that includes each public header.
add_executable(consumer main.cpp mailer.cpp ${EVERY_HEADER})
target_link_libraries(consumer PRIVATE skein::skein)
