#!/usr/bin/env python3
"""Tests the agent on a small disk, against a real broker.

    store_and_forward_test.py <store_and_forward> <simulated_device> <mosquitto>

The agent reaches the broker through a symbolic link to its Unix socket. Without that link, it is
offline. The report of the n-th simulated reading is the number n, padded to a realistic size.
"""

import contextlib
import json
import os
import queue
import select
import shutil
import signal
import socket
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

AGENT, SIMULATED_DEVICE, MOSQUITTO = sys.argv[1:4]
DAY = 24 * 6  # readings
CAPACITY = 7 * DAY
BATCH = 100
MAX_MESSAGE = 10_000  # bytes, for the brokers that have a limit
DISK_BYTES = 4 * 2**20  # too small for the readings of a month
PAGE_BYTES = 4096
TRUE_TIME = 1_800_000_000
SKIPPED = 77


def wait_until(condition):
    while not condition():
        time.sleep(0.02)


def values_of(messages):
    return [int(reading["report"]) for message in messages for reading in message["readings"]]


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def collect(lines, inbox):
    with contextlib.suppress(ValueError):  # the test has ended
        for message in map(json.loads, lines):
            if message["readings"]:
                inbox.put(message)


def relay_small_messages(server, address):
    """Stands before the broker, and hangs up on a client that sends too much."""
    with contextlib.suppress(OSError):  # the test has ended
        while True:
            with server.accept()[0] as client, socket.socket(socket.AF_UNIX) as broker:
                broker.connect(address)
                total = 0
                while data := (source := select.select([client, broker], [], [])[0][0]).recv(4096):
                    total += len(data)
                    if total > MAX_MESSAGE:
                        break
                    (broker if source is client else client).sendall(data)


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
            if self.sampled % 50 == 0:
                self.tell("maintain_once")

    def cut_power(self, seed):
        print("cut_power", seed, file=self.device.stdin, flush=True)
        self.assertEqual(self.device.wait(), -signal.SIGKILL)
        for file in self.disk.iterdir():
            file.unlink()
        for file in self.remains.iterdir():
            shutil.move(file, self.disk)

    def start_broker(self, setting="", is_linked=True):
        """The agent goes online only after the subscription, so the subscriber misses nothing."""
        address = self.folder / "broker"
        settings = self.folder / "mosquitto.conf"
        settings.write_text(f"listener 0 {address}\nallow_anonymous true\nuser root\nlog_type error\n{setting}\n")
        self.start(MOSQUITTO, "-c", settings)
        subscribe = ["mosquitto_sub", "--unix", address, "-t", "readings", "-q", "1", "-c", "-i", "test"]
        wait_until(lambda: subprocess.call([*subscribe, "--quiet", "-E"]) == 0)
        self.inbox = queue.Queue()
        in_background(collect, self.start(*subscribe).stdout, self.inbox)
        if is_linked:
            self.uplink.symlink_to(address)

    def pass_time_until(self, condition):
        """Time passes ever more slowly, so that no lease lapses on a busy machine."""
        pause = 0.05
        while not condition():
            self.tell("advance", 1)
            time.sleep(pause)
            pause *= 1.2

    def receive(self, count):
        """Returns the messages that bring the next readings. Time passes only until the first."""
        self.pass_time_until(lambda: not self.inbox.empty())
        messages = []
        while count > 0:
            messages.append(self.inbox.get())
            count -= len(messages[-1]["readings"])
        return messages

    def receive_ids_until(self, condition):
        """A reading that was sent without being stored has the id None."""
        ids = []
        while not condition(ids):
            ids += [reading.get("id") for reading in self.inbox.get()["readings"]]
        return ids

    @contextlib.contextmanager
    def unanswered_upload(self):
        """Acts as a broker that accepts the first reading, and hangs up on the next batch after the block."""
        connack, puback = b"\x20\x03\x00\x00\x00", b"\x40\x02\x00\x01"
        with socket.create_server(str(self.uplink), family=socket.AF_UNIX) as server:
            self.pass_time_until(lambda: select.select([server], [], [], 0)[0])
            for is_probe in (True, False):
                with server.accept()[0] as connection:
                    connection.recv(1024)
                    connection.sendall(connack)
                    connection.recv(4096)
                    if is_probe:
                        connection.sendall(puback)
                        connection.recv(1024)
                    else:
                        self.uplink.unlink()
                        yield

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
        self.assertEqual({len(message["readings"]) for message in messages[1:-1]}, {BATCH})

        wait_until(lambda: self.tell("status") == 0)
        wait_until(lambda: self.tell("advance", 60) == 0 and self.file.stat().st_size < full_size / 2)
        print(f"The file has shrunk from {full_size} to {self.file.stat().st_size} bytes.")

    def test_batch_keeps_its_place_when_the_connection_breaks(self):
        self.boot()
        self.sample(250)
        with self.unanswered_upload():
            pass
        self.start_broker()
        self.assertEqual(values_of(self.receive(249)), list(range(2, 251)))

    def test_batch_arrives_after_its_lease_when_the_power_fails_during_its_upload(self):
        self.boot()
        self.sample(250)
        with self.unanswered_upload():
            self.cut_power(seed=0)
        self.boot()
        self.start_broker()
        self.assertEqual(values_of(self.receive(149)), list(range(102, 251)))
        # The leases of the first batch end at a later time than this boot has reached.
        wait_until(lambda: self.tell("status") == BATCH)
        self.tell("set_clock_while_online", TRUE_TIME)
        wait_until(lambda: self.tell("advance", 1) < BATCH)
        self.assertEqual(values_of(self.receive(BATCH)), list(range(2, 102)))

    def check_limit_of_broker(self, go_online):
        self.boot()
        for count, padding in [(1, MAX_MESSAGE), (20, 1200), (1, MAX_MESSAGE), (20, 1200)]:
            self.tell("set_padding", padding)
            self.sample(count)
        go_online()
        self.assertEqual(values_of(self.receive(40)), [*range(2, 22), *range(23, 43)])
        wait_until(lambda: self.tell("status") == 2)
        wait_until(lambda: self.tell("advance", 600) == 0)
        self.assertEqual(self.query("SELECT id FROM _honker_dead ORDER BY id"), [1, 22])

    def test_broker_announces_its_limit(self):
        self.check_limit_of_broker(lambda: self.start_broker(f"max_packet_size {MAX_MESSAGE}"))

    def test_broker_refuses_large_messages(self):
        self.check_limit_of_broker(lambda: self.start_broker(f"message_size_limit {MAX_MESSAGE}"))

    def test_broker_hangs_up_on_large_messages(self):
        def go_online():
            self.start_broker(is_linked=False)
            server = self.enterContext(socket.create_server(str(self.uplink), family=socket.AF_UNIX))
            in_background(relay_small_messages, server, str(self.folder / "broker"))

        self.check_limit_of_broker(go_online)

    @contextlib.contextmanager
    def real_agent(self):
        """It must still run after the block, and stop on a signal."""
        agent = self.start(AGENT, self.file, self.uplink, "0", "50")
        yield
        agent.terminate()
        self.assertEqual(agent.wait(), 0)

    def query(self, sql):
        with contextlib.closing(sqlite3.connect(self.file)) as connection:
            return [row[0] for row in connection.execute(sql)]

    def fill_disk(self, spared_bytes):
        filler = self.disk / "filler"
        with contextlib.suppress(OSError), filler.open("ab", buffering=0) as file:
            file.write(bytes(shutil.disk_usage(self.disk).free - spared_bytes))
        return filler

    def test_backlog_and_new_readings_arrive_from_a_disk_that_is_nearly_full(self):
        self.boot()
        self.sample(250)
        self.cut_power(seed=0)
        self.fill_disk(spared_bytes=100_000)
        self.start_broker()
        with self.real_agent():
            self.receive_ids_until(lambda ids: set(ids) > set(range(1, 251)) and len(ids) > 255)

    def test_readings_arrive_while_the_disk_has_no_free_byte(self):
        self.start_broker()
        filler = self.fill_disk(spared_bytes=0)
        with self.real_agent():
            self.receive_ids_until(lambda ids: None in ids)
            filler.unlink()
            self.receive_ids_until(lambda ids: 3 in ids)
            self.fill_disk(spared_bytes=0)
            self.receive_ids_until(lambda ids: len(ids) >= 10)

    def test_only_the_last_damaged_file_is_kept(self):
        self.start_broker()
        with self.real_agent():
            self.receive_ids_until(lambda ids: 2 in ids)
        pages = self.query("SELECT rootpage FROM sqlite_schema WHERE tbl_name = '_honker_live' AND rootpage")
        for page in [1, *pages[:3]]:
            self.query("PRAGMA wal_checkpoint(TRUNCATE)")
            with self.file.open("r+b") as file:
                file.seek((page - 1) * PAGE_BYTES)
                file.write(bytes(PAGE_BYTES))
            with self.real_agent():
                self.receive_ids_until(lambda ids: 1 in ids)
        self.assertEqual({file.name.split("-")[0] for file in self.disk.iterdir()}, {"agent.db", "agent.db.damaged"})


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
