#!/usr/bin/env python3
"""The command and the dashboard report the same findings and partial work: findings_test.py <skein>"""

import contextlib
import json
import sqlite3
import sys
import unittest

from dashboard import Dashboard


class Reports(Dashboard):
    def execute(self, script):
        with contextlib.closing(sqlite3.connect(self.database(), timeout=60)) as connection:
            connection.executescript(script)

    def store_dead_letters(self, count):
        """The last of them cannot be removed."""
        self.enqueue("other", "1")
        self.execute(f"""
            WITH RECURSIVE n (id) AS (SELECT 2 UNION ALL SELECT id + 1 FROM n LIMIT {count})
            INSERT INTO _honker_dead (id, queue, payload, died_at) SELECT id, 'q', '1', unixepoch() - 7200 FROM n;
            CREATE TRIGGER refuse BEFORE DELETE ON _honker_dead WHEN OLD.id = {count + 1}
            BEGIN SELECT RAISE(ABORT, 'refused'); END""")

    def dead_letters(self):
        with contextlib.closing(sqlite3.connect(self.database(), timeout=60)) as connection:
            return connection.execute("SELECT count(*) FROM _honker_dead").fetchone()[0]

    def test_a_finding_appears_in_the_check_the_page_and_both_metrics(self):
        self.skein("publish", "ann", "1")
        self.execute("UPDATE harel_transport_messages SET published_at = published_at - 900")
        worst = json.loads(self.skein("check", "--json", code=1).splitlines()[0])
        labels = ",".join(f'{name}="{worst[name]}"' for name in ("kind", "severity", "subject", "name"))
        self.assertEqual(labels, 'kind="backlog",severity="warning",subject="transport",name="harel"')
        line = f"skein_findings{{{labels}}} 1\n"
        self.assertIn(line, self.skein("metrics"))
        self.assertNotIn('kind="backlog"', self.skein("metrics", "--max-age", "24h"))
        self.wait_for("metrics", line)
        self.wait_for("", "has no registered worker")

    def test_the_largest_queue_can_be_found(self):
        self.enqueue("many", "1", "2", "3")
        self.enqueue("weighty", json.dumps("x" * 4998))
        self.assertRegex(self.skein("ls"), r"weighty.*about 5\.0 kB")
        self.wait_for("metrics", 'skein_queue_stored_bytes{queue="weighty"} 5000\n')
        self.assertRegex(self.get("?sort=size").page.text, r"(?s)weighty.*~5\.0 kB.*many")

    def assert_reports_partial_work(self, count, *words):
        self.store_dead_letters(count)
        text = self.skein(*words, code=3)
        self.assertIn(f"partly done: {count - self.dead_letters()} items had already been", text)

    def test_a_purge_that_fails_says_what_was_done(self):
        self.assert_reports_partial_work(700, "dead", "purge", "--queue=q", "--all", "--yes")

    def test_a_purge_by_ids_that_fails_says_what_was_done(self):
        self.assert_reports_partial_work(3, "dead", "purge", "2", "3", "4")

    def test_maintenance_that_fails_says_what_was_done(self):
        self.assert_reports_partial_work(700, "prune", "--dead-older-than", "1h", "--yes")

    def test_a_removal_of_selected_jobs_that_fails_says_what_was_done(self):
        self.store_dead_letters(3)
        answer = self.post("queue?name=q&state=dead", {"do": "purge", "id": [2, 3, 4], "sure": 1})
        self.assertIn("partly done: 2 items", answer.page.text)


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    unittest.main()
