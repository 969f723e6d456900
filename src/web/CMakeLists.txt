# The files that browsers get become constants.
set(version "")
foreach(asset frame.html style.css live.js patch.js sorting.js tickets.js icon.svg)
    file(READ assets/${asset} text)
    cmake_path(GET asset STEM name)
    set(${name} "${text}")
    string(SHA256 version "${version}${text}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS assets/${asset})
endforeach()
string(SUBSTRING ${version} 0 12 version)
configure_file(assets.cpp.in generated/assets.cpp @ONLY)
configure_file(frame.hpp.in generated/web/frame.hpp @ONLY)

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
add_library(skein_web ${sources} ${CMAKE_CURRENT_BINARY_DIR}/generated/assets.cpp)
add_library(skein::web ALIAS skein_web)
target_sources(
    skein_web
    PUBLIC
        FILE_SET HEADERS
        BASE_DIRS ${PROJECT_SOURCE_DIR}/include
        FILES ${web_headers}
)
target_include_directories(
    skein_web
    PRIVATE ${PROJECT_SOURCE_DIR}/src ${CMAKE_CURRENT_BINARY_DIR}/generated
)
target_include_directories(skein_web SYSTEM PRIVATE ${skein_restinio_includes})
target_compile_definitions(skein_web PRIVATE ${skein_restinio_definitions})
target_link_libraries(skein_web PUBLIC skein PRIVATE ${skein_restinio_libraries})
set_target_properties(
    skein_web
    PROPERTIES
        UNITY_BUILD_BATCH_SIZE 0 # all in one
        CXX_VISIBILITY_PRESET hidden
        VISIBILITY_INLINES_HIDDEN ON
        POSITION_INDEPENDENT_CODE ON
        VERIFY_INTERFACE_HEADER_SETS ON
        EXPORT_NAME web
        VERSION ${PROJECT_VERSION}
        SOVERSION ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR}
)
