# Tests where skein takes its libraries from: cmake -DCASE=<case> -DWORK=<folder> ... -P run.cmake
#
# Nothing is compiled, so skeletons stand in for the downloads. `./cmake/dev cross fetch` builds with
# the real sources.

cmake_minimum_required(VERSION 4.4)

set(ENV{CXX} "${COMPILER}")
set(packages Asio SQLite3 SQLiteCpp nlohmann_json absl)

function(write_skeletons folder)
    file(WRITE ${folder}/asio/asio/include/asio/version.hpp "#define ASIO_VERSION 103002\n")
    foreach(file sqlite3.c sqlite3.h sqlite3ext.h VERSION)
        file(WRITE ${folder}/sqlite3/${file} "")
    endforeach()
    file(WRITE ${folder}/sqlitecpp/src/Database.cpp "")
    set(nlohmann_json_targets nlohmann_json)
    set(absl_targets inlined_vector strings time)
    foreach(name nlohmann_json absl)
        file(
            WRITE ${folder}/${name}/CMakeLists.txt
            "foreach(target ${${name}_targets})
                add_library(${name}_\${target} INTERFACE)
                add_library(${name}::\${target} ALIAS ${name}_\${target})
                target_include_directories(
                    ${name}_\${target} INTERFACE $<BUILD_INTERFACE:${folder}/${name}>
                )
            endforeach()"
        )
    endforeach()
endfunction()

# configure([HIDDEN <packages>...] [OWN <targets>...] [OPTIONS <options>...]): sets `status` and
# `errors`. The build folder stays, so a second call tests a changed configuration.
function(configure)
    cmake_parse_arguments(PARSE_ARGV 0 the "" "" "HIDDEN;OWN;OPTIONS")
    foreach(package IN LISTS packages)
        string(TOUPPER ${package} name)
        string(TOLOWER ${package} folder)
        list(APPEND the_OPTIONS -DFETCHCONTENT_SOURCE_DIR_${name}=${WORK}/fetched/${folder})
    endforeach()
    list(TRANSFORM the_HIDDEN REPLACE "(.+)" "-DCMAKE_DISABLE_FIND_PACKAGE_\\1=ON")
    execute_process(
        COMMAND
            ${CMAKE_COMMAND} -S ${CMAKE_CURRENT_LIST_DIR} -B ${WORK}/build -G ${GENERATOR}
            "-DOWN_TARGETS=${the_OWN}"
            -U CMAKE_DISABLE_FIND_PACKAGE_* ${the_HIDDEN} ${the_OPTIONS}
        RESULT_VARIABLE status
        ERROR_VARIABLE errors
    )
    return(PROPAGATE status errors)
endfunction()

# configure_alone(<options>...): the same for skein as the top-level project; also sets `output`.
function(configure_alone)
    execute_process(
        COMMAND
            ${CMAKE_COMMAND} -S ${CMAKE_CURRENT_LIST_DIR}/../../.. -B ${WORK}/build -G ${GENERATOR}
            ${ARGN}
        RESULT_VARIABLE status
        OUTPUT_VARIABLE output
        ERROR_VARIABLE errors
    )
    return(PROPAGATE status output errors)
endfunction()

# require_includes(<fetched|own> <names>...): skein is compiled with exactly these of that kind.
function(require_includes kind)
    if(NOT status EQUAL 0 OR errors MATCHES "Warning[^\n]* at ")
        message(FATAL_ERROR "${errors}")
    endif()
    file(READ ${WORK}/build/includes.txt folders)
    string(REPLACE ${WORK} "" folders "${folders}")
    list(FILTER folders INCLUDE REGEX "^(/build(/.+)?)?/${kind}/")
    list(TRANSFORM folders REPLACE ".*/${kind}/([^/]+).*" "\\1")
    list(REMOVE_DUPLICATES folders)
    list(SORT folders)
    list(SORT ARGN)
    if(NOT "${folders}" STREQUAL "${ARGN}")
        message(FATAL_ERROR "The ${kind} libraries are \"${folders}\", and should be \"${ARGN}\".")
    endif()
endfunction()

# require_error(<words>...): there was one error, and it has all of the words.
function(require_error)
    string(REGEX MATCHALL "CMake Error" headings "${errors}")
    string(REGEX REPLACE "[ \n]+" " " text "${errors}")
    foreach(word IN LISTS ARGN)
        if(NOT headings STREQUAL "CMake Error" OR NOT text MATCHES "${word}")
            message(FATAL_ERROR "One error should say \"${word}\":\n${errors}")
        endif()
    endforeach()
endfunction()

