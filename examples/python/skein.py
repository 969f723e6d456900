"""Durable jobs and ordered messages in a SQLite file, shared with C++ and every other language.

Copy this file into your project. It needs Python 3.9 and the extension skein.so, nothing else.

    import skein

    db = skein.Database("app.db")
    emails = db.queue("emails")
    emails.enqueue({"to": "ann@example.org"}, delay_s=30)

    for job in emails.work():       # waits for the next job; ends when `emails.stop()` is called
        with job:                   # done at the end, tried again later if something is raised
            send(job.payload)

The same with asyncio is `async for job in emails.work_async()` and `async with job`. A transport
works alike, with messages that keep their order within a group:

    orders = db.transport()
    orders.publish("customer-3", {"order": 7})

A row of your own and its job are written together or not at all:

    with db.transaction() as connection:
        connection.execute("INSERT INTO orders VALUES (7)")
        emails.enqueue({"order": 7})

All objects may be shared by threads. Errors are those of the module sqlite3.
"""

import asyncio
import contextlib
import json
import logging
import os
import socket
import sqlite3
import threading
import time

log = logging.getLogger("skein")

LONGEST_WAIT = 60  # seconds; a clock that somebody sets is noticed by then


class PermanentFailure(Exception):
    """Raised inside `with job`: no other attempt can go better. The job becomes a dead letter."""


class Database:
    """A file. `extension` is the path of skein.so; by default SKEIN_EXTENSION, or where the system
    looks for libraries."""

    def __init__(self, path, extension=None, timeout=30):
        self.path = os.path.abspath(path)
        self._extension = extension or os.environ.get("SKEIN_EXTENSION", "skein")
        self._timeout = timeout
        self._lock = threading.RLock()
        self._connection = self.connect()
        self.call("honker_bootstrap")
        self._heartbeats = _Heartbeats(self)

    def connect(self):
        """Another connection to the file, with the functions of skein, that is yours."""
        connection = sqlite3.connect(
            self.path, timeout=self._timeout, isolation_level=None, check_same_thread=False)
        connection.enable_load_extension(True)
        connection.load_extension(self._extension)
        connection.enable_load_extension(False)
        connection.execute("PRAGMA journal_mode = wal")
        return connection

    def call(self, function, *arguments):
        """What a SQL function returns."""
        marks = ", ".join("?" * len(arguments))
        with self._lock:
            return self._connection.execute(f"SELECT {function}({marks})", arguments).fetchone()[0]

    @contextlib.contextmanager
    def transaction(self):
        """What is done inside, with the connection that it gives and with queues and transports, is
        committed at the end, or undone if something is raised. Other threads wait meanwhile."""
        with self._lock:
            self._connection.execute("BEGIN IMMEDIATE")
            try:
                yield self._connection
            except BaseException:
                self._connection.execute("ROLLBACK")
                raise
            self._connection.execute("COMMIT")

    def queue(self, name, lease=300, worker=None):
        """`lease`: seconds until a job comes back whose worker has died."""
        return Queue(self, name, lease, worker)

    def transport(self, prefix="harel", lease=30, worker=None, **accepts):
        """`accepts`: which messages are claimed, by `min_priority`, `routing_keys` and
        `or_without_key`."""
        return Transport(self, prefix, lease, worker, accepts)

    def close(self):
        """Ends the heartbeats, too. What is still held comes back when its lease ends."""
        self._heartbeats.stop()
        with self._lock:
            self._connection.close()


class _Source:
    """What is claimed from, and waited for. A subclass has `_claim_now(n)`, which returns what is
    there, and `_next_due()`, the epoch second when time alone may give something, or None."""

    def __init__(self, database, lease, worker):
        self.database = database
        self.lease = lease
        self.worker = worker or f"{socket.gethostname()}-{os.getpid()}"
        self._stopped = threading.Event()

    def claim(self, timeout=None):
        """The next one; waits for `timeout` seconds at most, None: without limit, 0: not at all.
        Returns None when there is none by then, or after `stop()`."""
        found = self.claim_many(1, timeout)
        return found[0] if found else None

    def claim_many(self, max_count, timeout=None):
        """Up to `max_count`, at least one; a list, which is empty where `claim` returns None."""
        end = _end_of(timeout)
        with contextlib.closing(_Watch(self)) as watch:
            while not self._stopped.is_set():
                found = self._claim_now(max_count)
                if found or time.monotonic() >= end:
                    return found
                watch.wait(self._pause(end))
        return []

    def work(self):
        """Each that can be claimed, one after the other, until `stop()` is called."""
        while (claimed := self.claim()) is not None:
            yield claimed

    def stop(self):
        """Ends all that wait, and `work`, within a second. From any thread."""
        self._stopped.set()

    async def claim_async(self, timeout=None):
        """As `claim`. Cancelling it loses nothing."""
        end = _end_of(timeout)
        with contextlib.closing(_Watch(self)) as watch:
            while not self._stopped.is_set():
                found = await self._claim_in_thread()
                if found or time.monotonic() >= end:
                    return found[0] if found else None
                await asyncio.to_thread(lambda: watch.wait(self._pause(end)))
        return None

    async def work_async(self):
        """As `work`."""
        while (claimed := await self.claim_async()) is not None:
            yield claimed

    async def _claim_in_thread(self):
        claiming = asyncio.ensure_future(asyncio.to_thread(self._claim_now, 1))
        try:
            return await asyncio.shield(claiming)
        except asyncio.CancelledError:
            # The thread goes on, and what it gets would be nobody's.
            claiming.add_done_callback(_give_back)
            raise

    def _pause(self, end):
        """How many seconds to wait until time alone may give something, or is over."""
        longest = min(end - time.monotonic(), LONGEST_WAIT)
        due = self._next_due()
        return longest if due is None else min(longest, max(due - time.time(), 0.01))


