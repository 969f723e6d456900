#!/usr/bin/env python3
"""Checks that people can read and type the name of each test: test_names.py <ctest> <build tree>"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

# A name with one of these beginnings only continues the name of its fixture.
FRAGMENTS = "That|Of|By|With|Without"
DEFINITIONS_OF_FRAGMENTS = {
    ".cpp": rf"(?m)^(?:TYPED_)?TEST(?:_F|_P)?\(\s*\w+,\s*((?:{FRAGMENTS})(?![a-z])\w*)",
    ".py": rf"def (test_(?:{FRAGMENTS.lower()})_\w+)",
}


def names_that_are_fragments():
    """Reads the sources, because ctest lists neither Python's tests nor those that were not built."""
    root = pathlib.Path(__file__).resolve().parents[1]
    for suffix, definition in DEFINITIONS_OF_FRAGMENTS.items():
        for file in [*root.glob(f"tests/**/*{suffix}"), *root.glob(f"examples/**/*{suffix}")]:
            for name in re.findall(definition, file.read_text("utf-8")):
                yield f"{file.relative_to(root)}: {name}: begin with a subject or a verb"


ctest, tree = sys.argv[1:]
os.environ["SKEIN_EACH_TEST"] = "yes"
# In the build tree itself, ctest would empty the log of the run that includes this test.
with tempfile.TemporaryDirectory() as scratch:
    pathlib.Path(scratch, "CTestTestfile.cmake").write_text(f'subdirs("{tree}")\n')
    listing = subprocess.run(
        [ctest, "--show-only=json-v1"], cwd=scratch, stdout=subprocess.PIPE, check=True
    ).stdout
names = [test["name"] for test in json.loads(listing)["tests"]]
odd = [name for name in names if not re.fullmatch(r"[A-Za-z0-9_./]+", name)]
odd += names_that_are_fragments()
print("\n".join(odd) or f"all {len(names)} names are plain")
sys.exit(bool(odd) or not names)
