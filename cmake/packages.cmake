# Debian's packages, made by `./cmake/dev package`. Each is one install component, except that
# libskein-dev also has the files for linking skein::postgres. The libraries are static, since shared
# ones would need a newer libstdc++ than Debian has.

set(CPACK_DEBIAN_PACKAGE_VERSION ${skein_package_version})
set(same_version "(= ${CPACK_DEBIAN_PACKAGE_VERSION})")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
# Whoever makes them, as Debian's own tools know: DEBFULLNAME and DEBEMAIL.
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "The skein authors <skein@example.org>")
if(DEFINED ENV{DEBFULLNAME} AND DEFINED ENV{DEBEMAIL})
    set(CPACK_DEBIAN_PACKAGE_MAINTAINER "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "") # each package has its own
# Whatever the umask is.
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE
)

# Debian wants both files beside every package.
find_program(SKEIN_GZIP gzip REQUIRED)
string(TIMESTAMP now "%a, %d %b %Y %H:%M:%S +0000" UTC)
file(
    WRITE ${PROJECT_BINARY_DIR}/changelog
    "skein (${CPACK_DEBIAN_PACKAGE_VERSION}) unstable; urgency=medium

  * What has changed is in CHANGELOG.md, in the package skein-doc.

 -- ${CPACK_DEBIAN_PACKAGE_MAINTAINER}  ${now}
"
)
execute_process(
    COMMAND ${SKEIN_GZIP} --best --no-name --force ${PROJECT_BINARY_DIR}/changelog
    COMMAND_ERROR_IS_FATAL ANY
)

# skein_package(<component> <package> <section> <summary> <description> [<dependencies>])
macro(skein_package component package section summary description)
    install(
        FILES ${PROJECT_SOURCE_DIR}/LICENSE
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}
        RENAME copyright
        COMPONENT ${component}
    )
    install(
        FILES ${PROJECT_BINARY_DIR}/changelog.gz
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}
        COMPONENT ${component}
    )
    string(TOUPPER ${component} name)
    list(APPEND CPACK_COMPONENTS_ALL ${component})
    set(CPACK_DEBIAN_${name}_PACKAGE_NAME ${package})
    set(CPACK_DEBIAN_${name}_PACKAGE_SECTION ${section})
    set(CPACK_DEBIAN_${name}_DESCRIPTION "${summary}\n${description}")
    set(CPACK_DEBIAN_${name}_PACKAGE_DEPENDS "${ARGN}")
    set(CPACK_DEBIAN_${name}_PACKAGE_SHLIBDEPS ON)
endmacro()

skein_package(
    skein_development libskein-dev libdevel
    "durable queues, awaited by coroutines: development files"
    "Ordered message groups, job queues, streams, notifications, schedules, locks
and rate limits for C++ services, in a SQLite file or on PostgreSQL. This
package has the headers, the static libraries, and the files for CMake and
pkg-config. They need GCC 16 or newer."
    "libabsl-dev, libasio-dev, libpq-dev, libsqlitecpp-dev, libsqlite3-dev, nlohmann-json3-dev"
)
skein_package(
    skein_web_development libskein-web-dev libdevel
    "dashboard for durable queues: development files"
    "Headers, the static library and the CMake target skein::web, for services that
want to show their queues themselves."
    "libskein-dev ${same_version}, libfmt-dev, libhttp-parser-dev"
)
skein_package(
    skein_extension skein-sqlite-extension database
    "durable queues as SQL functions for SQLite"
    "Lets any program that can load an extension into SQLite publish, enqueue,
claim and acknowledge beside services that use libskein."
)
skein_package(
    skein_command skein database
    "look into durable queues, and work with them from a shell"
    "Shows what is stuck and mends it, enqueues and publishes, and runs a program
for each job, on SQLite files and PostgreSQL."
    "systemd-standalone-sysusers | systemd-sysusers"
)
skein_package(
    skein_documentation skein-doc doc
    "durable queues, awaited by coroutines: documentation"
    "The guide, the reference of all public headers, and the example programs."
)

list(APPEND CPACK_COMPONENTS_ALL skein_postgres_development)
set(CPACK_COMPONENT_SKEIN_DEVELOPMENT_GROUP skein_development)
set(CPACK_COMPONENT_SKEIN_POSTGRES_DEVELOPMENT_GROUP skein_development)
set(CPACK_DEBIAN_SKEIN_DOCUMENTATION_PACKAGE_ARCHITECTURE all)
set(CPACK_DEBIAN_SKEIN_DOCUMENTATION_PACKAGE_SHLIBDEPS OFF)

install(
    DIRECTORY ${PROJECT_SOURCE_DIR}/build/docs/html ${PROJECT_SOURCE_DIR}/examples
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/skein-doc
    COMPONENT skein_documentation
)
install(
    FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md
        ${PROJECT_SOURCE_DIR}/COMPATIBILITY.md
    DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/skein-doc
    COMPONENT skein_documentation
)

install(
    CODE
        "execute_process(
            COMMAND ${SKEIN_GZIP} --best --no-name --force
                \$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_MANDIR}/man1/skein.1
            COMMAND_ERROR_IS_FATAL ANY
        )"
    COMPONENT skein_command
)

# The units name /usr/bin/skein, so only the package has them.
set(services ${PROJECT_SOURCE_DIR}/src/command/services)
file(GLOB units ${services}/*.service ${services}/*.timer)
install(FILES ${units} DESTINATION lib/systemd/system COMPONENT skein_command)
install(
    FILES ${services}/sysusers.conf
    DESTINATION lib/sysusers.d RENAME skein.conf COMPONENT skein_command
)
set(CPACK_DEBIAN_SKEIN_COMMAND_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_SKEIN_COMMAND_PACKAGE_CONTROL_EXTRA
    ${services}/postinst ${services}/prerm ${services}/postrm
)

include(CPack)
