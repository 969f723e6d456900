# Enforces which folders may depend on which: reads every #include of the tree.
#
#   cmake -DTREE=<source tree> -P layers.cmake
#
# Inside src/ a quoted include names its folder ("runtime/engine.hpp"); <skein/...> is public.

cmake_minimum_required(VERSION 4.4)

# The layers are folders of src/. Each may include itself, and the layers and single headers that
# are listed here.
set(may_include_platform "")
set(neutral platform core runtime backend api/arguments) # what both engines build on
set(may_include_core platform)
set(may_include_text core/json_escapes.hpp core/utf8.hpp)
set(may_include_runtime platform core)
set(may_include_backend core runtime text)
set(may_include_api/arguments core runtime backend text)
set(may_include_api ${neutral} text)
set(may_include_worker ${neutral})

set(store platform core sqlite/c_api sqlite/sql sqlite/store) # what works without Asio
set(may_include_sqlite/c_api platform core)
set(may_include_sqlite/sql "")
set(may_include_sqlite/store ${store})
set(may_include_sqlite/engine ${store} runtime text)
set(may_include_sqlite/operations ${store} ${neutral} sqlite/engine text)

set(wire platform core runtime postgres/wire postgres/sql)
set(may_include_postgres/wire ${wire})
set(may_include_postgres/sql "")
set(may_include_postgres/engine ${wire})
set(may_include_postgres/operations ${wire} ${neutral} postgres/engine)

set(may_include_transfer ${store} ${wire} sqlite/engine postgres/engine postgres/operations)
set(may_include_extension ${store} text/percent_codes.hpp)
set(may_include_command text core/utf8.hpp)
set(may_include_web text core/immortal.hpp core/utf8.hpp)

# The external headers that a layer must not include.
set(sqlite_headers "^(SQLiteCpp/|sqlite3)")
set(engine_headers "^(SQLiteCpp/|sqlite3|libpq)")
foreach(layer platform runtime backend api/arguments api worker web)
    set(must_not_see_${layer} ${engine_headers})
endforeach()
foreach(layer wire engine operations)
    set(must_not_see_postgres/${layer} ${sqlite_headers})
endforeach()
set(must_not_see_core "^(asio/|skein/)|${engine_headers}")
set(must_not_see_text "^(asio|nlohmann)/|${engine_headers}")
set(must_not_see_command "^(sqlite3|libpq)") # SQLiteCpp is in the interface of a transaction
set(must_not_see_sqlite/c_api "^(asio|skein|SQLiteCpp|nlohmann)/|^libpq")
set(must_not_see_sqlite/store "^(asio|skein|SQLiteCpp)/|^libpq")
set(must_not_see_sqlite/engine "^libpq")
set(must_not_see_sqlite/operations "^libpq")
set(must_not_see_extension "^(asio|skein|SQLiteCpp)/|^libpq")

# Layers without Asio share these public headers, which may include only the standard library.
set(plain_public_headers skein/job_state.hpp skein/schedule_policy.hpp)
set(may_see_plain_public_headers core sqlite/store extension)

# Only these folders know the operating system. Elsewhere, a header that ends in .h must belong to
# a library, and no condition of the preprocessor may name a platform.
set(system_folders "^src/(platform|command/process)/")
set(library_headers "^(absl/|SQLiteCpp/|sqlite3|libpq|fmt/)")
set(platform_macros
    "_WIN(32|64)|WIN32|_MSC_VER|__(linux|unix|APPLE|MACH|MINGW|CYGWIN|ANDROID|GLIBC|[A-Za-z]+BSD)|_POSIX_|TARGET_OS_"
)

# These build on either Asio, so they leave it to <skein/asio.hpp> to say where its headers are.
set(folders_for_either_asio "^(src|tests)/")
set(folders_for_one_asio "^(src/(command|web)|tests/(consumer|refusals))/")

# A public header includes the standard library, its neighbours and these. JSON is opt-in.
set(public_headers_may_include "^([a-z_0-9]+|skein/.+)$")
set(public_asio_header_may_include
    "^(asio/(any_io_executor|awaitable|execution_context|this_coro)|boost/system/system_error)\\.hpp$"
)
set(public_json_header_may_include "^nlohmann/.+$")

