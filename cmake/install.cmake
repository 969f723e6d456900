include(CMakePackageConfigHelpers)

set(skein_package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/skein)

# A program's search path does not apply to what its libraries need, so they must find each other.
if(skein_type STREQUAL SHARED_LIBRARY)
    foreach(library skein skein_postgres skein_web)
        if(TARGET ${library})
            set_property(TARGET ${library} APPEND PROPERTY INSTALL_RPATH $ORIGIN)
        endif()
    endforeach()
endif()

# What a distribution puts into packages of their own: the shared library, what one needs to compile
# against it, and the SQLite extension.
install(
    TARGETS skein
    EXPORT skeinTargets
    LIBRARY COMPONENT skein_runtime NAMELINK_COMPONENT skein_development
    ARCHIVE COMPONENT skein_development
    FILE_SET HEADERS COMPONENT skein_development
    FILE_SET generated_headers COMPONENT skein_development
)
if(skein_bundled)
    include(${CMAKE_CURRENT_LIST_DIR}/fetched/install.cmake)
endif()
install(
    EXPORT skeinTargets
    NAMESPACE skein::
    DESTINATION ${skein_package_dir}
    COMPONENT skein_development
)
if(SKEIN_BUILD_EXTENSION)
    set(skein_extension_dir ${CMAKE_INSTALL_LIBDIR}/skein)
    install(
        TARGETS skein_extension
        EXPORT skeinExtensionTargets
        LIBRARY DESTINATION ${skein_extension_dir} COMPONENT skein_extension
    )
    install(
        FILES
            ${skein_extension_aliases}
        DESTINATION ${skein_extension_dir}
        COMPONENT skein_extension
    )
    install(
        EXPORT skeinExtensionTargets
        NAMESPACE skein::
        DESTINATION ${skein_package_dir}
        COMPONENT skein_extension
    )
endif()

if(SKEIN_BUILD_POSTGRES)
    install(
        TARGETS skein_postgres
        EXPORT skeinPostgresTargets
        LIBRARY COMPONENT skein_postgres NAMELINK_COMPONENT skein_postgres_development
        ARCHIVE COMPONENT skein_postgres_development
    )
    install(
        EXPORT skeinPostgresTargets
        NAMESPACE skein::
        DESTINATION ${skein_package_dir}
        COMPONENT skein_postgres_development
    )
endif()

if(SKEIN_BUILD_WEB)
    install(
        TARGETS skein_web
        EXPORT skeinWebTargets
        LIBRARY COMPONENT skein_web NAMELINK_COMPONENT skein_web_development
        ARCHIVE COMPONENT skein_web_development
        FILE_SET HEADERS COMPONENT skein_web_development
    )
    install(
        EXPORT skeinWebTargets
        NAMESPACE skein::
        DESTINATION ${skein_package_dir}
        COMPONENT skein_web_development
    )
endif()

if(SKEIN_BUILD_COMMAND)
    install(TARGETS skein_command RUNTIME COMPONENT skein_command)
    function(skein_install_text file folder name)
        install(
            FILES ${PROJECT_BINARY_DIR}/src/command/${file}
            DESTINATION ${folder}
            COMPONENT skein_command
            RENAME ${name}
            OPTIONAL # none is made when cross-compiling
        )
    endfunction()
    skein_install_text(skein.1 ${CMAKE_INSTALL_MANDIR}/man1 skein.1)
    skein_install_text(skein.bash ${CMAKE_INSTALL_DATADIR}/bash-completion/completions skein)
    # Debian's zsh looks for site-functions below /usr/local only.
    set(zsh_folder site-functions)
    if(SKEIN_DEBIAN_PACKAGES)
        set(zsh_folder vendor-completions)
    endif()
    skein_install_text(_skein ${CMAKE_INSTALL_DATADIR}/zsh/${zsh_folder} _skein)
    skein_install_text(skein.fish ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d skein.fish)
    install(
        FILES src/command/services/alerts.yml src/command/services/nginx.conf
        DESTINATION ${CMAKE_INSTALL_DATADIR}/skein
        COMPONENT skein_command
    )
