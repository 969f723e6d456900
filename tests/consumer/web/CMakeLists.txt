# The project of a user whose service has a dashboard.

cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

find_package(skein CONFIG REQUIRED COMPONENTS web)

add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE skein::web)
