#!/usr/bin/env python3
"""An exception that leaves Abseil's compiled code is an error of the statement, and the host lives.

    out_of_memory.py EXTENSION

A claim copies its worker's name several times, once in `absl::StrCat`. The name is so long, and the
limit of the memory rises so slowly, that each copy is the first to fail in some attempt. Each
attempt has its own process, because two copies of libgcc clash only at the first exception.
"""

import os
import pathlib
import resource
import sqlite3
import sys

SIZE = 40_000_000  # the C library returns blocks of this size to the system at once
LACKS_MEMORY = 42

db = sqlite3.connect(":memory:", isolation_level=None)
db.enable_load_extension(True)
db.load_extension(sys.argv[1])
db.execute("SELECT skein_transport_bootstrap()")
db.execute("SELECT skein_publish_message('group', '1')")
worker = "w" * SIZE
in_use = int(pathlib.Path("/proc/self/statm").read_text().split()[0]) * resource.getpagesize()


def claim_within(limit):
    resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
    try:
        claimed = db.execute("SELECT payload FROM skein_claim_messages(?, 1)", [worker]).fetchall()
    except MemoryError:
        return LACKS_MEMORY
    except sqlite3.OperationalError as error:
        if str(error) != "out of memory":
            raise
        return LACKS_MEMORY
    return 0 if claimed == [("1",)] else 1


for attempt in range(1, 100):
    if os.fork() == 0:
        sys.exit(claim_within(in_use + attempt * SIZE // 2))
    status = os.waitstatus_to_exitcode(os.wait()[1])
    if status != LACKS_MEMORY:
        break
if status != 0 or attempt < 5:
    sys.exit(f"attempt {attempt} has ended with the status {status}")
