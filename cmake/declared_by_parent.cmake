# Adds the libraries that the parent project has declared for FetchContent, as if it had listed them
# before skein. Otherwise skein would take an installed release, and its targets would have the same
# names as those that the parent adds afterwards.

set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON) # a declaration may prefer an installed package
foreach(name nlohmann_json json absl abseil abseil-cpp sqlitecpp)
    # FetchContent has no function that says whether a name is declared.
    get_property(is_declared GLOBAL PROPERTY _FetchContent_${name}_savedDetails DEFINED)
    if(is_declared)
        FetchContent_MakeAvailable(${name})
    endif()
endforeach()
