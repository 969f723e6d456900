#!/usr/bin/env python3
"""An exception that leaves Abseil's compiled code is an error of the statement, and the host lives.

    out_of_memory.py EXTENSION

A claim copies its worker's name several times, once in `absl::StrCat`. The name is so long, and the
limit of the memory rises so slowly, that each copy is the first to fail in some attempt.
"""

import pathlib
import resource
import sqlite3
import sys

SIZE = 40_000_000  # the C library returns blocks of this size to the system at once

db = sqlite3.connect(":memory:", isolation_level=None)
db.enable_load_extension(True)
db.load_extension(sys.argv[1])
db.execute("SELECT honker_bootstrap()")
db.execute("SELECT skein_publish_message('group', '1')")
worker = "w" * SIZE

limits = resource.getrlimit(resource.RLIMIT_AS)
in_use = int(pathlib.Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize()
failures = 0
while True:
    resource.setrlimit(resource.RLIMIT_AS, (in_use + (failures + 1) * SIZE // 2, limits[1]))
    try:
        claimed = db.execute("SELECT payload FROM skein_claim_messages(?, 1)", [worker]).fetchall()
        break
    except MemoryError:
        failures += 1
    finally:
        resource.setrlimit(resource.RLIMIT_AS, limits)

if failures < 4 or claimed != [("1",)]:
    sys.exit(f"after {failures} failures, the claim has returned {claimed}")
