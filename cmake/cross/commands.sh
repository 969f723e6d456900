# `./cmake/dev cross`, which reads this file and lends it its functions and lists of packages.
# shellcheck shell=sh disable=SC2046,SC2086,SC2154,SC2164

downloads=$root/build/cross

# source_apt <arguments of apt-get>: knows Debian's source packages, and leaves the system alone.
source_apt() {
    apt-get -qq -o Dir::Etc::SourceList="$downloads/apt/sources.list" -o Dir::Etc::SourceParts=- \
        -o Dir::State::Lists="$downloads/apt/lists" -o Dir::Cache="$downloads/apt" \
        -o APT::Sandbox::User="$(id -un)" "$@"
}

# unpack_source <package>/<release> <folder>
unpack_source() {
    source_apt source --download-only --tar-only "$1"
    mkdir -p "$2"
    tar -x -f "${1%/*}"_*.orig.tar.* -C "$2" --strip-components=1 --warning=no-unknown-keyword
}

# Makes local copies of the libraries that cmake/fetched would download. They are Debian 13's releases,
# except for SQLiteCpp, which is the oldest that skein supports. A folder that exists is kept, so one
# with the pinned releases tests those.
copy_sources() (
    [ ! -d "$downloads/sources" ] || return 0
    need libc6-dev make tcl bzip2 xz-utils
    rm -rf "$downloads/apt"
    mkdir -p "$downloads/apt/lists/partial" "$downloads/apt/sources/sqlite3"
    cd "$downloads/apt"
    key=/usr/share/keyrings/debian-archive-keyring.gpg
    printf "deb-src [signed-by=$key] http://deb.debian.org/debian %s main\n" bookworm trixie \
        >sources.list
    source_apt update
    unpack_source abseil/trixie sources/absl
    unpack_source asio/trixie sources/asio/asio
    unpack_source googletest/trixie sources/googletest
    unpack_source nlohmann-json3/trixie sources/nlohmann_json
    unpack_source sqlitecpp/bookworm sources/sqlitecpp
    unpack_source sqlite3/trixie sqlite3
    (cd sqlite3 && ./configure && make sqlite3.c) >sqlite3.log
    cp sqlite3/sqlite3.c sqlite3/sqlite3.h sqlite3/sqlite3ext.h sources/sqlite3
    mv sources "$downloads"
    rm -rf "$downloads/apt"
)

cross_boost() {
    if [ -n "$builds_only" ]; then
        need $library $testing $(packages_of_preset boost)
        configure boost
        build boost --target skein skein_extension
    else
        run_tests boost conformance consumer example runtime threads
    fi
}

# A user's project on a system that has none of the libraries. It builds and installs skein, and
# then builds again with that installation.
cross_fetch() {
    need libc6-dev ninja-build tzdata
    copy_sources
    set --
    for copy in "$downloads"/sources/*; do
        name=$(basename "$copy" | tr '[:lower:]' '[:upper:]')
        set -- "$@" -D "FETCHCONTENT_SOURCE_DIR_$name=$copy"
    done
    cmake -S tests/consumer -B build/fetch -G Ninja --no-warn-unused-cli "$@" \
        -D SKEIN_SOURCE_DIR="$root" -D SKEIN_INSTALL=ON -D FETCHCONTENT_TRY_FIND_PACKAGE_MODE=NEVER
    cmake --build build/fetch --parallel "$cores"
    rm -rf build/fetch/app.db* build/fetch/prefix build/fetch/installed
    cmake --install build/fetch --prefix build/fetch/prefix >/dev/null
    cmake -S tests/consumer -B build/fetch/installed -G Ninja -D CMAKE_PREFIX_PATH="$root/build/fetch/prefix"
    cmake --build build/fetch/installed --parallel "$cores"
    if { ninja -C build/fetch/installed -t deps && ninja -C build/fetch/installed -t commands; } |
        grep -iE '(/usr|/cross/sources)/[^ ]*(absl|asio|nlohmann|sqlite)'; then
        echo "The consumer has used these files instead of the installed ones." >&2
        exit 1
    fi
    [ -n "$builds_only" ] || (cd build/fetch && ./consumer && cd installed && ./consumer)
}

cross() {
    case $#:${2:-} in
        1:) builds_only= ;;
        2:--build-only) builds_only=yes ;;
        *) help >&2; exit 2 ;;
    esac
    case $1 in
        boost | fetch) "cross_$1" ;;
        *) help >&2; exit 2 ;;
    esac
}