endif()

configure_package_config_file(
    cmake/skeinConfig.cmake.in skeinConfig.cmake
    INSTALL_DESTINATION ${skein_package_dir}
    PATH_VARS CMAKE_INSTALL_INCLUDEDIR
)
write_basic_package_version_file(skeinConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(
    FILES
        ${PROJECT_BINARY_DIR}/skeinConfig.cmake
        ${PROJECT_BINARY_DIR}/skeinConfigVersion.cmake
        cmake/FindAsio.cmake
        cmake/sqlite_target.cmake
    DESTINATION ${skein_package_dir}
    COMPONENT skein_development
)

# Whoever has no pkg-config needs no file for it.
find_package(PkgConfig QUIET)
if(NOT PkgConfig_FOUND)
    return()
elseif(skein_bundled)
    message(STATUS "skein.pc is left out, because it cannot describe fetched libraries.")
    return()
endif()

# pkg-config knows nothing of CMake's targets, so what they would add is written out.
set(skein_pc_cflags -DASIO_STANDALONE -DASIO_HAS_STD_ALIGNED_ALLOC=1)
if(Asio_VERSION VERSION_LESS 1.26)
    # FindAsio.cmake sets this for clang alone; g++ finds the same by itself.
    list(APPEND skein_pc_cflags -DASIO_HAS_CO_AWAIT=1)
endif()
if(Asio_INCLUDE_DIR AND NOT Asio_INCLUDE_DIR IN_LIST CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES)
    # A program must use the Asio that the library was built with.
    list(APPEND skein_pc_cflags -isystem${Asio_INCLUDE_DIR})
endif()
set(skein_pc_libs "")
if(skein_type STREQUAL STATIC_LIBRARY)
    list(APPEND skein_pc_cflags -DSKEIN_STATIC_DEFINE)
    # Not as a required package: a consumer would get the macros that Abseil is compiled with.
    pkg_check_modules(skein_absl QUIET absl_time)
    if(NOT skein_absl_FOUND)
        message(STATUS "skein.pc is left out. It needs Abseil's absl_time.pc on PKG_CONFIG_PATH.")
        return()
    endif()
    set(skein_pc_libs ${skein_absl_LDFLAGS} -Wl,--gc-sections)
endif()
if(SKEIN_USE_BOOST_ASIO) # needs none of the above
    set(skein_pc_cflags -DSKEIN_USE_BOOST_ASIO)
    get_target_property(boost_includes Boost::headers INTERFACE_INCLUDE_DIRECTORIES)
    list(REMOVE_ITEM boost_includes ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
    list(TRANSFORM boost_includes PREPEND -isystem)
    list(APPEND skein_pc_cflags ${boost_includes})
endif()
list(JOIN skein_pc_cflags " " skein_pc_cflags)
list(JOIN skein_pc_libs " " skein_pc_libs)

# The way from the file back to the prefix: the installed tree can be moved.
file(RELATIVE_PATH skein_pc_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
string(REGEX REPLACE "/$" "" skein_pc_prefix ${skein_pc_prefix})
set(skein_pc_extension "")
if(SKEIN_BUILD_EXTENSION)
    set(skein_pc_extension "extension=\${libdir}/skein/skein${CMAKE_SHARED_LIBRARY_SUFFIX}\n")
endif()
configure_file(cmake/skein.pc.in skein.pc @ONLY)
install(
    FILES ${PROJECT_BINARY_DIR}/skein.pc
    DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
    COMPONENT skein_development
)
if(SKEIN_BUILD_POSTGRES)
    set(skein_pc_postgres_libs "")
    if(skein_type STREQUAL STATIC_LIBRARY)
        set(skein_pc_postgres_libs -lpq)
    endif()
    configure_file(cmake/skein-postgres.pc.in skein-postgres.pc @ONLY)
    install(
        FILES ${PROJECT_BINARY_DIR}/skein-postgres.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
        COMPONENT skein_postgres_development
    )
endif()
