# `./cmake/dev cross`, which reads this file and lends it its functions and lists of packages.
# shellcheck shell=sh disable=SC2046,SC2086,SC2154,SC2164

downloads=$root/build/cross
build_tools="cmake ninja-build ccache"
portable_suites="conformance extension platform runtime sqlite_file sqlite_operations threads"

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
    need gcc libc6-dev make tcl bzip2 xz-utils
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

# Installing these packages would remove every other version of libc++.
unpack_libcxx() (
    [ ! -d "$downloads/libc++" ] || return 0
    mkdir -p "$downloads/debs"
    cd "$downloads/debs"
    apt-get -qq -o APT::Sandbox::User="$(id -un)" download \
        libc++-19-dev libc++1-19 libc++abi-19-dev libc++abi1-19 libunwind-19-dev libunwind-19
    for package in *.deb; do
        dpkg-deb --extract "$package" libc++
    done
    mv libc++ "$downloads"
    rm -rf "$downloads/debs"
)

find_zig() {
    if command -v zig >/dev/null || [ -x "$downloads/zig/bin/zig" ]; then
        return 0
    elif ! command -v micromamba >/dev/null; then
        echo "zig is missing, and Debian has no package of it. Put it on the PATH." >&2
        exit 1
    fi
    micromamba create --quiet --yes --prefix "$downloads/zig" --channel conda-forge zig=0.15
}

# compile <preset> <regular expression for targets>: makes their object files, and links nothing.
compile() {
    ninja -C "build/$1" -t targets all | sed -nE "s,^((.*/)?($2)\\.dir/.*\\.o): .*,\\1,p" |
        xargs ninja -C "build/$1" -j "$cores"
}

# check_suites <preset> <suites>...
check_suites() {
    preset=$1
    shift
    configure "$preset"
    if [ -n "$builds_only" ]; then
        build "$preset" --target skein skein_extension
    else
        build "$preset" --target $(printf '%s_tests ' "$@")
        run_ctest "$preset" --label-regex "$(labels_of "$@")" ${ctest_options:-} \
            --exclude-regex '^extension\.(kills|python|ruby)'
    fi
}

cross_windows() {
    need $build_tools g++-mingw-w64-x86-64-posix clang-19 lld-19 llvm
    [ -n "$builds_only" ] || need wine wine64 tzdata
    copy_sources
    export WINEPREFIX="$downloads/wine" WINEDEBUG=-all
    if [ -z "$builds_only" ]; then
        # Otherwise each test starts Wine's services, and ctest waits three seconds for their end.
        mkdir -p "$WINEPREFIX"
        trap 'wineserver --kill' EXIT
        wineserver --persistent
        wineboot --init
    fi
    # All programs share the descriptors of Wine's server, and one long test can use them up.
    ctest_options='--parallel 1'
    check_suites windows $portable_suites
}

cross_macos() {
    need $build_tools libpq-dev
    find_zig
    copy_sources
    configure macos -D CMAKE_CXX_COMPILER_LAUNCHER= # zig has a cache of its own
    compile macos 'skein|skein_extension|skein_postgres'
}

cross_libcxx() {
    need $build_tools clang-19 libpq-dev tzdata
    unpack_libcxx
    copy_sources
    check_suites libc++ $portable_suites
}

cross_arm64() {
    need $build_tools g++-aarch64-linux-gnu qemu-user tzdata
    copy_sources
    check_suites arm64 conformance threads
}

cross_armhf() {
    need $build_tools g++-arm-linux-gnueabihf qemu-user tzdata
    copy_sources
    check_suites armhf conformance
}

cross_boost() {
    if [ -n "$builds_only" ]; then
        need $library $testing $(packages_of_preset boost)
        check_suites boost
    else
        run_tests boost conformance consumer example runtime threads
    fi
}

# A user's project on a system that has none of the libraries. It builds and installs skein, and
# then builds again with that installation.
cross_fetch() {
    need $build_tools g++ tzdata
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

# run_in <root of a system> <command>: the mounts are private, and end with the command.
run_in() {
    # shellcheck disable=SC2016
    unshare --mount sh -ec '
        mount --bind "$0" "$0"
        mount -t proc proc "$0/proc"
        mount --rbind /dev "$0/dev"
        exec chroot "$0" env -i HOME=/root PATH=/usr/sbin:/usr/bin sh -c "cd /skein && $1"
    ' "$1" "$2" </dev/null
}

# cross_debian <target> <code name>: the README's two commands in a bare Debian, where they install
# what they need.
cross_debian() {
    if [ "$(id -u)" -ne 0 ]; then
        echo "A chroot needs root." >&2
        exit 1
    fi
    need debootstrap
    system=$downloads/$1
    if [ ! -d "$system" ]; then
        rm -rf --one-file-system "$system.new"
        mkdir -p "$downloads"
        debootstrap --variant=minbase "$2" "$system.new" >/dev/null
        mv "$system.new" "$system"
    fi
    mkdir -p "$system/skein"
    find "$system/skein" -mindepth 1 -maxdepth 1 ! -name build -exec rm -rf {} +
    # A source that has changed since the last copy may still be older than what was built from it.
    tar -c --exclude=./build --exclude=./.git . | tar -x --touch -C "$system/skein"
    timed './cmake/dev demo' run_in "$system" './cmake/dev demo'
    [ -n "$builds_only" ] || timed './cmake/dev test' run_in "$system" './cmake/dev test'
    printf '\nTime of each command:\n%s' "$times"
    du -sh "$system/skein/build"
}

cross() {
    case $#:${2:-} in
        1:) builds_only= ;;
        2:--build-only) builds_only=yes ;;
        *) help >&2; exit 2 ;;
    esac
    case $1 in
        windows | macos | arm64 | armhf | boost | fetch) "cross_$1" ;;
        debian12) cross_debian debian12 bookworm ;;
        debian13) cross_debian debian13 trixie ;;
        libc++) cross_libcxx ;;
        *) help >&2; exit 2 ;;
    esac
}
