#!/usr/bin/env python3
"""A program does not build with another Asio than the library's.

other_asio_test.py <compiler> <installed skein> <asio|boost> <folder of that library's headers>

The other version is conda-forge's newest, if micromamba can install it. Otherwise it is a copy of
the library's own Asio with a higher version number.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

COMPILER, PREFIX, FLAVOUR, OWN_HEADERS = (sys.argv.pop(1) for _ in range(4))
ROOT = Path(__file__).resolve().parents[2]
IS_BOOST = FLAVOUR == "boost"
FOLDER, MACRO, PACKAGE = (
    ("boost/asio", "BOOST_ASIO", "libboost-headers") if IS_BOOST else ("asio", "ASIO", "asio"))


def version_in(headers):
    file = Path(headers, FOLDER, "version.hpp")
    return file.exists() and re.search(r"define \w*ASIO_VERSION (\d+)", file.read_text())[1]


def dotted(version):
    return f"{version[:-5]}.{int(version[-5:-2])}.{int(version[-2:])}"


def setUpModule():
    global OTHER, OWN_VERSION, OTHER_VERSION
    OTHER = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory()), "other")
    OWN_VERSION = version_in(OWN_HEADERS)
    if shutil.which("micromamba"):
        subprocess.call(["timeout", "200", "micromamba", "create", "-qy", "-p", OTHER, "--no-deps",
                         "-c", "conda-forge", PACKAGE])
    if version_in(OTHER / "include") in (False, OWN_VERSION):
        print("No other release could be installed, so a renumbered copy stands in for it.")
        shutil.rmtree(OTHER, ignore_errors=True)
        file = shutil.copytree(Path(OWN_HEADERS, FOLDER), OTHER / "include" / FOLDER) / "version.hpp"
        shutil.copy(Path(OWN_HEADERS, FOLDER + ".hpp"), file.parents[1])
        file.write_text(file.read_text().replace(OWN_VERSION, str(int(OWN_VERSION) + 1)))
    OTHER_VERSION = version_in(OTHER / "include")


class OtherAsio(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "main.cpp").write_text("#include <skein/asio.hpp>\n")

    def errors_of(self, command):
        """Returns the output as one line, or nothing if the command succeeds."""
        environment = {"CXX": COMPILER, "PKG_CONFIG_PATH": next(Path(PREFIX).rglob("pkgconfig"))}
        ended = subprocess.run(command, shell=True, cwd=self.folder, env=os.environ | environment,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return " ".join(ended.stdout.split()) if ended.returncode else ""

    def compile(self, flags):
        return self.errors_of(
            f"$CXX -std=c++20 -fsyntax-only {flags} $(pkg-config --cflags skein) main.cpp")

    def build(self, get_skein, prefixes, includes=""):
        (self.folder / "CMakeLists.txt").write_text(f"""
            cmake_minimum_required(VERSION 4.4)
            project(program LANGUAGES CXX)
            {get_skein}
            add_library(program OBJECT main.cpp)
            target_link_libraries(program PRIVATE skein::skein)
            target_include_directories(program PRIVATE {includes})""")
        return self.errors_of(f"cmake -B build -G Ninja -DCMAKE_PREFIX_PATH='{prefixes}' && "
                              "ninja -C build CMakeFiles/program.dir/main.cpp.o")

    def assert_names_both_versions(self, errors):
        self.assertRegex(errors, f"skein was built with {MACRO}_VERSION {OWN_VERSION} .* "
                                 f"with {MACRO}_VERSION {OTHER_VERSION} .* build skein again")

    def test_is_refused_by_find_package(self):
        find = "find_package(skein CONFIG REQUIRED)"
        if IS_BOOST:  # its headers come without a CMake package
            self.assert_names_both_versions(self.build(find, PREFIX, OTHER / "include"))
        else:
            self.assertIn(f"built with Asio {dotted(OWN_VERSION)}, but this project has found Asio "
                          f"{dotted(OTHER_VERSION)}", self.build(find, f"{OTHER};{PREFIX}"))

    def test_is_refused_with_pkg_config(self):
        self.assertEqual(self.compile(""), "")
        self.assert_names_both_versions(self.compile(f"-I{OTHER}/include"))

    def test_is_refused_with_fetch_content_but_a_macro_of_the_whole_project_is_not(self):
        fetch = f"""
            set(SKEIN_USE_BOOST_ASIO {IS_BOOST})
            add_compile_definitions({MACRO}_DISABLE_EPOLL)
            include(FetchContent)
            FetchContent_Declare(skein SOURCE_DIR "{ROOT}")
            FetchContent_MakeAvailable(skein)"""
        own_prefix = Path(OWN_HEADERS).parent
        self.assertEqual(self.build(fetch, own_prefix), "")
        self.assert_names_both_versions(self.build(fetch, own_prefix, OTHER / "include"))

    def test_is_refused_if_only_a_macro_differs(self):
        for macro in "ENABLE_HANDLER_TRACKING", "DISABLE_EPOLL", "RECYCLING_ALLOCATOR_CACHE_SIZE=8":
            self.assertIn("the same macros as skein", self.compile(f"-D{MACRO}_{macro}"))


unittest.main()
