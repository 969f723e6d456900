#!/usr/bin/env python3
"""A worker that needs only skein's SQL functions, on a file or on PostgreSQL.

    worker.py app.db /usr/local/lib/skein/skein.so
    worker.py "dbname=app"                           (needs psycopg 3)

Run `skein init` on the database first. Copy this file, and replace `deliver`.
"""
import collections
import contextlib
import json
import os
import select
import signal
import socket
import sqlite3
import sys
import threading
import time
from concurrent import futures


class File:
    """This class and the next one hold all that differs between the engines."""

    def __init__(self, path, extension):
        self.db = sqlite3.connect(path, isolation_level=None)
        self.db.enable_load_extension(True)
        self.db.load_extension(extension)
        [[self.watcher]] = self.query("SELECT honker_update_watcher_open(?, NULL)", path)

    def query(self, statement, *values):
        try:
            return self.db.execute(statement, values).fetchall()
        except sqlite3.OperationalError as error:
            raise ConnectionError(error) if "is locked" in str(error) else error

    def listening(self, _queue):
        return contextlib.nullcontext(self.query("SELECT skein_next_claim_in()")[0][0])

    def is_woken(self, seconds):
        return self.query("SELECT honker_update_watcher_wait(?, ?)", self.watcher, int(seconds * 1000) + 1)[0][0]


class Server:
    def __init__(self, name):
        self.name, self.db, self.is_notified = name, None, False

    def query(self, statement, *values):
        import psycopg
        try:
            if not self.db or self.db.closed:
                self.db = psycopg.connect(self.name, autocommit=True, connect_timeout=10, keepalives_idle=10,
                                          tcp_user_timeout=30_000)
                self.db.add_notify_handler(lambda _: setattr(self, "is_notified", True))
            return self.db.execute(statement.replace("?", "%s"), values).fetchall()
        except psycopg.Error as error:
            raise ConnectionError(error) if isinstance(error, psycopg.OperationalError) or self.db.closed else error

    @contextlib.contextmanager
    def listening(self, queue):
        yield self.query("SELECT least(skein_listen('queue', ?), skein_next_claim_in())", queue)[0][0]
        self.query("SELECT skein_end_wait()")
        self.is_notified = False

    def is_woken(self, seconds):
        return self.is_notified or select.select([self.db], [], [], seconds)[0]


class Worker:
    """Calls `handle(payload, stop)` for one job at a time, and saves what it returns as the result.

    The event `stop` is set on SIGTERM, when an operator stops the job, and when the lease is lost.
    The handler must then end soon, with an exception unless its work is done.
    """

    def __init__(self, database, queue, handle, lease_seconds=30):
        self.database, self.queue, self.handle, self.lease_seconds = database, queue, handle, lease_seconds
        self.name = f"{socket.gethostname()}-{os.getpid()}"
        self.lease = json.dumps({"visibility_s": lease_seconds})
        self.counts, self.report_at = collections.Counter(), 0
        self.stop, self.is_shutting_down = threading.Event(), False

    def run(self):
        signal.signal(signal.SIGTERM, self.shut_down)
        signal.signal(signal.SIGINT, self.shut_down)
        while not self.is_shutting_down:
            with self.surviving_outages():
                self.report()
                self.stop, leased_at = threading.Event(), time.monotonic()
                jobs = self.database.query("SELECT id, claim_number, payload FROM skein_claim(?, ?, 1, ?)",
                                           self.queue, self.name, self.lease)
                for job_id, claim_number, payload in jobs:
                    self.work((job_id, self.name, claim_number), payload, leased_at)
                if not jobs:
                    self.wait()
        self.report(has_stopped=True)

    def shut_down(self, *_):
        self.is_shutting_down = True
        threading.Thread(target=self.stop.set).start()  # a signal handler must not wait for a lock

    @contextlib.contextmanager
    def surviving_outages(self):
        try:
            yield
        except ConnectionError as error:
            print("the database is unavailable:", error, file=sys.stderr)
            time.sleep(0.5)

    def call(self, statement, *values):
        """Repeats a statement until the database answers. The fence in its values makes that safe."""
        while True:
            with self.surviving_outages():
                return self.database.query(statement, *values)[0][0]

    def wait(self):
        with self.database.listening(self.queue) as seconds:
            # Python handles a signal only between two calls.
            while seconds > 0 and not self.is_shutting_down and not self.database.is_woken(min(seconds, 0.5)):
                seconds -= 0.5

    def work(self, fence, payload, leased_at):
        if self.is_shutting_down:
            self.call("SELECT skein_release(?, ?, ?)", *fence)
            return
        with futures.ThreadPoolExecutor() as thread:
            handler = thread.submit(lambda: self.handle(json.loads(payload), self.stop))
            self.keep_lease(fence, leased_at, handler)
        try:
            result = None if handler.result() is None else json.dumps(handler.result())
            self.counts["finished"] += self.call("SELECT skein_ack(?, ?, ?, ?)", *fence, result)
        except Exception as error:
            if self.is_shutting_down:
                self.call("SELECT skein_release(?, ?, ?)", *fence)
            else:
                outcome = self.call("SELECT skein_retry(?, ?, ?, ?)", *fence, repr(error))
                self.counts.update(retried=int(outcome == "waiting"), dead=int(outcome == "dead"))

    def keep_lease(self, fence, leased_at, handler):
        """Sends heartbeats until the handler ends. If one hangs or fails, a timer stops the handler."""
        while not handler.done():
            timer = threading.Timer(leased_at + self.lease_seconds - time.monotonic(), self.stop.set)
            timer.start()
            if not futures.wait([handler], min(self.lease_seconds / 3, 10)).done:
                with self.surviving_outages():
                    sent_at = time.monotonic()
                    [[state]] = self.database.query("SELECT skein_extend(?, ?, ?, ?)", *fence, self.lease)
                    leased_at = sent_at
                    if state != "extended":
                        self.stop.set()
                    self.report(busy_slots=1)
            timer.cancel()

    def report(self, **state):
        """Lets `skein workers`, `skein why` and the metrics see this worker."""
        if time.monotonic() >= self.report_at or "has_stopped" in state:
            report = {"queue": self.queue, "host": socket.gethostname(), "pid": os.getpid(), **self.counts, **state}
            self.database.query("SELECT skein_report(?, ?)", self.name, json.dumps(report))
            self.counts, self.report_at = collections.Counter(), time.monotonic() + 20


def connect(name, extension=None):
    return File(name, extension) if extension else Server(name)


def deliver(email, stop):
    print("sending to", email["to"], flush=True)
    if stop.wait(email.get("seconds", 0)):  # stands for slow work that looks at `stop` now and then
        print("interrupted", flush=True)
        raise InterruptedError
    return {"sent_to": email["to"]}


if __name__ == "__main__":
    Worker(connect(*sys.argv[1:]), "emails", deliver, float(os.environ.get("LEASE_SECONDS", 30))).run()
