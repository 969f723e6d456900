# Debian's packages, made by `./cmake/dev package`. Each is one install component, except that
# libskein-dev also has the files for linking skein::postgres.

set(CPACK_DEBIAN_PACKAGE_VERSION ${skein_package_version})
set(soname ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})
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
# dpkg-shlibdeps finds our own libraries here; what depends on them says so below.
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS
    ${PROJECT_BINARY_DIR} ${PROJECT_BINARY_DIR}/src/postgres ${PROJECT_BINARY_DIR}/src/web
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

# For the packages of shared libraries: what links them depends on this version or a newer one.
function(skein_shared_library component library package)
    set(control ${PROJECT_BINARY_DIR}/${component})
    file(WRITE ${control}/shlibs "${library} ${soname} ${package} (>= ${CPACK_DEBIAN_PACKAGE_VERSION})\n")
    file(WRITE ${control}/triggers "activate-noawait ldconfig\n")
    string(TOUPPER ${component} name)
    # CPack's own strict permissions would make `triggers` executable, which lintian refuses.
    file(
        CHMOD ${control}/shlibs ${control}/triggers
        PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ
    )
    set(CPACK_DEBIAN_${name}_PACKAGE_CONTROL_EXTRA
        ${control}/shlibs ${control}/triggers PARENT_SCOPE
    )
endfunction()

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
    skein_runtime libskein${soname} libs
    "durable queues in a SQLite file, awaited by coroutines"
    "Ordered message groups, job queues, streams, notifications, schedules, locks
and rate limits for C++ services that have an asio io_context and a database.
No broker, no daemon."
)
skein_package(
    skein_postgres libskein-postgres${soname} libs
    "durable queues on PostgreSQL, awaited by coroutines"
    "The same transports, queues and workers as in libskein, for services that
have outgrown one host."
    "libskein${soname} ${same_version}"
)
skein_package(
    skein_web libskein-web${soname} libs
    "dashboard for durable queues"
    "An HTTP server for services that want to show their queues themselves."
    "libskein${soname} ${same_version}, libskein-postgres${soname} ${same_version}"
)
skein_package(
    skein_development libskein-dev libdevel
    "durable queues, awaited by coroutines: development files"
    "Headers, CMake packages and pkg-config files for skein::skein and
skein::postgres."
    "libskein${soname} ${same_version}, libskein-postgres${soname} ${same_version}, libasio-dev, libsqlitecpp-dev, libsqlite3-dev, nlohmann-json3-dev"
)
skein_package(
    skein_web_development libskein-web-dev libdevel
    "dashboard for durable queues: development files"
    "Headers and the CMake target skein::web, for services that want to show their
queues themselves."
    "libskein-dev ${same_version}, libskein-web${soname} ${same_version}"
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
    "libskein${soname} ${same_version}, libskein-postgres${soname} ${same_version}, libskein-web${soname} ${same_version}, systemd-standalone-sysusers | systemd-sysusers"
)
skein_package(
    skein_documentation skein-doc doc
    "durable queues, awaited by coroutines: documentation"
    "The guide, the reference of all public headers, and the example programs."
)
skein_shared_library(skein_runtime libskein libskein${soname})
skein_shared_library(skein_postgres libskein_postgres libskein-postgres${soname})
skein_shared_library(skein_web libskein_web libskein-web${soname})

# The libraries are linked through files that belong to the developers' package.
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
