#!/usr/bin/env python3
"""A worker in Python, see kills.py.

    transport_worker.py EXTENSION DATABASE NAME LEASE
"""

import json
import sqlite3
import sys
import time

FINISH = """SELECT iif(skein_ack_message(:token),
    iif(:left > 0, skein_publish_message(:group_id, CAST(:left - 1 AS TEXT)), 0), NULL)"""

extension, path, name, lease = sys.argv[1:]
db = sqlite3.connect(path, isolation_level=None, timeout=60)
db.row_factory = sqlite3.Row
db.enable_load_extension(True)
db.load_extension(extension)


def ask(expression, *values):
    return db.execute("SELECT " + expression, values).fetchone()[0]


watcher = ask("honker_update_watcher_open(?, NULL)", path)
while True:
    claimed = [dict(row) for row in db.execute(
        "SELECT * FROM skein_claim_messages(?, 2, ?)", (name, json.dumps({"visibility_s": float(lease)})))]
    if not claimed:
        wait = ask("skein_next_claim_in()")
        ask("honker_update_watcher_wait(?, ?)", watcher, round(wait * 1000) + 1)
    for message in claimed:
        message["left"] = int(message["payload"])
        # Now and then it works a little longer than its lease lasts.
        time.sleep(float(lease) + 0.004 if message["seq"] % 8 == 0 else 0.005)
        db.execute("BEGIN IMMEDIATE")
        is_ours = db.execute(FINISH, message).fetchone()[0] is not None
        db.execute("COMMIT")
        print("done" if is_ours else "stale", message["seq"], flush=True)
