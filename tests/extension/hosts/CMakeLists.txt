# Tests the loadable extension in the programs that load it, each beside a program that uses the C++
# interface.

add_executable(skein_interop ../interop_main.cpp)
target_include_directories(skein_interop PRIVATE ../..)
target_link_libraries(skein_interop PRIVATE skein::skein)
add_dependencies(extension_tests skein_interop)

# A sanitizer must be in a process from its start, which a foreign program does not ensure, and it
# must find the library that throws exceptions there.
function(skein_find_runtime result name)
    execute_process(
        COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name}
        OUTPUT_VARIABLE path
        OUTPUT_STRIP_TRAILING_WHITESPACE
    )
    set(${result} ${path} PARENT_SCOPE)
endfunction()

set(environment "")
foreach(each address thread)
    if(CMAKE_CXX_FLAGS MATCHES "-fsanitize=[a-z,]*${each}")
        string(SUBSTRING ${each} 0 1 initial)
        skein_find_runtime(sanitizer lib${initial}san.so)
        skein_find_runtime(exceptions libstdc++.so.6)
        # What Python and Ruby free only at exit is no leak of ours.
        set(environment LD_PRELOAD=${sanitizer}:${exceptions} ASAN_OPTIONS=detect_leaks=0)
    endif()
endforeach()

# skein_host_test(<name> <tools> <program> <arguments>...)
function(skein_host_test name tools)
    if(NOT tools STREQUAL sqlite3)
        set(tier EXTENDED)
    endif()
    skein_test(extension.${name} ${tier} NEEDS ${tools} COMMAND ${ARGN})
    set_tests_properties(extension.${name} PROPERTIES ENVIRONMENT "${environment}")
endfunction()

set(library $<TARGET_FILE:skein_extension>)
set(other_name $<TARGET_FILE_DIR:skein_extension>/libhonker_ext.so)
set(here ${CMAKE_CURRENT_SOURCE_DIR})

foreach(steps example both_ways)
    foreach(name library other_name)
        set(suffix ${steps})
        if(name STREQUAL "other_name")
            string(APPEND suffix .as_libhonker_ext)
        endif()
        set(arguments ${${name}} $<TARGET_FILE:skein_interop> ${here}/${steps}.steps)
        skein_host_test(shell.${suffix} sqlite3 ${here}/run.sh ${SKEIN_SQLITE_SHELL} ${arguments})
        skein_host_test(python.${suffix} python ${SKEIN_PYTHON} ${here}/run.py ${arguments})
        skein_host_test(ruby.${suffix} ruby ${SKEIN_RUBY} ${here}/run.rb ${arguments})
    endforeach()
endforeach()

skein_host_test(
    kills "python;ruby;sqlite3" ${SKEIN_PYTHON} ${here}/kills.py ${library}
    $<TARGET_FILE:skein_process> ${SKEIN_RUBY} ${SKEIN_SQLITE_SHELL}
)

# As honker's documentation describes it, in a directory where the system looks for libraries.
skein_host_test(
    shell.by_name sqlite3
    ${SKEIN_SQLITE_SHELL} -batch -init /dev/null :memory: "SELECT load_extension('honker')"
    "SELECT honker_bootstrap()"
)
set_property(
    TEST extension.shell.by_name
    APPEND PROPERTY ENVIRONMENT LD_LIBRARY_PATH=$<TARGET_FILE_DIR:skein_extension>
)

skein_test(
    extension.symbols
    COMMAND ${CMAKE_COMMAND} -DNM=${CMAKE_NM} -DEXTENSION=${library} -P ${here}/symbols.cmake
)
if(NOT sanitized)
    skein_test(
        extension.runtime NEEDS static_abseil
        COMMAND ${CMAKE_COMMAND} -DREADELF=${CMAKE_READELF} -DFILE=${library} -P ${here}/runtime.cmake
    )
    skein_test(
        extension.python.out_of_memory NEEDS python
        COMMAND ${SKEIN_PYTHON} ${here}/out_of_memory.py ${library}
    )
endif()

skein_host_test(
    python.with_sqlite3 python
    ${SKEIN_PYTHON} ${PROJECT_SOURCE_DIR}/tests/example/output_test.py with_sqlite3
    ${SKEIN_PYTHON} ${PROJECT_SOURCE_DIR}/examples/languages/python/with_sqlite3.py ${library}
)
skein_host_test(python.closing python ${SKEIN_PYTHON} ${here}/closing.py ${library})
skein_host_test(node.protections node node ${here}/protections.mjs ${library})
