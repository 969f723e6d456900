#!/usr/bin/env python3
"""What looking costs a PostgreSQL server: backlog_test.py <skein> <file with the connection>"""

import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
import unittest

from dashboard import Dashboard

FILL = """
INSERT INTO skein_jobs (queue, state, payload, priority, run_at, created_at, max_attempts, ended_at)
SELECT 'q', state, '0', 0, CASE state WHEN _skein_scheduled() THEN 9e9 ELSE 0 END, 0, 3, 0
FROM (SELECT state, generate_series(1, 30000)
    FROM unnest(ARRAY[_skein_pending(), _skein_scheduled(), _skein_held(), _skein_dead()]) AS state) AS jobs;
INSERT INTO harel_transport_messages (group_id, event) SELECT 'g', '0' FROM generate_series(1, 21000)"""

OTHER_SESSIONS = """SELECT count(*) FROM pg_stat_activity
WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()"""

HANGING_LISTS = OTHER_SESSIONS + " AND wait_event = 'PgSleep' AND query LIKE 'WITH positions%'"


class Backlog(Dashboard):
    connection = None
    options = ("--timeout", "1h")

    def database(self):
        name = f"backlog_{os.getpid()}"
        subprocess.run(["psql", self.connection, "-qc", f"CREATE DATABASE {name}"], check=True)
        self.addCleanup(subprocess.run, ["psql", self.connection, "-qc", f"DROP DATABASE {name} (FORCE)"])
        return f"{self.connection} dbname={name}"

    def sql(self, statements):
        return subprocess.check_output(["psql", self.environment["SKEIN_DB"], "-qAtc", statements], text=True)

    def wait_for_count(self, query, count):
        end = time.monotonic() + 60
        while int(self.sql(query)) != count:
            self.assertLess(time.monotonic(), end, query)

    def buffers(self):
        """A session adds its share when it ends."""
        self.wait_for_count(OTHER_SESSIONS, 0)
        if int(self.sql("SHOW server_version_num")) < 150000:
            time.sleep(0.6)  # PostgreSQL 14 serves statistics that are up to 500 ms old.
        return int(self.sql("""SELECT sum(heap_blks_read + heap_blks_hit + idx_blks_read + idx_blks_hit)
            FROM pg_statio_user_tables WHERE relname IN ('skein_jobs', 'harel_transport_messages')"""))

    def costs_of(self, *commands):
        totals = [self.buffers()]
        for command in commands:
            self.skein(*command.split(), *self.options)
            totals.append(self.buffers())
        return {command: after - before for command, before, after in zip(commands, totals, totals[1:])}

    def test_looking_reads_a_bounded_number_of_buffers_and_marks_its_estimates(self):
        self.stop()
        self.enqueue("q", "1", priority=-1)
        self.skein("publish", "g", "1")
        for table in ("skein_jobs", "harel_transport_messages"):
            self.sql(f"ALTER TABLE {table} SET (autovacuum_enabled = false)")
        looks = ("stats", "why 1", "group ls")
        self.sql(FILL)
        before = self.costs_of(*looks)
        self.sql(FILL)
        for command, buffers in self.costs_of(*looks).items():
            self.assertLess(buffers, 1.15 * before[command] + 20, command)
        lists = ("jobs q -n 5", "jobs q -n 5 --state pending", "dead ls q -n 5", "search --payload-contains 0 -n 5")
        for command, buffers in self.costs_of(*lists).items():
            self.assertLess(buffers, 400, command)  # with planning; the table has more than 3,000

        queue = json.loads(self.skein("stats", "--json", *self.options).splitlines()[0])
        self.assertEqual(queue["estimated"], ["pending", "scheduled", "held", "dead"])
        self.assertAlmostEqual(queue["pending"], 60_000, delta=2000)
        self.start()
        self.wait_for("", f"~{queue['pending']:,}")
        self.assertIn(b'skein_jobs_estimated{queue="q",state="pending"} 1', self.get("metrics").body)

    def test_server_ends_a_read_that_its_client_has_abandoned(self):
        self.enqueue("q", "1")
        self.wait_for("queue?name=q", "Pending 1")
        self.sql("""ALTER FUNCTION _skein_now RENAME TO unused;
            CREATE FUNCTION _skein_now(float8) RETURNS bigint LANGUAGE sql AS $$
                SELECT 0 FROM pg_sleep(CASE WHEN current_query() LIKE 'WITH positions%' THEN 600 END) $$""")

        with socket.create_connection(("127.0.0.1", self.port)) as browser:
            browser.sendall(f"GET /queue?name=q HTTP/1.1\r\nHost: 127.0.0.1:{self.port}\r\n"
                            f"Cookie: {self.cookie}\r\n\r\n".encode())
            self.wait_for_count(HANGING_LISTS, 1)
        self.wait_for_count(HANGING_LISTS, 0)

        for ending in (signal.SIGINT, signal.SIGKILL):
            with subprocess.Popen([self.program, "jobs", "q", *self.options], env=self.environment) as command:
                self.wait_for_count(HANGING_LISTS, 1)
                command.send_signal(ending)
            self.wait_for_count(HANGING_LISTS, 0)

        self.stop()
        self.sql("""ALTER TABLE skein_paused_queues RENAME TO unused;
            CREATE VIEW skein_paused_queues AS SELECT 'q' AS queue, '' AS former_key_rates FROM pg_sleep(600)""")
        self.assertIn("the check got no answer", self.skein("check", "--timeout", "1s", code=3))
        self.wait_for_count(OTHER_SESSIONS, 0)


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    Backlog.connection = pathlib.Path(sys.argv.pop(1)).read_text().strip()
    unittest.main()
