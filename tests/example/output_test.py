#!/usr/bin/env python3
"""Runs an example in an empty directory, and compares what it prints with expected_output.txt.

    output_test.py <section of that file> <command>...

In that file, "..." matches any text, and "[01]" matches either digit. "(sorted)" marks an example
that prints its lines in any order.
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

name = sys.argv[1].removeprefix("example_")
sections = Path(__file__).with_name("expected_output.txt").read_text("utf-8")
section = re.search(rf"(?m)^# {name}( \(sorted\))?\n((?:.+\n)*)", sections)
if not section:
    sys.exit(f"expected_output.txt has no section for {name}")
is_sorted, expected = section.groups()

with tempfile.TemporaryDirectory() as directory:
    printed = subprocess.check_output(sys.argv[2:], cwd=directory, text=True)
if is_sorted:
    printed = "".join(sorted(printed.splitlines(keepends=True)))

# Only a line that consists of "..." matches several lines.
pattern = "".join(r"(?:.*\n)*" if line == "...\n" else ".*".join(map(re.escape, line.split("...")))
                  for line in expected.splitlines(keepends=True))
if not re.fullmatch(pattern.replace(r"\[01\]", "[01]"), printed):
    sys.exit(f"{name} printed:\n{printed}\ninstead of:\n{expected}")
