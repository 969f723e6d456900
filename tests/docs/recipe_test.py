#!/usr/bin/env python3
"""Tests a recipe for another language: recipe_test.py <skein> <extension> <interpreter> <recipe>

Each recipe commits one order and rolls another one back. A C++ worker must get exactly one job.
"""

import json
import sqlite3
import subprocess
import sys
import tempfile

skein, extension, *recipe = sys.argv[1:]
with tempfile.TemporaryDirectory() as folder:
    database = f"{folder}/shop.db"
    assert "rolled back" in subprocess.check_output([*recipe, database, extension], text=True)
    payloads = subprocess.check_output(
        [skein, "--db", database, "work", "receipts", "--until-empty", "--", "sh", "-c", "cat; echo"])
    jobs = [json.loads(line) for line in payloads.splitlines()]
    assert jobs == [{"order": 1, "to": "ann@example.org"}], jobs
    orders = sqlite3.connect(database).execute("SELECT id, customer FROM orders").fetchall()
    assert orders == [(1, "ann@example.org")], orders
