#!/usr/bin/env python3
"""Tests which files the linters see, in a repository of its own: lint_test.py <cmake/lint>"""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

LINT = pathlib.Path(sys.argv.pop(1))

UNTYPED = "def twice(number):\n    return 2 * number\n"
FAULTY = {
    "src/name.cpp": "int BadName = 0;\n",
    "tests/name_test.cpp": "int BadName = 0;\n",
    "src/name.hpp": "#pragma once\nstruct BadName {};\n",
    "tests/unused.py": "import os\n",
    "cmake/untyped": "#!/usr/bin/env python3\n" + UNTYPED,
    "tests/unquoted": "#!/bin/sh\nrm $1\n",
    "cmake/unquoted.sh": "#!/bin/sh\nrm $1\n",
}


class Lint(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.root = pathlib.Path(scratch.name)
        shutil.copy(LINT.parent.parent / ".clang-tidy", self.root)
        self.write({"build/compile_flags.txt": "-std=c++20\n"})
        self.git("init")
        self.commit()
        self.git("tag", "base")

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org",
                        *arguments], cwd=self.root, check=True, capture_output=True)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--message", "Add files")

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def lint(self, base, status):
        ended = subprocess.run([LINT, base, "build"], cwd=self.root, text=True, check=False,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(ended.returncode, status, ended.stdout)
        return ended.stdout

    def test_fails_for_a_fault_in_each_kind_of_new_file(self):
        for name, text in FAULTY.items():
            with self.subTest(name):
                self.write({name: text})
                self.assertIn(name, self.lint("base", status=1))
                (self.root / name).unlink()

    def test_reports_all_faults_of_committed_files(self):
        self.write(FAULTY)
        self.commit()
        output = self.lint("base", status=1)
        for name in FAULTY:
            self.assertIn(name, output)

    def test_leaves_older_files_alone_even_if_they_are_changed_or_included(self):
        self.write(FAULTY)
        self.commit()
        self.write({"src/name.cpp": "int WorseName = 0;\n", "src/new.cpp": '#include "name.hpp"\n'})
        self.lint("HEAD", status=0)

    def test_finds_the_fault_of_each_file_of_a_module(self):
        self.write({"src/module/old.hpp": "#pragma once\nstruct OldName {};\n"})
        self.commit()
        sound = {"src/module/a.cpp": '#include "old.hpp"\nint first = 0;\n',
                 "src/module/b.cpp": '#include "old.hpp"\nint second = 0;\n',
                 "src/module/c.hpp": "#pragma once\n"}
        self.write(sound)
        self.assertEqual(self.lint("HEAD", status=0), "")
        for name, fault in [("src/module/b.cpp", "namespace inner { using ::OldName; }\n"),
                            ("src/module/b.cpp", "int get() { int* p = nullptr; return *p; }\n"),
                            ("src/module/c.hpp", "struct BadName {};\n")]:
            with self.subTest(fault):
                self.write({**sound, name: sound[name] + fault})
                self.assertIn(name, self.lint("HEAD", status=1))

    def test_says_if_sound_files_cannot_be_one_source(self):
        self.write({f"src/module/{name}.cpp": "int twin = 0;\n" for name in "ab"})
        self.assertIn("twin", self.lint("base", status=0))

    def test_asks_for_no_types_in_tests(self):
        self.write({"tests/untyped.py": UNTYPED})
        self.lint("base", status=0)

    def test_fails_without_the_history(self):
        self.assertIn("--unshallow", self.lint("0123abcd", status=1))


unittest.main()
