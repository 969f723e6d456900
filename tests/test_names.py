#!/usr/bin/env python3
"""Checks that people can read and type the name of each test: test_names.py <ctest> <build tree>"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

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
print("\n".join(odd) or f"all {len(names)} names are plain")
sys.exit(bool(odd) or not names)
