#!/usr/bin/env python3
"""Verifies the systemd units, and starts and stops them as systemd would: services_test.py <skein>"""

import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import unittest

SERVICES = pathlib.Path(__file__).resolve().parents[2] / "src/command/services"


class Units(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["SKEIN_DB"] = str(self.folder / "skein.db")
        for unit in SERVICES.glob("*.service"):
            (self.folder / unit.name).write_text(unit.read_text().replace("/usr/bin/skein", PROGRAM))
        self.skein("init")

    def skein(self, *arguments):
        return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True).stdout

    def start(self, unit, **variables):
        self.settings = dict(re.findall(r"^(\w+)=(.*)", (self.folder / unit).read_text(), re.M))
        command = re.sub(r"\$\{?(\w+)\}?", lambda name: variables.get(name[1], ""), self.settings["ExecStart"])
        service = self.enterContext(subprocess.Popen(shlex.split(command), stdout=subprocess.PIPE, text=True))
        self.addCleanup(service.kill)
        return service

    def test_are_valid(self):
        units = [str(unit).replace("@.", "@mail.") for unit in self.folder.glob("*.service")]
        self.assertEqual(len(units), 3)
        end = subprocess.run(["systemd-analyze", "verify", "--man=no", *units], capture_output=True, text=True)
        self.assertEqual(end.returncode, 0, end.stderr)
        self.assertNotIn("skein", end.stderr)

    def test_a_worker_finishes_its_job_before_it_stops(self):
        gate = self.folder / "gate"
        os.mkfifo(gate)
        self.skein("enqueue", "mail", "1")
        service = self.start("skein-work@.service", SKEIN_QUEUE="mail", SKEIN_COMMAND=f"cat {gate}")
        self.assertEqual(self.settings["KillMode"], "mixed")  # only the main process gets the signal
        with open(gate, "w"):
            service.send_signal(signal.SIGTERM)
        self.assertEqual(service.wait(int(self.settings["TimeoutStopSec"])), 0)
        self.assertIn("it has finished", self.skein("why", "1"))
        self.assertEqual(self.skein("workers"), "")

    def test_the_scheduler_stops(self):
        self.skein("schedule", "add", "tick", "mail", "@every 1s", "1")
        service = self.start("skein-schedule.service")
        self.assertTrue(self.skein("claim", "mail", "--wait", "1min"))
        service.terminate()
        self.assertEqual(service.wait(60), 0)

    def test_the_dashboard_stops(self):
        service = self.start("skein-web.service", SKEIN_OPTIONS="--listen 127.0.0.1:0")
        self.assertIn("Open http", service.stdout.readline())
        self.assertIn("may only read", service.stdout.readline())
        service.terminate()
        self.assertEqual(service.wait(60), 0)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
