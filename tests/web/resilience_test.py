#!/usr/bin/env python3
"""What must not take the dashboard down: resilience_test.py <skein>"""

import fcntl
import http.client
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from dashboard import Dashboard


class Resilience(Dashboard):
    expected_lines = ("time=", "skein: warning: ")

    def test_a_restored_file_is_opened_again(self):
        self.enqueue("restored", "1")
        question = self.post("queue?name=restored", {"do": "cancel", "which": "all"}).page.hidden
        self.skein("backup", self.database() + ".copy")
        for ending in "", "-wal", "-shm":
            Path(self.database() + ending).unlink(missing_ok=True)
        self.wait_for("", "there is no such file")
        os.rename(self.database() + ".copy", self.database())
        self.wait_for("", "restored")
        self.wait_for_status("healthz", 200)
        self.assertEqual(self.post("queue?name=restored", question).status, 409)
        self.assertEqual(len(self.jobs("restored")), 1)

    @unittest.skipUnless(os.getuid() == 0, "only root can start it as another user")
    def test_a_reader_without_write_access_follows_a_writer_that_appears(self):
        self.stop()
        os.chmod(self.folder.name, 0o755)
        self.program, self.options = shutil.copy(self.program, self.folder.name), ["--read-only"]
        start = subprocess.Popen
        with mock.patch("subprocess.Popen", lambda *words, **options: start(*words, user=65534, **options)):
            self.start()
        self.wait_for("", "There are no jobs yet")
        self.enqueue("appeared", "1")
        self.wait_for("", "appeared")

    def test_the_streams_of_readers_lock_nobody_out(self):
        def open_stream(cookie):
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
            self.addCleanup(connection.close)
            connection.request("GET", "/events", headers={"Cookie": cookie})
            return connection.getresponse().status

        reader = self.sign_in(self.links["read_only_url"])
        self.assertEqual([open_stream(reader) for _ in range(110)], [200] * 25 + [503] * 85)
        self.assertEqual(open_stream(self.cookie), 200)
        self.assertEqual(self.get("").status, 200)

    def test_a_log_that_nobody_reads_stops_no_change(self):
        fcntl.fcntl(self.server.stderr, fcntl.F_SETPIPE_SZ, 4096)
        self.enqueue("q", "1")
        for action in ["pause", "resume"] * 20:
            self.assertEqual(self.post("queue?name=q", {"do": action}, **{"X-Forwarded-For": "x" * 5000}).status, 303)
        self.assertIn(b'127.0.0.1" action="pause"', os.read(self.server.stderr.fileno(), 1 << 20))
        self.post("queue?name=q", {"do": "pause"})
        self.assertIn("lines dropped: 39", self.stop()[0])

    def test_wrong_tokens_are_logged_without_flooding_the_log(self):
        forged, self.cookie = self.cookie + "x", ""
        self.get("")
        self.get("", Cookie=forged)
        self.get("metrics", Authorization="Bearer guessed")
        for _ in range(8):
            self.get("?token=guessed")
        line = 'user="anonymous" from="127.0.0.1" action="sign_in" target="dashboard" count={} status="wrong token"'
        self.assertEqual(self.stop(), [line.format(1), line.format(10)])


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    unittest.main()
