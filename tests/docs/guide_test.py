#!/usr/bin/env python3
"""Follows each chapter of the guide in an empty folder, with an installed skein.

It types the shell sessions, and the files of the tutorial. A command must print what the chapter
shows. If the chapter shows nothing, the command must succeed.
"""

import os
import re
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from documents import GUIDE, blocks_of

TUTORIAL = GUIDE / "00_tutorial.md"


class Shell:
    """One bash for all commands of a chapter. Use it in a `with` statement."""

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory()
        self.process = subprocess.Popen(
            ["bash"], cwd=self.folder.name, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            encoding="utf-8", start_new_session=True)
        return self

    def __exit__(self, *_):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.communicate()
        self.folder.cleanup()

    def run(self, command):
        """Returns the exit code and the output, without the shell's notices of killed jobs."""
        self.process.stdin.write(f"{{ {command}\n}} </dev/null 2>&1; printf '\\n\\1%s\\n' $?\n")
        self.process.stdin.flush()
        output = ""
        for line in self.process.stdout:
            if line.startswith("\1"):
                return int(line[1:]), re.sub(r"(?m)^.*\d+ Killed .*\n", "", output).strip()
            output += line
        raise EOFError(f"the shell has ended at: {command}")


class Guide(unittest.TestCase):
    def type_session(self, shell, session):
        for step in re.split(r"(?m)^\$ ", session)[1:]:
            command, _, shown = step.partition("\n")
            status, output = shell.run(command)
            if shown:
                pattern = ".*".join(map(re.escape, shown.strip().split("…")))
                with self.subTest(command):
                    self.assertTrue(re.fullmatch(pattern, output, re.DOTALL), f"\n{output}")
            else:
                self.assertEqual(status, 0, f"{command}\n{output}")

    def test_the_tutorial_builds_the_shop(self):
        with Shell() as shell:
            shop = Path(shell.folder.name, "shop")
            for block in blocks_of(TUTORIAL):
                if block["source"]:
                    with open(shop / Path(block["source"]).name, "a", encoding="utf-8") as file:
                        file.write(block["code"] + "\n")
                else:
                    self.type_session(shell, block["code"])
            for finished in GUIDE.glob("shop/*.*"):
                self.assertEqual((shop / finished.name).read_text(), finished.read_text() + "\n")

    def test_shell_sessions_of_the_other_chapters_give_their_output(self):
        for chapter in sorted(set(GUIDE.glob("*.md")) - {TUTORIAL}):
            with self.subTest(chapter.name), Shell() as shell:
                for block in blocks_of(chapter):
                    if block["language"] == "console":
                        self.type_session(shell, block["code"])


unittest.main()
