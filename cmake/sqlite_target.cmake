# CMake 4 has renamed SQLite::SQLite3, and warns about every target that links the old name. Using
# the new name would not help, because SQLiteCpp's package links the old one. Installed beside
# skeinConfig.cmake.

if(TARGET SQLite::SQLite3)
    get_target_property(_skein_aliased SQLite::SQLite3 ALIASED_TARGET)
    if(NOT _skein_aliased)
        set_property(TARGET SQLite::SQLite3 PROPERTY DEPRECATION)
    endif()
endif()
