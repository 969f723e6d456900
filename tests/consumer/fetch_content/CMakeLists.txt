cmake_minimum_required(VERSION 4.4)
project(first LANGUAGES CXX)

set(SKEIN_BUILD_POSTGRES OFF) # ON adds the target skein::postgres, and needs libpq
set(SKEIN_USE_BOOST_ASIO OFF) # ON if your program uses Boost.Asio or Boost.Beast

include(FetchContent)
FetchContent_Declare(skein URL ${CMAKE_CURRENT_SOURCE_DIR}/skein.tar.gz)
FetchContent_MakeAvailable(skein)

add_executable(program main.cpp)
target_link_libraries(program PRIVATE skein::skein)
