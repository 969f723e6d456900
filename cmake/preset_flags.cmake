# The flags of CMakePresets.json that depend on the compiler, which a preset cannot know.

if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # g++ reports these for Asio's coroutine frames, and for sources that are compiled together.
    string(APPEND CMAKE_CXX_FLAGS " -Wno-mismatched-new-delete -Wno-subobject-linkage")
    # g++ is faster when it collects its garbage less often.
    string(APPEND CMAKE_CXX_FLAGS_DEBUG " --param=ggc-min-heapsize=524288")
endif()
