#!/usr/bin/env python3
"""What writers in SQL cost each other, and how they wake workers in SQL.

sql_writers_test.py <skein>

It has a server of its own, because waiters notice the commits of the whole database.
"""
import contextlib
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg

PROGRAM = sys.argv.pop(1)
CONTROL = Path(__file__).resolve().parents[1] / "postgres_server"
LONG_PAUSE = 5
ENQUEUE = "SELECT skein_enqueue('q', '1')"

# A row in `gate` stops its transaction in the commit, after skein's trigger.
GATE = """
CREATE TABLE gate (number INT);
CREATE FUNCTION pass_gate() RETURNS TRIGGER LANGUAGE plpgsql AS
    'BEGIN PERFORM pg_advisory_xact_lock(NEW.number); RETURN NULL; END';
CREATE CONSTRAINT TRIGGER gate AFTER INSERT ON gate INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION pass_gate()"""


def setUpModule():
    global SERVER
    file = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory())) / "server"
    subprocess.check_call([CONTROL, "start", file])
    unittest.addModuleCleanup(subprocess.call, [CONTROL, "stop", file])
    SERVER = file.read_text().strip()
    with install("work") as owner:
        owner.execute(GATE)


def address(schema):
    return f"{SERVER} options=-csearch_path={schema}"


def install(schema):
    owner = psycopg.connect(address(schema), autocommit=True)
    owner.execute(f"CREATE SCHEMA {schema}")
    subprocess.check_output([PROGRAM, "--db", address(schema), "init"])
    return owner


def wait_until(condition):
    """If it never holds, the time limit of the test ends the wait."""
    while not condition():
        time.sleep(0.01)


class Session:
    def __init__(self, schema):
        self.connection = psycopg.connect(address(schema), autocommit=True)
        self.run = self.connection.execute
        self.pid = self.connection.info.backend_pid
        self.heard = []
        self.connection.add_notify_handler(self.heard.append)

    def value(self, query, *values):
        return self.run("SELECT " + query, values).fetchone()[0]

    def listen(self, kind="queue", name="q"):
        return self.value("skein_listen(%s, %s)", kind, name)

    def fall_asleep(self, *source):
        wait_until(lambda: self.listen(*source) == LONG_PAUSE)
        return self

    def notifiers(self):
        """Who has notified since the last call. Notifications arrive in the order of their commits."""
        self.run(f"LISTEN end_{self.pid}; NOTIFY end_{self.pid}")
        wait_until(lambda: self.value("1") and any(note.pid == self.pid for note in self.heard))
        senders = [note.pid for note in self.heard if note.pid != self.pid]
        self.heard.clear()
        return senders


class Fixture(unittest.TestCase):
    def setUp(self):
        self.db = self.connect()
        self.wait_for_sessions(1)

    def connect(self, schema="work"):
        session = Session(schema)
        self.addCleanup(session.connection.close)
        return session

    def wait_for_sessions(self, count):
        wait_until(lambda: count == self.db.value(
            "count(*) FROM pg_stat_activity WHERE backend_type = 'client backend'"))
        wait_until(lambda: not self.db.value("count(*) FROM pg_locks WHERE locktype = 'advisory'"))

    @contextlib.contextmanager
    def slow_commit(self, statement=ENQUEUE):
        writer = self.connect()
        self.db.value("pg_advisory_lock(%s)", writer.pid)
        with ThreadPoolExecutor() as pool:
            commit = pool.submit(writer.run, f"{statement}; INSERT INTO gate VALUES ({writer.pid})")
            try:
                wait_until(lambda: self.db.value("pg_blocking_pids(%s)", writer.pid) == [self.db.pid])
                yield writer
            finally:
                self.db.value("pg_advisory_unlock(%s)", writer.pid)
            commit.result()