class Queue(_Source):
    """Jobs: each is claimed by one worker at a time, and tried until it is done."""

    def __init__(self, database, name, lease, worker):
        super().__init__(database, lease, worker)
        self.name = name

    def enqueue(self, payload, **options):
        """Adds a job and returns its number.

        `payload`: what json can encode. `options`: `delay_s`, `run_at`, `priority`,
        `max_attempts`, `expires_s`, `unique_key`, `concurrency_key`, `headers` and the others of
        the SQL function `skein_enqueue`."""
        answer = self.database.call(
            "skein_enqueue", self.name, json.dumps(payload), json.dumps(options))
        return json.loads(answer)["id"]

    def counts(self):
        return json.loads(self.database.call("skein_queue_counts", self.name))

    def _claim_now(self, max_count):
        rows = self.database.call(
            "honker_claim_batch", self.name, self.worker, max_count, self.lease)
        return [Job(self, row) for row in json.loads(rows)]

    def _next_due(self):
        return self.database.call("honker_queue_next_claim_at", self.name) or None


class Transport(_Source):
    """Ordered message groups: the messages of one group come one at a time, in their order."""

    def __init__(self, database, prefix, lease, worker, accepts):
        super().__init__(database, lease, worker)
        self._options = {"prefix": prefix}
        self._accepts = json.dumps({**self._options, **accepts})
        database.call("skein_transport_bootstrap", prefix)

    def publish(self, group, payload, **options):
        """Appends a message to a group and returns its number.

        `payload`: a text as it is, anything else as JSON. `options`: `priority`, `routing_key`,
        `fair_turns`, `headers`."""
        text = payload if isinstance(payload, str) else json.dumps(payload)
        return self.database.call(
            "skein_transport_publish", group, text, json.dumps({**self._options, **options}))

    def counts(self):
        return json.loads(self.database.call("skein_transport_counts", self.options()))

    def options(self):
        return json.dumps(self._options)

    def _claim_now(self, max_count):
        rows = self.database.call(
            "skein_transport_claim", self.worker, max_count, float(self.lease), self._accepts)
        return [Message(self, row) for row in json.loads(rows)]

    def _next_due(self):
        return self.database.call("skein_transport_next_due", self._accepts)


class _Claimed:
    """Something that is leased to us. `with` keeps the lease for as long as its block takes.

    `headers`: the texts beside its payload. `is_lost`: the lease was lost, and somebody else may have begun."""

    def __init__(self, source, row):
        self.source = source
        self.text = row["payload"]
        self.headers = row.get("headers", {})
        self.is_lost = False
        self.is_settled = False

    @property
    def payload(self):
        """The payload as a value of Python's."""
        return json.loads(self.text)

    def _settle(self, function, *arguments):
        """Returns whether it was still ours."""
        self.is_settled = True
        self.source.database._heartbeats.remove(self)
        return self.source.database.call(function, *arguments) not in (0, None)

    def __enter__(self):
        self.source.database._heartbeats.add(self)
        return self

    def __exit__(self, kind, failure, trace):
        """Failures are logged, and the loop around goes on; KeyboardInterrupt and the like give it
        back and go on their way."""
        if self.is_settled:
            return isinstance(failure, Exception)
        if failure is None:
            self.ack()
        elif isinstance(failure, Exception):
            log.warning("%s has failed", self, exc_info=failure)
            self._fail_with(failure)
        else:
            self.give_back()
        return isinstance(failure, Exception)

    async def __aenter__(self):
        return self.__enter__()

    async def __aexit__(self, *outcome):
        return await asyncio.shield(asyncio.to_thread(self.__exit__, *outcome))


