# cmake -DTREE=<root of the project> -P sql_width.cmake
#
# Fails for each .sql file with a line that is wider than clang-format allows in C++. No formatter
# understands these files.

file(STRINGS ${TREE}/.clang-format setting REGEX "^ColumnLimit:")
string(REGEX MATCH "[0-9]+" limit "${setting}")
string(REPEAT "[ -~]" ${limit} full_line)
file(GLOB_RECURSE files ${TREE}/src/*.sql ${TREE}/examples/*.sql ${TREE}/benchmarks/*.sql)
foreach(file IN LISTS files)
    file(READ ${file} text)
    if(text MATCHES "(^|\n)(${full_line}[^\n]+)")
        message(SEND_ERROR "${file} has a line of more than ${limit} columns:\n ${CMAKE_MATCH_2}")
    endif()
endforeach()