class Writers(Fixture):
    def test_notify_only_while_a_worker_sleeps(self):
        spy = self.connect().fall_asleep()
        spy.value("skein_end_wait()")
        self.db.run(ENQUEUE)
        self.assertEqual(spy.notifiers(), [])
        self.assertEqual(spy.listen(), 0, "the job may have come after its claim")
        spy.value("skein_end_wait()")

        worker = self.connect().fall_asleep()
        self.db.run(ENQUEUE)
        self.assertEqual(spy.notifiers(), [self.db.pid])

        self.db.value("pg_terminate_backend(%s)", worker.pid)
        self.wait_for_sessions(2)
        self.db.run(ENQUEUE)
        self.assertEqual(spy.notifiers(), [])

    def test_notify_the_worker_of_a_transport_whose_prefix_has_capitals(self):
        worker = self.connect().fall_asleep("transport", "Harel")
        self.db.value("skein_publish_message('g', '1', %s)", '{"prefix": "Harel"}')
        self.assertEqual(worker.notifiers(), [self.db.pid])

    def test_notify_one_at_a_time_and_keep_the_worker_awake_for_the_others(self):
        worker = self.connect().fall_asleep()
        with contextlib.ExitStack() as later:
            with self.slow_commit() as first:
                later.enter_context(self.slow_commit())
                self.db.run(ENQUEUE)
            self.assertEqual(worker.notifiers(), [first.pid])
            self.assertEqual(worker.listen(), 0)
            self.assertLess(worker.listen(), LONG_PAUSE)
        self.assertEqual(worker.notifiers(), [])
        self.assertEqual(worker.listen(), 0)
        worker.fall_asleep()

    def test_silent_commit_in_progress_keeps_a_new_worker_awake(self):
        worker = self.connect()
        with self.slow_commit():
            self.assertEqual([worker.listen() for _ in range(3)], [0, 0.01, 0.01])
        self.assertEqual([worker.listen() for _ in range(2)], [0, LONG_PAUSE])

    def test_stop_notifying_once_commits_to_different_queues_overlap(self):
        worker = self.connect().fall_asleep()

        def is_silent():
            worker.listen()
            self.db.run(ENQUEUE)
            return not worker.notifiers()

        self.assertFalse(any(is_silent() for _ in range(5)))
        with self.slow_commit("SELECT skein_enqueue('other', '1')"):
            wait_until(is_silent)

    def test_rely_on_no_transaction_that_is_still_open(self):
        worker, slow = self.connect(), self.connect()
        immediate = "SET CONSTRAINTS ALL IMMEDIATE"
        for statements in [ENQUEUE], [immediate, ENQUEUE], [ENQUEUE, immediate]:
            worker.fall_asleep()
            for statement in "BEGIN", *statements:
                slow.run(statement)
            self.db.run(ENQUEUE)
            slow.run("ROLLBACK")
            self.assertEqual(worker.notifiers(), [self.db.pid], statements)

    def test_wake_a_worker_that_came_after_their_snapshot(self):
        for level in "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE":
            self.db.run(f"BEGIN ISOLATION LEVEL {level}; {ENQUEUE}; {ENQUEUE}")
            worker = self.connect().fall_asleep()
            self.db.run("COMMIT")
            self.assertEqual(worker.notifiers(), [self.db.pid], level)
            worker.value("skein_end_wait()")

    def test_can_commit_in_two_phases_beside_a_sleeping_worker(self):
        worker = self.connect().fall_asleep()
        for statement in "BEGIN", ENQUEUE, "PREPARE TRANSACTION 'a'", "COMMIT PREPARED 'a'":
            self.db.run(statement)
        self.assertEqual(worker.listen(), 0)

    def test_need_no_privilege_in_their_commit_and_cannot_listen_without_one(self):
        self.db.run("CREATE ROLE web; GRANT USAGE ON SCHEMA work TO web; CREATE FUNCTION wrapper()"
                    f" RETURNS BIGINT LANGUAGE sql SECURITY DEFINER AS $$ {ENQUEUE} $$")
        worker, web = self.connect().fall_asleep(), self.connect()
        web.run("SET SESSION AUTHORIZATION web; LISTEN skein")
        self.assertRaises(psycopg.errors.InsufficientPrivilege, web.listen)
        self.db.run(ENQUEUE)
        web.value("wrapper()")
        self.assertEqual(worker.notifiers(), [self.db.pid, web.pid])
        subprocess.check_output([PROGRAM, "--db", address("work"), "enqueue", "q", "1"])
        self.assertEqual(len(worker.notifiers()), 1)
        self.assertEqual(web.notifiers(), [])

    def test_remove_old_wakes(self):
        self.db.run("DO $$ BEGIN FOR i IN 1..9000 LOOP PERFORM _skein_wake('a'); COMMIT; END LOOP; END $$")
        self.assertIn(self.db.value("count(*) FROM skein_wakes"), range(2000, 9000))


