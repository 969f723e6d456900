#!/usr/bin/env python3
"""examples/python/skein.py beside programs on the C++ interface.

    module.py EXTENSION MODULE_FOLDER INTEROP WORKER

INTEROP and WORKER are skein_interop and skein_process. Called with "hold" or "work" behind
these, it is one of the processes that the tests start.
"""

import asyncio
import contextlib
import logging
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time

extension, folder, interop, worker = sys.argv[1:5]
sys.path.insert(0, folder)
sys.dont_write_bytecode = True
import skein  # noqa: E402

logging.basicConfig(level=logging.CRITICAL)


class Program:
    """A program on the C++ interface that does what it is told."""

    def __init__(self, path):
        self.process = subprocess.Popen(
            [interop, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def tell(self, command):
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()
        return self.process.stdout.readline().rstrip("\n")


def start_self(*arguments):
    return subprocess.Popen(
        [sys.executable, __file__, *sys.argv[1:5], *arguments], stdout=subprocess.PIPE, text=True)


def until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, "waited for a minute"
        time.sleep(0.01)


def test_jobs_end_as_their_blocks_do(db, _):
    emails = db.queue("emails")
    first = emails.enqueue({"to": "ann"})
    with emails.claim(timeout=0) as job:
        assert (job.id, job.payload, job.attempt) == (first, {"to": "ann"}, 1)
    assert emails.claim(timeout=0) is None

    retried = db.queue("retried")
    retried.enqueue("again", max_attempts=2)
    with retried.claim(timeout=0):
        raise ValueError("not yet")
    counts = retried.counts()
    assert counts["scheduled"] + counts["pending"] == 1

    emails.enqueue("never")
    with emails.claim(timeout=0):
        raise skein.PermanentFailure("no such address")
    assert emails.counts()["dead"] == 1

    emails.enqueue("interrupted")
    with contextlib.suppress(KeyboardInterrupt), emails.claim(timeout=0):
        raise KeyboardInterrupt
    assert emails.claim(timeout=0).payload == "interrupted"


def test_a_transaction_is_whole(db, _):
    emails = db.queue("emails")
    with db.transaction() as connection:
        connection.execute("CREATE TABLE orders (id)")
    with contextlib.suppress(ValueError), db.transaction() as connection:
        connection.execute("INSERT INTO orders VALUES (7)")
        emails.enqueue({"order": 7})
        raise ValueError
    with db.transaction() as connection:
        assert connection.execute("SELECT count(*) FROM orders").fetchone() == (0,)
    assert emails.claim(timeout=0) is None


def test_a_wait_ends_with_a_job_from_cpp(db, path):
    emails = db.queue("emails")
    other = Program(path)
    claimed = []
    waiting = threading.Thread(target=lambda: claimed.append(emails.claim()))
    waiting.start()
    other.tell('enqueue emails {"to":"bob"}')
    waiting.join()
    assert claimed[0].payload == {"to": "bob"} and claimed[0].ack()

    started = time.monotonic()
    assert emails.claim(timeout=0.1) is None and time.monotonic() - started >= 0.1
    other.process.communicate()


def test_a_stop_ends_the_work(db, _):
    emails = db.queue("emails")
    done = []
    working = threading.Thread(target=lambda: done.extend(emails.work()))
    working.start()
    emails.stop()
    working.join()
    assert done == []


def test_heartbeats_keep_a_lease(db, _):
    emails = db.queue("emails", lease=3)
    emails.enqueue("long")
    with emails.claim(timeout=0) as job:
        def end_of_lease():
            with db.transaction() as connection:
                return connection.execute(
                    "SELECT claim_expires_at FROM _honker_live WHERE id = ?", (job.id,)).fetchone()
        first = end_of_lease()
        until(lambda: end_of_lease() > first)
        assert not job.is_lost


def test_a_lost_lease_is_noticed(db, _):
    emails = db.queue("emails", lease=3)
    emails.enqueue("cancelled")
    with emails.claim(timeout=0) as job:
        db.call("honker_cancel", job.id)
        until(lambda: job.is_lost)
    assert not job.ack()


def test_asyncio_loses_nothing_when_it_is_cancelled(db, _):
    emails = db.queue("emails")

    async def work():
        left = {emails.enqueue(number) for number in range(20)}
        timeout = 0.0
        while left:
            with contextlib.suppress(asyncio.TimeoutError):
                job = await asyncio.wait_for(emails.claim_async(), timeout)
                async with job:
                    left.remove(job.id)
            timeout = timeout * 1.2 + 0.0005  # soon long enough for any machine
        waiting = asyncio.ensure_future(emails.claim_async())
        await asyncio.sleep(0.01)
        emails.enqueue("late")
        assert (await waiting).payload == "late"

    asyncio.run(work())
    assert emails.counts()["pending"] == 0


def test_groups_keep_their_order_beside_cpp_and_a_kill(db, path):
    transport = db.transport()
    for number in range(120):
        transport.publish(f"group{number % 6}", str(number))
    killed = start_self("hold", path)
    assert killed.stdout.readline() == "held\n"
    killed.send_signal(signal.SIGKILL)
    killed.communicate()

    directory = tempfile.mkdtemp(dir=os.path.dirname(path))
    workers = [start_self("work", path, directory), start_self("work", path, directory),
               subprocess.Popen([worker, "transport.work", path, directory, "3"], stdout=subprocess.PIPE,
                                text=True)]
    for each in workers:
        output = each.communicate()[0]
        assert each.returncode == 0 and output.endswith("stopped\n"), output
        assert "two in" not in output, output
    for group in range(6):
        lines = pathlib.Path(directory, f"group{group}.log").read_text().split()
        assert lines == [str(number) for number in range(group, 120, 6)], lines
    assert transport.counts()["messages"] == 0


def hold(path):
    held = skein.Database(path, extension).transport(lease=1).claim()
    print("held", flush=True)
    while not held.is_settled:
        signal.pause()


def work(path, directory):
    """As process/file/transport_verbs.cpp does it, and together with that."""
    db = skein.Database(path, extension)
    transport = db.transport()
    for message in transport.work():
        if message.text == "stop":
            print("stopped" if message.ack() else "stale")
            return
        group = pathlib.Path(directory, message.group)
        held = pathlib.Path(f"{group}.held")
        held.touch(exist_ok=False)  # two in one group would meet here
        with open(f"{group}.log", "a") as log:
            log.write(message.text + "\n")
        held.unlink()
        with db.transaction():
            assert message.ack()
            if transport.counts()["messages"] == 0:
                for number in range(3):
                    transport.publish(f"stop{number}", "stop")


def main():
    for name, test in list(globals().items()):
        if name.startswith("test_"):
            with tempfile.TemporaryDirectory() as directory:
                path = os.path.join(directory, "app.db")
                db = skein.Database(path, extension)
                test(db, path)
                db.close()
            print(name, "passed")


if len(sys.argv) > 5:
    {"hold": hold, "work": work}[sys.argv[5]](*sys.argv[6:])
else:
    main()
