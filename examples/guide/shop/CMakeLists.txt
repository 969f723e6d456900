cmake_minimum_required(VERSION 4.4)
project(shop LANGUAGES CXX)
find_package(skein CONFIG REQUIRED)

add_executable(order order.cpp)
target_link_libraries(order PRIVATE skein::skein)

add_executable(loop loop.cpp)
target_link_libraries(loop PRIVATE skein::skein)

add_executable(service service.cpp)
target_link_libraries(service PRIVATE skein::skein)

add_executable(mailer_test mailer_test.cpp)
target_link_libraries(mailer_test PRIVATE skein::skein)