class Workers(Fixture):
    def test_are_woken_only_for_what_they_wait_for(self):
        writes = {
            ("queue", "a"): "skein_enqueue('a', '1')",
            ("queue", "b"): "skein_enqueue('b', '1')",
            ("outcomes", "a"): "_skein_announce_ends('{a}', '{}')",
            ("transport", "harel"): "skein_publish_message('g', '1')",
            ("stream", "a"): "skein_publish_event('a', '1')",
            ("channel", "a"): "skein_notify('a', '1')",
        }
        workers = {source: self.connect().fall_asleep(*source) for source in writes}
        for written, call in writes.items():
            self.db.value(call)
            for source, worker in workers.items():
                self.assertEqual((worker.notifiers(), worker.listen(*source)),
                                 ([self.db.pid], 0) if source == written else ([], LONG_PAUSE))

    def test_hear_only_their_schema_even_after_it_is_renamed(self):
        install("tenant").close()
        ours, theirs = self.connect().fall_asleep(), self.connect("tenant").fall_asleep()
        self.db.run("ALTER SCHEMA tenant RENAME TO renamed")
        self.connect("renamed").run(ENQUEUE)
        self.assertEqual((len(ours.notifiers()), len(theirs.notifiers())), (0, 1))

    def test_are_refused_an_unknown_kind_and_an_old_snapshot(self):
        self.assertRaisesRegex(psycopg.DataError, "kind", self.db.listen, "topic")
        self.db.run("SET default_transaction_isolation = 'repeatable read'")
        self.assertRaisesRegex(psycopg.DataError, "read committed", self.db.listen)


class RepeatedChanges(Fixture):
    def replace(self, first, last, clock=2000000000):
        """Enqueues these payloads with one key, and returns the ids of their jobs."""
        return self.db.value(
            "array_agg(DISTINCT id) FROM generate_series(%s::int, %s) AS n, _skein_enqueue_batch(%s, '{keyed}',"
            " ARRAY[n::text], '{0}', '{}', '{}', ARRAY[n], '{10}', '{}', '{k}', '{}', '{}',"
            " '{replace_payload}', '{}', '{}')", first, last, clock)

    def jobs(self):
        return self.db.run(
            "SELECT payload, max_attempts FROM skein_jobs WHERE queue = 'keyed' ORDER BY id").fetchall()

    def test_notice_a_rollback_a_removal_and_an_expiry(self):
        self.db.run("BEGIN")
        ids = self.replace(1, 3)
        self.db.run("SAVEPOINT s")
        self.replace(4, 6)
        self.db.run("ROLLBACK TO s")
        self.assertEqual((self.replace(7, 7), self.jobs()), (ids, [("7", 7)]))
        self.db.run("DELETE FROM skein_jobs WHERE queue = 'keyed'")
        self.replace(8, 10)
        self.replace(11, 13, clock=2000000010)
        self.assertEqual(self.jobs(), [("10", 10), ("13", 13)])


if __name__ == "__main__":
    unittest.main()
