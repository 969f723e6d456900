# A user of a skein that was built on Boost.Asio. The package knows that; this project does not.

cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)

find_package(skein CONFIG REQUIRED)

add_executable(consumer main.cpp ${EVERY_HEADER})
target_link_libraries(consumer PRIVATE skein::skein)

# The mistake that must not build.
add_executable(mixed EXCLUDE_FROM_ALL mixed.cpp)
target_link_libraries(mixed PRIVATE skein::skein)
target_compile_options(mixed PRIVATE -USKEIN_USE_BOOST_ASIO)
