# The demo starts itself through /proc, and runs dpkg-query.
if(LINUX)
    file(GLOB sources CONFIGURE_DEPENDS package_log/*.cpp)
    add_executable(package_log ${sources})
    target_link_libraries(package_log PRIVATE $<TARGET_NAME_IF_EXISTS:skein::postgres>)
    set_target_properties(package_log PROPERTIES UNITY_BUILD_BATCH_SIZE 0) # all sources at once
endif()

if(TARGET skein::web AND SKEIN_PROMETHEUS_CPP)
    # RESTinio's own target defines macros that change Asio, which the library was built without.
    find_package(fmt REQUIRED)
    file(GLOB sources CONFIGURE_DEPENDS server/*.cpp)
    add_executable(server ../operations/prometheus_observer.cpp ${sources})
    target_link_libraries(server PRIVATE fmt::fmt ${SKEIN_HTTP_PARSER} ${SKEIN_PROMETHEUS_CPP})
else()
    message(STATUS "The example server is left out. It needs skein::web and prometheus-cpp-dev.")
endif()

find_library(SKEIN_LIBMOSQUITTO mosquitto)
if(LINUX AND SKEIN_LIBMOSQUITTO)
    add_library(forwarding_agent STATIC store_and_forward/agent.cpp store_and_forward/broker.cpp)
    target_link_libraries(forwarding_agent PUBLIC skein::skein PRIVATE ${SKEIN_LIBMOSQUITTO})
    add_executable(store_and_forward store_and_forward/main.cpp)
    target_link_libraries(store_and_forward PRIVATE forwarding_agent)
else()
    message(STATUS "The example store_and_forward is left out. It needs Linux and libmosquitto-dev.")
endif()
