# Finds standalone Asio and defines the target Asio::asio.
#
# Debian ships the headers and neither a CMake package nor a pkg-config file. Where there is a
# target asio::asio or asio (of vcpkg, Conan or a parent project), it is used. Installed beside
# skeinConfig.cmake.

find_package(Threads QUIET)
if(NOT TARGET asio::asio AND NOT TARGET asio AND NOT Asio_INCLUDE_DIR)
    find_package(asio CONFIG QUIET)
endif()

set(_Asio_target "")
if(TARGET asio::asio)
    set(_Asio_target asio::asio)
elseif(TARGET asio)
    set(_Asio_target asio)
endif()

if(_Asio_target)
    if(asio_VERSION)
        set(Asio_VERSION "${asio_VERSION}")
    endif()
    set(_Asio_where _Asio_target)
else()
    find_path(Asio_INCLUDE_DIR asio.hpp)
    mark_as_advanced(Asio_INCLUDE_DIR)
    set(_Asio_where Asio_INCLUDE_DIR)

    if(EXISTS "${Asio_INCLUDE_DIR}/asio/version.hpp")
        # "#define ASIO_VERSION 102201 // 1.22.1": major * 100000 + minor * 100 + patch.
        file(
            STRINGS "${Asio_INCLUDE_DIR}/asio/version.hpp" _Asio_line
            REGEX "#define ASIO_VERSION [0-9]+"
        )
        if(_Asio_line MATCHES "ASIO_VERSION ([0-9]+)")
            math(EXPR _Asio_major "${CMAKE_MATCH_1} / 100000")
            math(EXPR _Asio_minor "${CMAKE_MATCH_1} / 100 % 1000")
            math(EXPR _Asio_patch "${CMAKE_MATCH_1} % 100")
            set(Asio_VERSION "${_Asio_major}.${_Asio_minor}.${_Asio_patch}")
        endif()
    endif()
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(
    Asio
    REQUIRED_VARS ${_Asio_where} Threads_FOUND
    VERSION_VAR Asio_VERSION
)

if(Asio_FOUND AND NOT TARGET Asio::asio)
    add_library(Asio::asio INTERFACE IMPORTED)
    target_compile_definitions(Asio::asio INTERFACE ASIO_STANDALONE)
    target_link_libraries(Asio::asio INTERFACE Threads::Threads)
    if(_Asio_target)
        target_link_libraries(Asio::asio INTERFACE ${_Asio_target})
    else()
        target_include_directories(Asio::asio INTERFACE "${Asio_INCLUDE_DIR}")
    endif()

    # Before 1.26, Asio does not see that clang has coroutines with libstdc++. Every translation
    # unit must agree about it, hence on the target.
    if(NOT Asio_VERSION VERSION_GREATER_EQUAL 1.26)
        target_compile_definitions(
            Asio::asio
            INTERFACE $<$<CXX_COMPILER_ID:Clang>:ASIO_HAS_CO_AWAIT=1>
        )
    endif()

    # By itself, Asio allocates with std::aligned_alloc only in a source that includes a header of
    # libstdc++ before it, and with operator new in all others. One program then frees with one what
    # it allocated with the other.
    target_compile_definitions(Asio::asio INTERFACE ASIO_HAS_STD_ALIGNED_ALLOC=1)
endif()