class Job(_Claimed):
    """`id`, `attempt` (counts every claim from 1, also those that were given back), `payload`;
    `stop_requested`: somebody has asked its worker to stop."""

    def __init__(self, source, row):
        super().__init__(source, row)
        self.id = row["id"]
        self.attempt = row["attempts"]
        self.stop_requested = False
        self._fence = (self.id, row["worker_id"])

    def __str__(self):
        return f"job {self.id} of {self.source.name}"

    def ack(self):
        """It is done. Returns whether it was still ours, as all of these do."""
        return self._settle("honker_ack", *self._fence, self.attempt)

    def retry(self, delay_s=0, error=""):
        """Another attempt, or a dead letter if this was the last."""
        return self._settle("honker_retry", *self._fence, delay_s, error, self.attempt)

    def fail(self, error):
        """A dead letter at once."""
        return self._settle("honker_fail", *self._fence, error, self.attempt)

    def snooze(self, delay_s):
        """Later, without counting the attempt."""
        return self._settle("skein_snooze", *self._fence, delay_s, self.attempt)

    def give_back(self):
        """At once, without counting the attempt."""
        return self._settle("skein_release", *self._fence, self.attempt)

    def _fail_with(self, failure):
        text = f"{type(failure).__name__}: {failure}"
        if isinstance(failure, PermanentFailure):
            self.fail(text)
        else:
            self.retry(min(2 ** self.attempt, 3600), text)

    def _extend(self, connection):
        answer = connection.execute(
            "SELECT skein_heartbeat(?, ?, ?, ?)",
            (*self._fence, self.source.lease, self.attempt)).fetchone()[0]
        self.is_lost = answer == 0
        self.stop_requested = answer == 2


class Message(_Claimed):
    """`seq`, `group`, `payload`, and `text`, which is the payload as it was published."""

    def __init__(self, source, row):
        super().__init__(source, row)
        self.seq = row["seq"]
        self.group = row["group"]
        self._fence = (self.seq, self.group, row["token"])

    def __str__(self):
        return f"message {self.seq} of {self.group}"

    def ack(self):
        """It is done, and the next one of its group can come. Returns whether it was still ours."""
        return self._settle("skein_transport_ack", *self._fence, self.source.options())

    def nack(self, delay_s=0):
        """Again, after a delay; its group waits for it."""
        return self._settle(
            "skein_transport_nack", *self._fence, float(delay_s), self.source.options())

    def give_back(self):
        return self.nack()

    def _fail_with(self, failure):
        self.nack(10)

    def _extend(self, connection):
        answer = connection.execute(
            "SELECT skein_transport_extend(?, ?, ?, ?, ?)",
            (*self._fence, float(self.source.lease), self.source.options())).fetchone()[0]
        self.is_lost = answer == 0


class _Heartbeats:
    """Extends the leases of all that is inside of a `with`, three times in their length, from a
    thread and a connection of its own."""

    def __init__(self, database):
        self._database = database
        self._changed = threading.Condition()
        self._due = {}  # by what is held: when its lease is extended next
        self._thread = None
        self._is_stopped = False

    def add(self, held):
        with self._changed:
            self._due[held] = time.monotonic() + held.source.lease / 3
            if self._thread is None:
                self._thread = threading.Thread(target=self._run, daemon=True, name="skein")
                self._thread.start()
            self._changed.notify()

    def remove(self, held):
        with self._changed:
            self._due.pop(held, None)

    def stop(self):
        with self._changed:
            self._is_stopped = True
            self._changed.notify()
        if self._thread is not None:
            self._thread.join()

    def _run(self):
        with contextlib.closing(self._database.connect()) as connection:
            while (held := self._next()) is not None:
                try:
                    held._extend(connection)
                    if held.is_lost:
                        self.remove(held)
                except sqlite3.Error as failure:
                    log.warning("the lease of %s was not extended: %s", held, failure)

    def _next(self):
        """Waits for the next that is due; None after `stop`."""
        with self._changed:
            while not self._is_stopped:
                now = time.monotonic()
                first = min(self._due, key=self._due.get, default=None)
                if first is not None and self._due[first] <= now:
                    self._due[first] = now + first.source.lease / 3
                    return first
                self._changed.wait(None if first is None else self._due[first] - now)
        return None


class _Watch:
    """Waits for commits to the file, whoever makes them. It costs nothing until somebody waits."""

    def __init__(self, source):
        self._source = source
        self._id = None

    def wait(self, seconds):
        """Returns after a commit, after `seconds`, or within a second of `stop()`."""
        database = self._source.database
        if self._id is None:
            self._id = database.call("honker_update_watcher_open", database.path, None)
            return  # to look once more: somebody may have committed before
        end = time.monotonic() + seconds
        answer = 0
        with contextlib.closing(database.connect()) as connection:  # a wait occupies it
            while answer == 0 and time.monotonic() < end and not self._source._stopped.is_set():
                left = min(end - time.monotonic(), 1)
                answer = connection.execute(
                    "SELECT honker_update_watcher_wait(?, ?)",
                    (self._id, max(int(left * 1000), 1))).fetchone()[0]
        if answer < 0 and self._id is not None:
            raise sqlite3.OperationalError(f"{database.path} was replaced or deleted")

    def close(self):
        """Ends a wait that still goes on in another thread, too."""
        if self._id is not None:
            closed, self._id = self._id, None
            self._source.database.call("honker_update_watcher_close", closed)


def _end_of(timeout):
    return float("inf") if timeout is None else time.monotonic() + timeout


def _give_back(claiming):
    if not claiming.cancelled() and claiming.exception() is None:
        for claimed in claiming.result():
            claimed.give_back()
