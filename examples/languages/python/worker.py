#!/usr/bin/env python3
"""A worker that needs only skein's SQL functions, on a file or on PostgreSQL.

    worker.py app.db /usr/local/lib/skein/skein.so
    worker.py "dbname=app"                           (needs psycopg 3.1)

Run `skein init` on the database first. Copy this file, and replace `deliver`.
"The example workers" in examples/reference/sql.md has its rules.
"""
import collections
import contextlib
import json
import os
import random
import re
import select
import signal
import socket
import sqlite3
import sys
import threading
import time
import traceback
from concurrent import futures

# The first row is a job, or else says when to claim again. A pooler cannot split one statement.
CLAIM = """SELECT id, claim_number, payload, 0 FROM skein_claim(?, ?, 1, ?)
           UNION ALL SELECT NULL, NULL, NULL, skein_next_claim_in()"""
ACK = "skein_ack(?, ?, ?, ?)"


class File:
    """This class and the next one hold all that differs between the engines."""

    max_backoff = 0.05  # short, because the commits of the whole application wake the worker

    def __init__(self, path, extension):
        self.db = sqlite3.connect(path, isolation_level=None)
        self.db.text_factory = lambda text: text.decode(errors="replace")
        self.db.enable_load_extension(True)
        self.db.load_extension(extension)
        self.query("PRAGMA synchronous = FULL")
        [[self.watcher]] = self.query("SELECT honker_update_watcher_open(?, NULL)", path)

    def query(self, statement, *values):
        return self.db.execute(statement, values).fetchall()

    def is_outage(self, error):
        return isinstance(error, sqlite3.OperationalError) and "is locked" in str(error)

    def wait(self, _queue, seconds, slices):
        """Returns whether a commit has ended the wait."""
        statement = "SELECT honker_update_watcher_wait(?, ?)"
        return any(self.query(statement, self.watcher, int(part * 1000) + 1)[0][0] for part in slices(seconds))


class Server:
    max_backoff = 1

    def __init__(self, name):
        import psycopg
        self.driver, self.name, self.db, self.is_notified = psycopg, name, None, False

    def query(self, statement, *values):
        if not self.db or self.db.closed:
            self.db = self.driver.connect(self.name, autocommit=True, prepare_threshold=None, client_encoding="utf8",
                                          connect_timeout=10, keepalives_idle=10, tcp_user_timeout=30_000)
            self.db.add_notify_handler(lambda _: setattr(self, "is_notified", True))
        # One message holds the whole transaction, so it needs nothing from its session and is never left open.
        text = "SET TRANSACTION ISOLATION LEVEL READ COMMITTED; " + statement.replace("?", "%s")
        try:
            cursor = self.driver.ClientCursor(self.db).execute(text, values)
        except self.driver.Error:
            self.db.close()  # after a failover, only a new connection finds the primary
            raise
        cursor.nextset()
        return cursor.fetchall()

    def is_outage(self, error):
        """The SQLSTATEs are those of connections, standbys, deadlocks, locks and shutdowns."""
        state = getattr(error, "sqlstate", None)
        return re.match("08|25|40|55|57", state) if state else isinstance(error, self.driver.OperationalError)

    def wait(self, queue, seconds, slices):
        deadline = time.monotonic() + seconds
        while True:
            rows = self.query("SELECT skein_listen('queue', ?) WHERE pg_backend_pid() = ?",
                              queue, self.db.info.backend_pid)
            if not rows:
                return True  # a pooler announces a process id of its own, and the worker then polls
            [[pause]] = rows
            is_woken = self.is_notified or pause == 0
            if is_woken or not any(slices(deadline - time.monotonic())):
                self.query("SELECT skein_end_wait()")
                self.is_notified = False
                return is_woken
            for part in slices(min(pause, deadline - time.monotonic())):
                if select.select([self.db], [], [], part)[0]:
                    break


class PermanentFailure(Exception):
    """Makes the job a dead letter, even if it has attempts left."""


