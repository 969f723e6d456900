# What GCC 16 builds needs its libstdc++, which the system that runs it may lack.

# Sets `skein_absl_archives` to the static twins of the shared libraries of Abseil that skein links,
# directly or not. Sets `skein_has_static_abseil` to whether each of them has one.
function(skein_find_absl_archives)
    set(skein_absl_archives "")
    set(skein_has_static_abseil TRUE)
    set(visited "")
    set(unvisited absl::strings absl::time)
    while(unvisited)
        list(POP_FRONT unvisited target)
        list(APPEND visited ${target})
        get_target_property(links ${target} INTERFACE_LINK_LIBRARIES)
        string(REGEX MATCHALL "absl::[a-z0-9_]+" links "${links}")
        list(REMOVE_ITEM links ${visited} ${unvisited})
        list(APPEND unvisited ${links})
        list(REMOVE_DUPLICATES unvisited)

        get_target_property(type ${target} TYPE)
        get_target_property(is_imported ${target} IMPORTED)
        if(NOT type STREQUAL SHARED_LIBRARY)
            continue()
        endif()
        set(archive "")
        if(is_imported)
            get_target_property(library ${target} LOCATION)
            string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive ${library})
        endif()
        list(APPEND skein_absl_archives ${archive})
        if(NOT EXISTS "${archive}")
            set(skein_has_static_abseil FALSE)
        endif()
    endwhile()
    return(PROPAGATE skein_absl_archives skein_has_static_abseil)
endfunction()
skein_find_absl_archives()

# Links libstdc++, libgcc and Abseil into the target, and hides their symbols. It must be all of
# them or none: an exception that passes from one copy of libgcc to another ends the process.
function(skein_link_runtime_statically target)
    if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
        return() # a sanitizer must intercept the calls of libstdc++
    elseif(NOT skein_has_static_abseil)
        message(
            STATUS
            "${target} will need this compiler's libstdc++, because Abseil has no static libraries."
        )
        return()
    endif()
    # The archives come first, so the shared libraries that CMake appends are no longer needed.
    list(JOIN skein_absl_archives "," archives)
    if(archives)
        target_link_options(${target} PRIVATE LINKER:--whole-archive,${archives},--no-whole-archive)
    endif()
    target_link_options(
        ${target}
        PRIVATE -static-libstdc++ -static-libgcc LINKER:--as-needed,--gc-sections,--exclude-libs,ALL
    )
endfunction()
