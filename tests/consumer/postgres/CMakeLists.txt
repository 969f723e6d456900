# The project of a user whose queues are on a PostgreSQL server.

cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

find_package(skein CONFIG REQUIRED COMPONENTS postgres)

add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE skein::postgres)
