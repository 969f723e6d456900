#!/usr/bin/env python3
"""Tests the agent on a small disk, against a real broker.

    test.py <store_and_forward> <simulated_device> <mosquitto>

The agent reaches the broker through a symbolic link to its Unix socket. Without that link, it is
offline. The report of the n-th simulated reading is the number n, padded to a realistic size.
"""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

AGENT, SIMULATED_DEVICE, MOSQUITTO = sys.argv[1:4]
DAY = 24 * 6  # readings
CAPACITY = 7 * DAY
BATCH = 100
DISK_BYTES = 4 * 2**20  # too small for the readings of a month
TRUE_TIME = 1_800_000_000
SKIPPED = 77


def wait_until(condition):
    while not condition():
        time.sleep(0.02)


def values_of(messages):
    return [int(reading["report"]) for message in messages for reading in message["readings"]]


class StoreAndForward(unittest.TestCase):
    def setUp(self):
        signal.alarm(600)  # only guards against hanging
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.uplink = self.folder / "uplink"
        self.remains = self.folder / "remains"
        self.disk = self.folder / "disk"
        self.file = self.disk / "agent.db"
        self.disk.mkdir()
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "tmpfs", self.disk])
        self.addCleanup(subprocess.check_call, ["umount", self.disk])
        self.sampled = 0

    def start(self, *command):
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def boot(self):
        self.device = self.start(SIMULATED_DEVICE, self.file, self.uplink, self.remains)

    def tell(self, command, number=0):
        """Returns the size of the backlog after the command."""
        print(command, number, file=self.device.stdin, flush=True)
        return int(self.device.stdout.readline())

    def sample(self, count):
        for _ in range(count):
            self.sampled += 1
            self.assertEqual(self.tell("sample", self.sampled), min(self.sampled, CAPACITY))
            self.assertGreater(shutil.disk_usage(self.disk).free, DISK_BYTES / 4)
            # In the background, a pass could keep a read open for simulated days, and the log would grow.
            if self.sampled % 50 == 0:
                self.tell("maintain_once")

    def cut_power(self, seed):
        print("cut_power", seed, file=self.device.stdin, flush=True)
        self.assertEqual(self.device.wait(), -signal.SIGKILL)
        for file in self.disk.iterdir():
            file.unlink()
        for file in self.remains.iterdir():
            shutil.move(file, self.disk)

    def start_broker(self):
        """The agent goes online only after the subscription, so the subscriber misses nothing."""
        address = self.folder / "broker"
        settings = self.folder / "mosquitto.conf"
        settings.write_text(f"listener 0 {address}\nallow_anonymous true\nuser root\nlog_type error\n")
        self.start(MOSQUITTO, "-c", settings)
        subscribe = ["mosquitto_sub", "--unix", address, "-t", "readings", "-q", "1", "-c", "-i", "test"]
        wait_until(lambda: subprocess.call([*subscribe, "--quiet", "-E"]) == 0)
        self.subscriber = self.start(*subscribe)
        self.uplink.symlink_to(address)

    def receive(self, count):
        """Returns the messages that bring the next readings."""
        messages = []
        while count > 0:
            messages.append(json.loads(self.subscriber.stdout.readline()))
            count -= len(messages[-1]["readings"])
        return messages

    @contextlib.contextmanager
    def unanswered_upload(self):
        """Acts as a broker until the agent has begun to publish, and hangs up after the block."""
        connack, publish_with_qos_1 = b"\x20\x02\x00\x00", b"\x32"
        with socket.create_server(str(self.uplink), family=socket.AF_UNIX) as server:
            while True:
                with server.accept()[0] as connection:
                    connection.recv(1024)
                    connection.sendall(connack)
                    if connection.recv(1) == publish_with_qos_1:
                        self.uplink.unlink()
                        yield
                        return

    def test_newest_readings_arrive_in_order_after_a_month_offline(self):
        self.boot()
        for number, days in enumerate([2, 9, 13, 1, 3, 2]):
            if number % 3 == 0:  # the next power cut sets it back by decades
                self.tell("set_clock", TRUE_TIME + self.sampled * 600)
            self.sample(days * DAY)
            self.cut_power(seed=number)
            self.boot()
        self.assertEqual(self.tell("set_clock", TRUE_TIME + self.sampled * 600), CAPACITY)
        full_size = self.file.stat().st_size

        self.start_broker()
        messages = self.receive(CAPACITY)
        newest = list(range(23 * DAY + 1, 30 * DAY + 1))
        self.assertEqual(values_of(messages), newest)
        self.assertEqual([each["id"] for message in messages for each in message["readings"]], newest)
        self.assertEqual({message["dropped"] for message in messages}, {23 * DAY})
        self.assertEqual({len(message["readings"]) for message in messages[:-1]}, {BATCH})

        wait_until(lambda: self.tell("status") == 0)
        self.tell("start_maintenance")
        wait_until(lambda: self.tell("advance", 60) == 0 and self.file.stat().st_size < full_size / 2)
        print(f"The file has shrunk from {full_size} to {self.file.stat().st_size} bytes.")

    def test_batch_keeps_its_place_when_the_connection_breaks(self):
        self.boot()
        self.sample(250)
        with self.unanswered_upload():
            pass
        self.start_broker()
        self.assertEqual(values_of(self.receive(250)), list(range(1, 251)))

    def test_batch_arrives_after_its_lease_when_the_power_fails_during_its_upload(self):
        self.boot()
        self.sample(250)
        with self.unanswered_upload():
            self.cut_power(seed=0)
        self.boot()
        self.start_broker()
        self.assertEqual(values_of(self.receive(150)), list(range(101, 251)))
        wait_until(lambda: self.tell("advance", 1) < BATCH)
        self.assertEqual(values_of(self.receive(BATCH)), list(range(1, 101)))

    def test_real_program_uploads_a_reading_and_stops_on_a_signal(self):
        self.start_broker()
        agent = self.start(AGENT, self.file, self.uplink, "0")
        self.assertEqual(self.receive(1)[0]["readings"][0]["id"], 1)
        agent.terminate()
        self.assertEqual(agent.wait(), 0)


def restart_with_own_mounts():
    unshare = ["unshare", "--map-root-user", "--mount"]
    if subprocess.call([*unshare, "mount", "-t", "tmpfs", "tmpfs", tempfile.gettempdir()]) != 0:
        print("This system lets no process have mounts of its own.")
        sys.exit(SKIPPED)
    os.environ["SKEIN_HAS_OWN_MOUNTS"] = "yes"
    os.execvp("unshare", [*unshare, sys.executable, *sys.argv])


def time_out(*_):
    raise TimeoutError


if "SKEIN_HAS_OWN_MOUNTS" not in os.environ:
    restart_with_own_mounts()
signal.signal(signal.SIGALRM, time_out)
unittest.main(argv=sys.argv[:1] + sys.argv[4:])
