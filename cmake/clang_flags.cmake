# For the presets of clang. By itself, it takes the system's libstdc++, which may be too old.

execute_process(
    COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY
)
cmake_path(GET libgcc PARENT_PATH gcc_folder)
string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_folder}")
set(CMAKE_BUILD_RPATH ${gcc_folder}) # the programs need that library, too
