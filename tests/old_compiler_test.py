#!/usr/bin/env python3
"""An old compiler gets one error, which says what skein needs.

    old_compiler_test.py <old g++> <cmake> <folder of the generated headers>
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

OLD, CMAKE, GENERATED = sys.argv[1:]
ROOT = pathlib.Path(__file__).resolve().parent.parent


class OldCompiler(unittest.TestCase):
    def assert_refused(self, *command, saying="skein needs GCC 16"):
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertNotEqual(ended.returncode, 0)
        self.assertEqual(len(re.findall("error:|CMake Error", ended.stderr)), 1, ended.stderr)
        self.assertIn(saying, ended.stderr)

    def assert_header_refused(self, header, *compiler):
        self.assert_refused(*compiler, "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include",
                            f"-I{GENERATED}", "-include", header, "-xc++", "/dev/null")

    def test_is_refused_by_cmake(self):
        with tempfile.TemporaryDirectory() as build:
            self.assert_refused(CMAKE, "-S", ROOT, "-B", build, f"-DCMAKE_CXX_COMPILER={OLD}")

    def test_is_refused_by_each_header_with_options(self):
        headers = [header for header in ROOT.glob("include/skein/**/*.hpp")
                   if re.search(r"^struct (\w+ )?\w*(options|filter) ", header.read_text(), re.M)]
        self.assertGreater(len(headers), 5)
        for header in ROOT / "include/skein/skein.hpp", *headers:
            with self.subTest(header.name):
                self.assert_header_refused(header, OLD)

    @unittest.skipUnless(shutil.which("clang++-22"), "it needs clang")
    def test_its_standard_library_is_refused_with_a_new_clang(self):
        libgcc = subprocess.check_output([OLD, "-print-libgcc-file-name"], text=True)
        self.assert_header_refused("skein/skein.hpp", "clang++-22",
                                   f"--gcc-install-dir={pathlib.Path(libgcc).parent}")

    def test_cmake_says_first_that_another_system_is_not_supported(self):
        with tempfile.TemporaryDirectory() as build:
            self.assert_refused(CMAKE, "-S", ROOT, "-B", build, f"-DCMAKE_CXX_COMPILER={OLD}",
                                "-DCMAKE_SYSTEM_NAME=FreeBSD", saying="skein is for Linux")


unittest.main(argv=sys.argv[:1])
