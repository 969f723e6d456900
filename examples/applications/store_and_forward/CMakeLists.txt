add_library(forwarding_agent STATIC agent.cpp broker.cpp)
target_link_libraries(forwarding_agent PUBLIC skein::skein PRIVATE ${SKEIN_LIBMOSQUITTO})
set_target_properties(forwarding_agent PROPERTIES CXX_EXTENSIONS OFF)

skein_example(store_and_forward main.cpp)
target_link_libraries(store_and_forward PRIVATE forwarding_agent)

if(SKEIN_BUILD_TESTS)
    skein_example(simulated_device test/simulated_device.cpp)
    target_link_libraries(simulated_device PRIVATE forwarding_agent skein_test_support)
    skein_test(
        example.store_and_forward EXTENDED NEEDS mosquitto python
        BUILDS store_and_forward simulated_device
        COMMAND
            ${CMAKE_CURRENT_SOURCE_DIR}/test/test.py $<TARGET_FILE:store_and_forward>
            $<TARGET_FILE:simulated_device> ${SKEIN_MOSQUITTO}
        PROPERTIES SKIP_RETURN_CODE 77
    )
endif()
