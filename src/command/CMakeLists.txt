# The program `skein`: everything that it does goes through the public headers.

file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.cpp)
if(NOT TARGET skein_web)
    list(FILTER sources EXCLUDE REGEX "/subcommands/web\\.cpp$")
endif()
if(NOT TARGET skein_postgres)
    list(FILTER sources EXCLUDE REGEX "/subcommands/move\\.cpp$")
endif()
add_executable(skein_command ${sources})
target_include_directories(skein_command PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(skein_command PRIVATE skein absl::time CLI11::CLI11)
# When g++ optimizes CLI11's `get_options`, it reports a fault that does not exist.
target_compile_options(skein_command PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-free-nonheap-object>)
if(TARGET skein_postgres)
    target_link_libraries(skein_command PRIVATE skein_postgres)
endif()
if(TARGET skein_web)
    target_link_libraries(skein_command PRIVATE skein_web)
    target_compile_definitions(skein_command PRIVATE SKEIN_COMMAND_HAS_WEB)
endif()
if(SKEIN_DEBIAN_PACKAGES)
    skein_link_runtime_statically(skein_command)
endif()
set_target_properties(
    skein_command
    PROPERTIES
        OUTPUT_NAME skein
        UNITY_BUILD_BATCH_SIZE 0 # all in one
        INSTALL_RPATH $ORIGIN/../${CMAKE_INSTALL_LIBDIR} # for a shared skein of the same prefix
)

# The program writes them itself, from the text of its --help.
if(NOT CMAKE_CROSSCOMPILING)
    add_custom_command(
        TARGET skein_command POST_BUILD
        COMMAND skein_command man > skein.1
        COMMAND skein_command completion bash > skein.bash
        COMMAND skein_command completion zsh > _skein
        COMMAND skein_command completion fish > skein.fish
        VERBATIM
    )
endif()
