#!/usr/bin/env python3
"""Tests what cmake/dev installs, builds and runs: dev_test.py <cmake/dev>

The programs that it calls are replaced by ones that record their arguments.
"""

import os
import pathlib
import pty
import shutil
import subprocess
import sys
import tempfile
import unittest

DEV = pathlib.Path(sys.argv.pop(1))
RECORDED = "apt-get service update-rc.d cmake ninja make g++ ctest".split()
REAL = ("awk cat chmod cut date df dirname echo env find grep ls mkdir mktemp rm sed seq sh sort "
        "tail tr wc").split()


class Dev(unittest.TestCase):
    def setUp(self):
        """A copy of the script, on a Debian on which root has installed nothing."""
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.root = pathlib.Path(scratch.name)
        for folder in "bin", "cmake", "build/dev/examples", "build/dev/tests":
            (self.root / folder).mkdir(parents=True)
        for script in DEV, DEV.with_name("launcher"):
            shutil.copy(script, self.root / "cmake")
        (self.root / "tests").symlink_to(DEV.parent.parent / "tests")
        for name in REAL:
            (self.root / "bin" / name).symlink_to(shutil.which(name))
        for name in RECORDED:
            self.program(f"bin/{name}", f'echo "{name} $*" >> {self.root}/calls')
        self.program("bin/dpkg-query", "exit 1")
        self.program("bin/id", "echo 0")
        self.program("build/dev/examples/package_log", "true")
        (self.root / "calls").touch()

    def program(self, path, script):
        (self.root / path).write_text(f"#!/bin/sh\n{script}\n")
        (self.root / path).chmod(0o755)

    def dev(self, *arguments, answer=None, status=0, **variables):
        """Returns what it prints. With an answer, its input is a terminal."""
        keyboard, terminal = pty.openpty()
        os.write(keyboard, (answer or "").encode())
        ended = subprocess.run(
            [self.root / "cmake/dev", *arguments], text=True,
            env={"PATH": self.root / "bin", **variables},
            stdin=terminal if answer else subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        os.close(keyboard)
        os.close(terminal)
        self.assertEqual(ended.returncode, status, ended.stdout)
        return ended.stdout

    def words_of(self, call):
        lines = (self.root / "calls").read_text().splitlines()
        return {word for line in lines if line.startswith(call) for word in line.split()}

    def test_installs_no_server_browser_or_other_language_unless_asked_for_all(self):
        heavy = {"postgresql", "libpq-dev", "chromium", "ruby", "fish", "zsh", "clang-22"}
        output = self.dev("test")
        self.assertRegex(output, "About to install.* libasio-dev")
        self.assertRegex(output, "(?s)Left out.* postgres.*./cmake/dev test all\n$")
        self.assertIn("ccache", self.words_of("apt-get install"))
        self.assertFalse(heavy & self.words_of("apt-get install"))
        self.dev("test", "all")
        self.assertLessEqual(heavy, self.words_of("apt-get install"))

    def test_stops_and_disables_the_servers_that_it_installs(self):
        self.dev("test", "postgres")
        self.assertEqual(self.words_of("service"), {"service", "postgresql", "pgbouncer", "stop"})
        self.assertLessEqual({"postgresql", "pgbouncer", "disable"}, self.words_of("update-rc.d"))

    def test_sanitizing_on_sqlite_needs_only_the_packages_of_the_quick_tests(self):
        self.dev("test")
        packages = self.words_of("apt-get install")
        self.dev("sanitize", "--sqlite", "threads")
        self.assertEqual(self.words_of("apt-get install"), packages)

    def test_leaves_a_server_alone_that_was_there(self):
        self.program("bin/dpkg-query", 'case $3 in "postgresql-["*) echo installed ;; esac')
        self.dev("test", "model")
        self.assertNotIn("postgresql", self.words_of("apt-get") | self.words_of("service"))

    def test_asks_on_a_terminal_and_runs_what_it_can_after_a_no(self):
        self.assertIn("Go ahead?", self.dev("test", answer="n\n"))
        self.assertFalse(self.words_of("apt-get"))
        self.assertTrue(self.words_of("ctest"))
        self.dev("test", answer="y\n")
        self.assertTrue(self.words_of("apt-get install"))

    def test_names_all_packages_to_a_user_who_may_not_install_them(self):
        self.program("bin/id", "echo 1000")
        self.assertRegex(self.dev("test", "all"), "apt-get install .*chromium.*libasio-dev.*zsh")
        self.assertFalse(self.words_of("apt-get"))

    def test_installs_no_debian_packages_for_a_compiler_from_elsewhere(self):
        self.program("own++", "true")
        self.dev("test", CXX=self.root / "own++", LDFLAGS="-L/own")
        self.program("bin/ccache", "true")
        self.dev("test", CXX=f"ccache {self.root}/own++")
        self.dev("test", CXX="mistyped++", status=1)
        self.assertFalse(self.words_of("apt-get"))
        self.assertIn("-L/own", self.words_of("cmake"))

    def test_installs_debian_packages_for_another_compiler_that_reads_their_headers(self):
        self.program("own++", "echo ' /usr/include' >&2")
        self.dev("test", CXX=self.root / "own++")
        self.assertIn("libasio-dev", self.words_of("apt-get"))

    def test_starts_no_more_compilers_than_the_memory_holds(self):
        script = self.root / "cmake/dev"
        script.write_text(script.read_text().replace("/proc/meminfo", "meminfo"))
        self.program("bin/nproc", "echo 16")
        for gigabytes, variables, compilers in ((1, {}, 1), (12, {}, 4), (128, {}, 16),
                                                (12, {"CMAKE_BUILD_PARALLEL_LEVEL": "7"}, 7)):
            (self.root / "meminfo").write_text(f"MemTotal: {gigabytes * 1000000} kB\n")
            self.dev("demo", **variables)
            self.assertRegex((self.root / "calls").read_text(), f"--parallel {compilers}\n$")

    def test_ends_with_the_failure_if_the_tests_fail(self):
        self.program("bin/ctest", "exit 8")
        self.assertRegex(self.dev("test", status=8), "has failed.*\n$")

    def test_builds_with_make_and_without_debian(self):
        for name in "ninja", "dpkg-query", "apt-get":
            (self.root / "bin" / name).unlink()
        self.dev("test")
        self.assertIn("Makefiles", self.words_of("cmake"))

    def test_names_the_build_tools_that_are_missing_or_too_old(self):
        self.program("bin/cmake", "echo cmake version 4.3.9")
        self.assertRegex(self.dev("demo", CXX="absent++", status=1), "CMake 4.4.*GCC 16.*absent")
        self.program("bin/cmake", "echo cmake version 4.10.0")
        self.dev("demo")
        self.program("bin/g++", "exit 1")
        for arguments in ["demo"], ["test"], ["test", "asan", "core"]:
            self.assertRegex(self.dev(*arguments, status=1), "Not found: GCC 16.*\nREADME.*\n$")

    def test_empties_the_build_folder_only_when_the_compiler_changes(self):
        built = self.root / "build/dev/examples/package_log"
        for arguments in ["demo"], ["test"], ["test", "all"]:
            self.dev(*arguments)
        self.assertTrue(built.exists())
        self.program("bin/clang++", "true")
        self.dev("test", CXX="clang++")
        self.assertFalse(built.exists())

    def test_tolerates_warnings_only_in_the_first_two_commands_outside_ci(self):
        self.program("bin/cmake", '[ "$1" != --build ] || "$CMAKE_CXX_COMPILER_LAUNCHER" echo')
        self.assertIn("-Wno-error", self.dev("demo"))
        self.assertIn("-Wno-error", self.dev("test"))
        self.assertNotIn("-Wno-error", self.dev("test", CI="true"))
        self.assertNotIn("-Wno-error", self.dev("test", "core"))
        self.assertNotIn("-Wno-error", self.dev("test", "all"))

    def test_fails_if_the_build_or_a_test_does(self):
        selections = (["test"], ["test", "all"], ["test", "core"], ["sanitize", "core"])
        self.program("bin/ctest", "exit 8")
        for arguments in selections:
            self.dev(*arguments, status=8)
        self.program("bin/cmake", '[ "$1" != --build ]')
        for arguments in selections:
            self.dev(*arguments, status=1)

    def test_builds_only_the_suite_that_is_named_or_has_the_test(self):
        for selection, target in (("sqlite_store", "sqlite_store_tests"), ("web.http", "web_tests"), ("sql", "sql_tests"),
                                  ("JobClaim.ReturnsTheFieldsOfTheJob", "conformance_tests"),
                                  ("FaultyNetwork.StopsNoWorker/Repeat", "faults_tests")):
            (self.root / "calls").write_text("")
            self.dev("test", selection)
            built = {word for word in self.words_of("cmake --build") if word.endswith("_tests")}
            self.assertEqual(built, {target})
        self.assertIn("no test", self.dev("test", "NoSuchTest", status=2))

    def test_says_how_long_each_part_took(self):
        (self.root / "build/dev/.ninja_log").write_text(
            "0\t9000\t1\ttests/CMakeFiles/core_tests.dir/earlier.o\t0\n"
            "0\t7000\t9000000000000000000\ttests/CMakeFiles/api_tests.dir/a.o\t0\n"
            "7000\t9000\t9000000000000000000\ttests/CMakeFiles/api_tests.dir/b.o\t0\n")
        output = self.dev("test")
        self.assertRegex(output, r"(?s) 9 s  api_tests\n.* s  building\n.* s  running the tests\n")
        self.assertNotIn("core_tests", output)

    def test_goes_on_with_the_checks_before_a_release_when_one_has_failed(self):
        commands = self.dev("prerelease", "--list").splitlines()
        self.assertLessEqual({"cross boost", "cross fetch", "test ubsan"}, set(commands))
        script = self.root / "cmake/dev"
        script.write_text(script.read_text().replace(" cmake/dev $words", " check_one $words"))
        self.program("bin/check_one", f'echo "$*" >> {self.root}/calls; [ "$*" != "cross boost" ]')
        output = self.dev("prerelease", status=1)
        self.assertEqual((self.root / "calls").read_text().splitlines(), commands)
        self.assertTrue(output.endswith("Failed:\n  ./cmake/dev cross boost\n"), output)

    def test_gives_the_demo_a_sample_where_dpkg_has_no_log(self):
        script = self.root / "cmake/dev"
        script.write_text(script.read_text().replace("/var/log/dpkg.log", "absent.log"))
        (self.root / "examples").symlink_to(DEV.parent.parent / "examples")
        self.program("build/dev/examples/package_log", 'cat "$1"')
        self.assertIn(" status installed ", self.dev("demo"))

    def test_builds_the_demo_without_postgres_unless_it_gets_a_server(self):
        self.dev("demo")
        self.assertIn("package_log", self.words_of("cmake --build"))
        self.assertFalse({"libpq-dev", "libgtest-dev"} & self.words_of("apt-get install"))
        self.dev("demo", "--db", "host=db")
        self.assertIn("libpq-dev", self.words_of("apt-get install"))


unittest.main()