file(REMOVE_RECURSE ${WORK})
write_skeletons(${WORK}/fetched)
set(ENV{https_proxy} http://127.0.0.1:1) # every download fails
set(ENV{no_proxy} localhost)

if(CASE STREQUAL installed_first)
    configure()
    require_includes(fetched)

elseif(CASE STREQUAL parents_first)
    configure(
        OWN asio SQLite::SQLite3 SQLiteCpp nlohmann_json::nlohmann_json
            absl::inlined_vector absl::strings absl::time
    )
    require_includes(fetched)
    require_includes(
        own asio own_SQLite__SQLite3 SQLiteCpp own_nlohmann_json__nlohmann_json
        own_absl__inlined_vector own_absl__strings own_absl__time
    )

elseif(CASE STREQUAL parents_sqlite)
    # The installed SQLiteCpp would bring a second SQLite.
    configure(OWN sqlite3)
    require_includes(own sqlite3)
    require_includes(fetched sqlitecpp)

elseif(CASE STREQUAL parents_static_sqlite)
    configure(OWN sqlite3 OPTIONS -DBUILD_SHARED_LIBS=ON)
    require_error("needs a shared SQLite")

elseif(CASE STREQUAL each_alone)
    foreach(package Asio SQLiteCpp nlohmann_json absl)
        configure(HIDDEN ${package} OPTIONS -DSKEIN_INSTALL=ON)
        string(TOLOWER ${package} name)
        require_includes(fetched ${name})
    endforeach()
    configure(HIDDEN SQLite3)
    require_includes(fetched sqlite3 sqlitecpp)
    file(READ ${WORK}/build/includes.txt folders)
    foreach(folder IN LISTS folders)
        if(EXISTS ${folder}/VERSION)
            message(FATAL_ERROR "${folder}/VERSION hides <version> where file names ignore case.")
        endif()
    endforeach()

elseif(CASE STREQUAL nothing_installed)
    configure(HIDDEN ${packages} OPTIONS -DSKEIN_INSTALL=ON)
    require_includes(fetched absl asio nlohmann_json sqlite3 sqlitecpp)

elseif(CASE STREQUAL declared_by_parent)
    # The parent lists these after skein, and other releases of them are installed.
    foreach(name nlohmann_json json)
        file(REMOVE_RECURSE ${WORK}/build)
        configure(
            OPTIONS -DDECLARED=${name} -DFETCHCONTENT_SOURCE_DIR_JSON=${WORK}/fetched/nlohmann_json
        )
        require_includes(fetched nlohmann_json)
    endforeach()
    file(REMOVE_RECURSE ${WORK}/build)
    configure(OPTIONS -DDECLARED=absl)
    require_includes(fetched absl)

elseif(CASE STREQUAL fetching_off)
    configure(HIDDEN ${packages} OPTIONS -DSKEIN_FETCH_DEPENDENCIES=OFF)
    require_error(libasio-dev libsqlite3-dev libsqlitecpp-dev nlohmann-json3-dev libabsl-dev)

elseif(CASE STREQUAL no_network)
    configure_alone(-DCMAKE_DISABLE_FIND_PACKAGE_Asio=ON -DCMAKE_DISABLE_FIND_PACKAGE_absl=ON)
    require_error("Cannot download" libasio-dev libabsl-dev FETCHCONTENT_SOURCE_DIR_ASIO)

elseif(CASE STREQUAL no_gmock)
    # GoogleTest's package is still found, but no header is.
    configure_alone(
        -DSKEIN_BUILD_TESTS=ON -DCMAKE_FIND_ROOT_PATH=${WORK} -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY
    )
    require_error("Cannot download" libgmock-dev)

elseif(CASE STREQUAL other_restinio)
    set(header ${WORK}/include/restinio/version.hpp)
    file(WRITE ${header} "#define RESTINIO_VERSION_MAJOR 0ull\n#define RESTINIO_VERSION_MINOR 8ull\n")
    configure_alone(-DCMAKE_PREFIX_PATH=${WORK})
    if(NOT status EQUAL 0 OR NOT output MATCHES "skein::web is left out. It needs RESTinio 0.6 or")
        message(FATAL_ERROR "skein::web should be left out:\n${output}${errors}")
    endif()
    file(WRITE ${header} "#define RESTINIO_VERSION_MAJOR 0ull\n#define RESTINIO_VERSION_MINOR 7ull\n")
    configure_alone(-DSKEIN_BUILD_WEB=ON -DCMAKE_DISABLE_FIND_PACKAGE_fmt=ON)
    require_error("llhttp, expected-lite and fmt")

elseif(CASE STREQUAL skein_from_archive)
    # The project that examples/reference/building.md shows.
    set(root ${CMAKE_CURRENT_LIST_DIR}/../../..)
    file(COPY ${CMAKE_CURRENT_LIST_DIR}/../fetch_content/CMakeLists.txt DESTINATION ${WORK})
    file(COPY_FILE ${root}/examples/first_program.cpp ${WORK}/main.cpp)
    execute_process(
        COMMAND ${CMAKE_COMMAND} -E tar czf ${WORK}/skein.tar.gz CMakeLists.txt cmake include src
        WORKING_DIRECTORY ${root} COMMAND_ERROR_IS_FATAL ANY
    )
    execute_process(
        COMMAND ${CMAKE_COMMAND} -S ${WORK} -B ${WORK}/build -G ${GENERATOR}
        COMMAND_ERROR_IS_FATAL ANY
    )

else()
    message(FATAL_ERROR "no case \"${CASE}\"")
endif()
