#!/usr/bin/env python3
"""Verifies the systemd units, and starts and stops them as systemd would: services_test.py <skein>"""

import contextlib
import ctypes
import os
import pathlib
import re
import shlex
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import unittest

SERVICES = pathlib.Path(__file__).resolve().parents[2] / "src/command/services"
DAEMONS = {
    "skein-work@.service": {"SKEIN_QUEUE": "mail", "SKEIN_COMMAND": "env"},
    "skein-schedule.service": {},
    "skein-web.service": {"SKEIN_OPTIONS": "--listen 127.0.0.1:0"},
}


@contextlib.contextmanager
def frozen_side_threads(process):
    """Stops all threads but the main one, as a debugger would."""
    seize, interrupt, detach, any_thread = 0x4206, 0x4207, 17, 0x40000000
    ptrace = ctypes.CDLL(None).ptrace
    threads = [thread for thread in map(int, os.listdir(f"/proc/{process}/task"))
               if thread != process and ptrace(seize, thread, None, None) == 0]
    if not threads:
        raise unittest.SkipTest("ptrace is not allowed")
    try:
        for thread in threads:
            ptrace(interrupt, thread, None, None)
            os.waitpid(thread, any_thread)
        yield
    finally:
        for thread in threads:
            ptrace(detach, thread, None, None)


class Units(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["SKEIN_DB"] = str(self.folder / "skein.db")
        for unit in SERVICES.glob("skein-*"):
            (self.folder / unit.name).write_text(unit.read_text().replace("/usr/bin/skein", PROGRAM))
        self.skein("init")

    def skein(self, *arguments):
        return subprocess.run([PROGRAM, *arguments], capture_output=True, text=True).stdout

    def start(self, unit, environment=None, **variables):
        self.settings = dict(re.findall(r"^(\w+)=(.*)", (self.folder / unit).read_text(), re.M))
        command = re.sub(r"\$\{?(\w+)\}?", lambda name: variables.get(name[1], ""), self.settings["ExecStart"])
        service = self.enterContext(
            subprocess.Popen(shlex.split(command), stdout=subprocess.PIPE, text=True, env=environment))
        self.addCleanup(service.kill)
        return service

    def start_watched(self, unit, prefix="", **environment):
        """Returns the service, and the socket that gets its notifications."""
        name = prefix + tempfile.mkdtemp(dir=self.folder) + "/notify"
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(re.sub("^@", "\0", name))
        manager.settimeout(120)
        environment = {**os.environ, "NOTIFY_SOCKET": name, "WATCHDOG_USEC": "100000",
                       "SKEIN_WEB_TOKEN": "a-token-of-16-bytes", **environment}
        service = self.start(unit, environment, **DAEMONS[unit])
        self.assertEqual(self.settings["Type"], "notify")
        return service, manager

    def expect_silence(self, manager):
        """Reads what was under way. A slow machine can only make this pass."""
        manager.settimeout(0.3)
        with self.assertRaises(TimeoutError):
            for _ in range(1000):
                manager.recv(100)
        manager.settimeout(120)

    def test_keep_alives_follow_readiness_and_pause_while_a_thread_is_frozen(self):
        for unit in DAEMONS:
            with self.subTest(unit):
                service, manager = self.start_watched(unit)
                self.assertEqual([manager.recv(100) for _ in range(3)], [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"])
                with frozen_side_threads(service.pid):
                    self.expect_silence(manager)
                self.assertEqual(manager.recv(100), b"WATCHDOG=1")
                service.terminate()
                self.assertEqual(service.wait(60), 0)

    def test_keep_alives_go_on_while_a_claim_waits_for_a_locked_file(self):
        self.skein("enqueue", "mail", "1")
        with contextlib.closing(sqlite3.connect(os.environ["SKEIN_DB"])) as other:
            other.execute("BEGIN IMMEDIATE")
            _, manager = self.start_watched("skein-work@.service", prefix="@")
            self.assertEqual([manager.recv(100) for _ in range(4)], [b"READY=1"] + 3 * [b"WATCHDOG=1"])

    def test_a_service_without_its_server_fails_and_is_never_ready(self):
        started = [self.start_watched(unit, SKEIN_DB=f"postgresql:///shop?host={self.folder}") for unit in DAEMONS]
        for service, manager in started:
            self.assertNotEqual(service.wait(120), 0)
            manager.setblocking(False)
            self.assertRaises(BlockingIOError, manager.recv, 100)

    def test_the_watchdog_of_another_process_gets_no_keep_alives(self):
        _, manager = self.start_watched("skein-schedule.service", WATCHDOG_PID=str(os.getpid()))
        self.assertEqual(manager.recv(100), b"READY=1")
        self.expect_silence(manager)

    def test_a_command_does_not_inherit_the_variables_of_the_manager(self):
        self.skein("enqueue", "mail", "1")
        service, _ = self.start_watched("skein-work@.service")
        printed = service.stdout.readline()
        service.terminate()
        names = set(re.findall(r"^\w+", printed + service.stdout.read(), re.M))
        self.assertEqual(names & {"SKEIN_JOB_ID", "NOTIFY_SOCKET", "WATCHDOG_USEC"}, {"SKEIN_JOB_ID"})

    def test_are_valid(self):
        units = [str(unit).replace("@.", "@mail.") for unit in self.folder.glob("skein-*")]
        self.assertEqual(len(units), 5)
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
        service = self.start("skein-web.service", os.environ | {"SKEIN_WEB_TOKEN": "a-token-of-16-bytes"},
                             SKEIN_OPTIONS="--listen 127.0.0.1:0")
        self.assertRegex(service.stdout.readline(), "^Open http://[^?]*$")
        service.terminate()
        self.assertEqual(service.wait(60), 0)

    def test_the_dashboard_prints_no_token_into_a_log(self):
        end = subprocess.run([PROGRAM, "web", "--listen=0"], capture_output=True, text=True, timeout=60)
        self.assertEqual((end.returncode, end.stdout), (2, ""))
        self.assertIn("Set SKEIN_WEB_TOKEN", end.stderr)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
