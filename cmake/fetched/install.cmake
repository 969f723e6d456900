# Installs the libraries in the list `skein_bundled` as parts of skein's package. They go into folders
# of their own, because other projects of the same prefix must not get them instead of the system's.

set(skein_bundled_headers ${CMAKE_INSTALL_INCLUDEDIR}/skein/bundled)

# skein_install_headers(<name for FetchContent> <folder in its sources>)
function(skein_install_headers name folder)
    FetchContent_GetProperties(${name} SOURCE_DIR sources)
    install(
        DIRECTORY ${sources}/${folder}/
        DESTINATION ${skein_bundled_headers}
        COMPONENT skein_development
        FILES_MATCHING REGEX "\\.(h|[hi]pp)$"
    )
endfunction()

# skein_install_license(<name for FetchContent> <file in its sources>)
function(skein_install_license name file)
    FetchContent_GetProperties(${name} SOURCE_DIR sources)
    install(
        FILES ${sources}/${file}
        DESTINATION ${CMAKE_INSTALL_DATADIR}/skein/licenses/${name}
        COMPONENT skein_runtime
    )
endfunction()

function(skein_install_libraries)
    install(
        TARGETS ${ARGN}
        EXPORT skeinTargets
        LIBRARY COMPONENT skein_runtime
        ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}/skein COMPONENT skein_development
        INCLUDES DESTINATION ${skein_bundled_headers}
    )
endfunction()

# Sets <result> to the targets of Abseil that skein links, directly or not. No others are built.
function(skein_find_linked_absl result)
    set(found "")
    set(unvisited skein)
    while(unvisited)
        list(POP_FRONT unvisited target)
        get_target_property(links ${target} INTERFACE_LINK_LIBRARIES)
        string(REGEX MATCHALL "absl::[a-z0-9_]+" aliases "${links}")
        foreach(alias IN LISTS aliases)
            get_target_property(library ${alias} ALIASED_TARGET)
            if(NOT library IN_LIST found)
                list(APPEND found ${library})
                list(APPEND unvisited ${library})
            endif()
        endforeach()
    endwhile()
    set(${result} ${found} PARENT_SCOPE)
endfunction()

if(Asio IN_LIST skein_bundled)
    # skeinConfig.cmake points FindAsio.cmake to them.
    skein_install_headers(asio ${skein_asio_folder}/include)
    skein_install_license(asio ${skein_asio_folder}/LICENSE_1_0.txt)
endif()
if(SQLite3 IN_LIST skein_bundled)
    skein_install_headers(sqlite3 .)
    skein_install_libraries(skein_sqlite3)
endif()
if(SQLiteCpp IN_LIST skein_bundled)
    skein_install_headers(sqlitecpp include)
    skein_install_license(sqlitecpp LICENSE.txt)
    skein_install_libraries(SQLiteCpp)
endif()
if(nlohmann_json IN_LIST skein_bundled)
    skein_install_headers(nlohmann_json include)
    skein_install_license(nlohmann_json LICENSE.MIT)
    skein_install_libraries(nlohmann_json)
endif()
if(absl IN_LIST skein_bundled)
    skein_install_license(absl LICENSE)
    if(skein_type STREQUAL STATIC_LIBRARY)
        skein_find_linked_absl(libraries)
        skein_install_libraries(${libraries}) # no header of skein includes Abseil
    endif()
endif()
