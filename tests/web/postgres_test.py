#!/usr/bin/env python3
"""Looks at queues on a PostgreSQL server: postgres_test.py <skein> <file with the connection>"""

import os
import pathlib
import subprocess
import sys
import unittest

from dashboard import Dashboard


class OnPostgres(Dashboard):
    connection = None

    def database(self):
        name = f"dashboard_{os.getpid()}"
        subprocess.run(["psql", self.connection, "-qc", f"CREATE DATABASE {name}"], check=True)
        return f"{self.connection} dbname={name}"

    def test_dashboard_works_as_on_sqlite(self):
        self.wait_for("", "There are no jobs yet")
        self.enqueue("emails", "1", "2", "3", attempts=1)
        self.skein("publish", "customer-7", '{"order":1}')
        self.wait_for("", "harel")
        self.assertIn("customer-7", self.get("groups").page.text)
        self.assertIn("1 job cancelled.", self.do("queue?name=emails", do="cancel", id=1, sure=1))
        self.fail_all("emails")
        dead = "queue?name=emails&state=dead"
        self.assertIn("1 job removed.", self.do(dead, do="purge", id=2, sure=1))
        self.do(dead, do="redrive", which="all", sure=1)
        self.wait_for("task?id=3", "Finished: 1 job.")
        self.wait_for("history?name=emails", "0 finished, 2 failed")
        for page in ("streams", "schedules", "locks", "queue?name=emails"):
            self.assertEqual(self.get(page).status, 200, page)


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    OnPostgres.connection = pathlib.Path(sys.argv.pop(1)).read_text().strip()
    unittest.main()