class Worker:
    """Calls `handle(payload, stop)` for one job at a time, and saves what it returns as the result.

    The event `stop` is set when an operator stops the job, when the lease is lost, and at the soft
    deadline. The handler must then end soon, and its job is not done, even if it returns.
    """

    soft_deadline, hard_deadline = 20, 25  # in seconds after SIGTERM or SIGINT

    def __init__(self, database, queue, handle, lease_seconds=30):
        self.database, self.queue, self.handle, self.lease_seconds = database, queue, handle, lease_seconds
        self.name = f"{socket.gethostname()}-{os.getpid()}"
        self.lease = json.dumps({"visibility_s": lease_seconds})
        self.counts, self.report_at, self.backoff = collections.Counter(), 0, 0
        self.stop, self.is_shutting_down = threading.Event(), False

    def run(self):
        signal.signal(signal.SIGTERM, self.shut_down)
        signal.signal(signal.SIGINT, self.shut_down)
        has_failed = False
        while not self.is_shutting_down:
            try:
                if has_failed:  # once the database is back, the workers that hold jobs get a head start
                    self.database.query("SELECT 1")
                    self.sleep(2)
                else:
                    self.claim_or_wait()
                has_failed = False
            except Exception as error:
                warn("a call to the database has failed", error)
                has_failed = True
                self.sleep(0.5)
        self.report(has_stopped=True)

    def shut_down(self, *_):
        delay, self.is_shutting_down = 0 if self.is_shutting_down else self.soft_deadline, True
        start_timer(delay, self.stop.set)
        start_timer(self.hard_deadline, lambda: os._exit(1))

    def slices(self, seconds):
        """Divides a wait, so that a shutdown can end it."""
        while seconds > 0 and not self.is_shutting_down:
            yield min(seconds, 0.25)
            seconds -= 0.25

    def sleep(self, seconds):
        for part in self.slices(seconds):
            time.sleep(part)

    def claim_or_wait(self):
        self.report()
        self.stop, self.lease_end = threading.Event(), time.monotonic() + self.lease_seconds
        job_id, claim_number, payload, seconds = self.database.query(CLAIM, self.queue, self.name, self.lease)[0]
        if job_id is not None:
            self.backoff = 0
            return self.work((job_id, self.name, claim_number), payload)
        # A job wakes all idle workers. Those that keep finding nothing leave the next jobs to the others.
        pause = min(seconds, self.backoff * random.uniform(0.8, 1))
        self.sleep(pause)
        is_woken = self.database.wait(self.queue, seconds - pause, self.slices)
        self.backoff = min(self.backoff * 5 or 0.01, self.database.max_backoff) if is_woken else 0

    def work(self, fence, payload):
        if self.is_shutting_down or time.monotonic() >= self.lease_end:
            return self.record("skein_release(?, ?, ?)", fence)
        with futures.ThreadPoolExecutor() as thread:
            handler = thread.submit(self.call_handler, payload)
            is_stop_requested = self.keep_lease(fence, handler)
        error = handler.exception()
        if error is None:
            try:
                self.counts["finished"] += self.record(ACK, fence, handler.result())
                return
            except PermanentFailure as refusal:
                error = refusal
        if self.stop.is_set() and not is_stop_requested:
            self.record("skein_release(?, ?, ?)", fence)
        else:
            warn(f"job {fence[0]} has failed", error)
            reason = "the job was asked to stop" if is_stop_requested else describe(error)
            if is_stop_requested or isinstance(error, PermanentFailure):
                self.counts["dead"] += self.record("skein_fail(?, ?, ?, coalesce(?, 'failed'))", fence, reason)
            else:
                outcome = self.record("skein_retry(?, ?, ?, ?)", fence, reason)
                self.counts.update(retried=int(outcome == "waiting"), dead=int(outcome == "dead"))

    def call_handler(self, payload):
        result = self.handle(decode(payload), self.stop)
        if self.stop.is_set():
            raise InterruptedError
        return encode(result)

    def keep_lease(self, fence, handler):
        """Sends heartbeats until the handler ends. Returns whether an operator has stopped the job."""
        state = "extended"
        while not handler.done():
            timer = start_timer(self.lease_end - time.monotonic(), self.stop.set)  # a heartbeat may hang
            if not futures.wait([handler], min(self.lease_seconds / 3, 1)).done:
                with warning_on_error("a heartbeat has failed"):
                    sent_at = time.monotonic()
                    [[state]] = self.database.query("SELECT skein_extend(?, ?, ?, ?)", *fence, self.lease)
                    self.lease_end = sent_at + self.lease_seconds
                    if state != "extended":
                        self.stop.set()
                    self.report(busy_slots=1)
            timer.cancel()
        return state == "stop_requested"

    def record(self, call, fence, *text):
        """Repeats a call, which its fence makes safe. Leaves out an error text that is refused."""
        while True:
            try:
                return self.database.query("SELECT " + call, *fence, *text)[0][0]
            except Exception as error:
                warn(f"the outcome of job {fence[0]} was not stored", error)
                is_refused = not self.database.is_outage(error)
                if is_refused and any(text):
                    if call == ACK:
                        raise unstorable(error)
                    text = [None]
                elif is_refused and time.monotonic() >= self.lease_end:
                    return False
                else:
                    time.sleep(0.5)

    def report(self, **state):
        """Lets `skein workers`, `skein why` and the metrics see this worker."""
        if time.monotonic() >= self.report_at or "has_stopped" in state:
            self.report_at = time.monotonic() + 20
            report = {"queue": self.queue, "host": socket.gethostname(), "pid": os.getpid(), **self.counts, **state}
            with warning_on_error("a report has failed"):
                self.database.query("SELECT skein_report(?, ?)", self.name, json.dumps(report))
                self.counts.clear()


def decode(payload):
    try:
        return json.loads(payload)
    except (ValueError, RecursionError) as error:
        raise PermanentFailure(f"the payload cannot be decoded: {error}")


def encode(result):
    try:
        return None if result is None else json.dumps(result, allow_nan=False)
    except (TypeError, ValueError, RecursionError) as error:
        raise unstorable(error)


def unstorable(error):
    return PermanentFailure(f"the handler has returned, but its result cannot be stored: {describe(error)}")


def describe(error):
    text = "".join(traceback.format_exception_only(type(error), error)).strip()
    return text[:4096].replace("\0", "").encode(errors="replace").decode()


def warn(message, error):
    print(f"{message}: {describe(error)[:200]}", file=sys.stderr)


@contextlib.contextmanager
def warning_on_error(message):
    try:
        yield
    except Exception as error:
        warn(message, error)


def start_timer(seconds, function):
    timer = threading.Timer(seconds, function)
    timer.daemon = True
    timer.start()
    return timer


def connect(name, extension=None):
    return File(name, extension) if extension else Server(name)


def deliver(email, stop):
    print("sending to", email["to"], flush=True)
    if stop.wait(email.get("seconds", 0)):  # stands for slow work that looks at `stop` now and then
        print("interrupted", flush=True)
        return None
    return {"sent_to": email["to"]}


if __name__ == "__main__":
    Worker(connect(*sys.argv[1:]), "emails", deliver, float(os.environ.get("LEASE_SECONDS", 30))).run()