# Sets <result> to the violations in <tree>, one text for each.
function(find_layer_violations tree result)
    set(violations "")
    file(
        GLOB_RECURSE files RELATIVE ${tree}
        ${tree}/include/*.[hc]pp ${tree}/src/*.[hc]pp ${tree}/src/*.[hc] ${tree}/tests/*.[hc]pp
        ${tree}/examples/*.[hc]pp ${tree}/benchmarks/*.[hc]pp
    )
    foreach(file IN LISTS files)
        file(
            STRINGS ${tree}/${file} lines ENCODING UTF-8
            REGEX "^[ \t]*#[ \t]*include[ \t]*([<\"][^>\"]+[>\"]|SKEIN_ASIO_HEADER)"
        )
        foreach(line IN LISTS lines)
            string(REGEX REPLACE "SKEIN_ASIO_HEADER\\((.+)\\)" "<asio/\\1>" line "${line}")
            string(REGEX MATCH "([<\"])([^>\"]+)[>\"]" included "${line}")
            set(reason "")
            judge_include(${tree} ${file} ${CMAKE_MATCH_1} ${CMAKE_MATCH_2} reason)
            if(reason)
                list(APPEND violations "${file} includes ${included}: ${reason}")
            endif()
        endforeach()
        if(file MATCHES "${folders_for_either_asio}" AND NOT file MATCHES "${folders_for_one_asio}")
            list(FILTER lines INCLUDE REGEX "<(boost|asio)/")
            foreach(line IN LISTS lines)
                list(APPEND violations "${file} has ${line}: write SKEIN_ASIO_HEADER")
            endforeach()
        endif()
        if(file MATCHES "^(src|include|examples)/" AND NOT file MATCHES "${system_folders}")
            file(
                STRINGS ${tree}/${file} conditions ENCODING UTF-8
                REGEX "^[ \t]*#[ \t]*(el)?if.*(${platform_macros})"
            )
            foreach(condition IN LISTS conditions)
                list(APPEND violations "${file} has ${condition}: that belongs in src/platform")
            endforeach()
        endif()
    endforeach()
    set(${result} "${violations}" PARENT_SCOPE)
endfunction()

# Sets <reason> when <file> must not include <header>; <mark> is what stands before it, < or ".
function(judge_include tree file mark header reason)
    string(REGEX MATCH "^[^/]+" top ${file})

    if(header STREQUAL "asio.hpp")
        set(${reason} "it costs seconds in every file, a single header does not" PARENT_SCOPE)
    elseif(header MATCHES "^asio/experimental/" AND NOT (
        top MATCHES "^(tests|examples)$"
        AND header MATCHES "^asio/experimental/(awaitable_operators|deferred|parallel_group)\\.hpp$"
    ))
        set(${reason} "experimental headers come and go between versions of Asio" PARENT_SCOPE)
    elseif(top STREQUAL "include")
        string(REGEX REPLACE "^include/" "" public_name ${file})
        if(public_name IN_LIST plain_public_headers AND header MATCHES "/")
            set(${reason} "layers without Asio include this header" PARENT_SCOPE)
        elseif(file STREQUAL "include/skein/json.hpp" AND header MATCHES "${public_json_header_may_include}")
            return()
        elseif(file STREQUAL "include/skein/asio.hpp" AND header MATCHES "${public_asio_header_may_include}")
            return()
        elseif(file MATCHES "/asio_configuration.hpp$" AND header MATCHES "asio/(io_context|version).hpp$")
            return()
        elseif(mark STREQUAL "\"" OR NOT header MATCHES "${public_headers_may_include}")
            set(${reason} "a public header may not" PARENT_SCOPE)
        endif()
    elseif(top STREQUAL "src")
        judge_source_include(${file} ${mark} ${header} why)
        set(${reason} "${why}" PARENT_SCOPE)
    elseif(top MATCHES "^(examples|benchmarks)$" AND mark STREQUAL "\""
        AND NOT header MATCHES "\\.pb\\.h$")
        # Their own files only, or what protoc makes; they reach the library through <skein/...>.
        cmake_path(GET file PARENT_PATH folder)
        if(NOT EXISTS ${tree}/${folder}/${header} AND NOT EXISTS ${tree}/${top}/${header})
            set(${reason} "not a file of ${top}/" PARENT_SCOPE)
        endif()
    endif()
endfunction()

# Sets <result> to the first two folders of a path below src/ if they are a layer, else to the first.
function(layer_of path result)
    string(REGEX MATCH "^[^/]+/[^/]+" layer ${path})
    if(NOT DEFINED may_include_${layer})
        string(REGEX MATCH "^[^/]+" layer ${path})
    endif()
    set(${result} ${layer} PARENT_SCOPE)
endfunction()

function(judge_source_include file mark header reason)
    set(${reason} "" PARENT_SCOPE)
    if(file STREQUAL "src/precompiled.hpp")
        # Belongs to no layer: no file includes it, and presets without it show who relies on it.
        return()
    endif()

    string(REGEX REPLACE "^src/" "" path ${file})
    layer_of(${path} layer)
    if(NOT DEFINED may_include_${layer})
        set(${reason} "its folder is no layer that layers.cmake knows" PARENT_SCOPE)
    elseif(mark STREQUAL "\"")
        layer_of(${header} included_layer)
        set(allowed ${layer} ${may_include_${layer}})
        if(NOT included_layer IN_LIST allowed AND NOT header IN_LIST allowed)
            list(REMOVE_DUPLICATES allowed)
            list(JOIN allowed ", " layers)
            set(${reason} "${layer} may include only ${layers}" PARENT_SCOPE)
        endif()
    elseif(header MATCHES "\\.h$" AND NOT header MATCHES "${library_headers}"
        AND NOT file MATCHES "${system_folders}")
        set(${reason} "a system header belongs in src/platform" PARENT_SCOPE)
    elseif(header IN_LIST plain_public_headers AND layer IN_LIST may_see_plain_public_headers)
        return()
    elseif(DEFINED must_not_see_${layer} AND header MATCHES "${must_not_see_${layer}}")
        set(${reason} "${layer} must not depend on it" PARENT_SCOPE)
    endif()
endfunction()

if(DEFINED TREE)
    find_layer_violations(${TREE} violations)
    if(violations)
        list(JOIN violations "\n  " text)
        message(FATAL_ERROR "Includes that point the wrong way:\n  ${text}")
    endif()
endif()
