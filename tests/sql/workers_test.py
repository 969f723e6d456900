"""The example worker of a language follows the rules of `run`; see fixture.py.

On PostgreSQL, the tests have a server of their own, because they restart it and change its defaults.
"""
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from fixture import ENGINE, LANGUAGE, ROOT, SKEIN, Fixture, server_uri, wait_until

INTERPRETER, FILE_NAME = {"python": ([sys.executable, "-B"], "worker.py"), "node": (["node"], "worker.cjs")}[LANGUAGE]
CONTROL = ROOT / "tests/postgres_server"
JOBS = "_honker_live" if ENGINE == "sqlite" else "skein_jobs"
ODD_TEXT = r"""'a\'b\\ ? %s $& \u00fc'"""  # a literal of both languages
FAILS_WHEN_STOPPED = {"python": "stop.wait() and 1 / 0", "node": "once(signal, 'abort').then(() => { throw 1; })"}
RETURNS_WHEN_STOPPED = {"python": "stop.wait()", "node": "once(signal, 'abort').then(() => true)"}
UNSTORABLE = "its result cannot be stored"
RETURNS_AFTER_INPUT = {"python": "input() and stop.is_set()", "node": "input().then(() => signal.aborted)"}

# The handler in Python and in JavaScript, the attempts of its job, the outcome, and its result or a part of its error.
# Each handler must be called once.
OUTCOMES = [
    ("None", "undefined", 3, "finished", None),
    ("0", "0", 3, "finished", 0),
    (ODD_TEXT, ODD_TEXT, 3, "finished", eval(ODD_TEXT)),
    ("datetime.date.today()", "1n", 3, "dead", UNSTORABLE),
    ("{'cycle': globals()}", "globalThis", 3, "dead", UNSTORABLE),
    ("[float('nan')]", "[NaN]", 3, "dead", UNSTORABLE),
    (r"'\ud800'", r"'\ud800'", 3, "dead", UNSTORABLE),
    ("[" * 129 + "]" * 129, "[" * 129 + "]" * 129, 3, "dead", UNSTORABLE),
    (f"throw(ValueError({ODD_TEXT}))", f"throw new Error({ODD_TEXT})", 1, "dead", eval(ODD_TEXT)),
    (r"throw(ValueError('\0\ud800 odd' * 9999))", r"throw new Error('\0\ud800 odd'.repeat(9999))", 1, "dead", "odd"),
    ("throw(type('Mute', (Exception,), {'__str__': None})())", "throw Object.create(null)", 1, "dead", ""),
    ("sys.exit()", "throw undefined", 1, "dead", ""),
    ("throw(worker.PermanentFailure('never'))", "throw new worker.PermanentFailure('never')", 3, "dead", "never"),
]


@contextlib.contextmanager
def running(action, *arguments):
    """Yields the file of a new server or pooler."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "server"
        subprocess.check_call([CONTROL, action, file, *arguments])
        try:
            yield file
        finally:
            subprocess.call([CONTROL, "stop", file])


def setUpModule():
    global SERVER
    if ENGINE == "postgres":
        SERVER = unittest.enterModuleContext(running("start"))
        subprocess.check_output([SKEIN, "--db", server_uri(SERVER), "init"])


class WorkerFixture(Fixture):
    def setUp(self):
        if ENGINE == "sqlite":
            return super().setUp()
        self.address = [server_uri(SERVER, options=r"-c default_transaction_isolation=read\ committed")]
        self.open_database()
        wait_until(lambda: not self.of_other_sessions("pg_terminate_backend(pid)"))
        self.db.execute("TRUNCATE skein_jobs, skein_workers, skein_work_totals; ALTER ROLE skein RESET ALL")

    def of_other_sessions(self, columns):
        return self.rows(f"{columns} FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")

    def start_example(self, lease_seconds=600):
        return self.start(*INTERPRETER, ROOT / "examples/languages" / LANGUAGE / FILE_NAME, *self.address,
                          env=os.environ | {"LEASE_SECONDS": str(lease_seconds)})

    def start_worker(self, lease_seconds=600, deadlines="600 600", address=None, **options):
        return self.start(*INTERPRETER, ROOT / f"tests/sql/scripted_{FILE_NAME}", *(address or self.address), **options,
                          env=os.environ | {"LEASE_SECONDS": str(lease_seconds), "DEADLINES": deadlines})

    def enqueue(self, payload, **options):
        return self.value("skein_enqueue('emails', ?, ?)", json.dumps(payload), json.dumps(options))

    def start_job(self, worker, payload, attempts=3):
        job = self.enqueue(payload, max_attempts=attempts)
        self.assertEqual(worker.stdout.readline(), "started\n")
        return job

    def end_of(self, job):
        return wait_until(lambda: self.rows("* FROM skein_result(?) WHERE outcome IS NOT NULL", job))[0]

    def shut_down(self, worker):
        """Also checks that no handler has started besides those that the test has seen."""
        worker.terminate()
        self.assertEqual((worker.stdout.read(), worker.wait()), ("", 0))

    def check_outcomes(self, worker):
        for python, node, attempts, expected, detail in OUTCOMES:
            outcome, result, error = self.end_of(self.start_job(worker, {"python": python, "node": node}, attempts))
            self.assertEqual(outcome, expected, python)
            if outcome == "dead":
                self.assertIn(detail, error)
            else:
                self.assertEqual(result and json.loads(result), detail, python)


class Workers(WorkerFixture):
    def test_finish_jobs_and_report_them(self):
        worker = self.start_example()
        [listed] = wait_until(lambda: self.records("workers"))
        self.assertEqual((listed["pid"], listed["queues"]), (worker.pid, ["emails"]))
        self.assertEqual(self.end_of(self.enqueue({}, max_attempts=1))[0], "dead")
        self.assertEqual(json.loads(self.end_of(self.enqueue({"to": "ann"}, delay_s=0.1))[1]), {"sent_to": "ann"})
        worker.terminate()
        self.assertEqual(worker.wait(), 0)
        self.assertEqual(self.records("workers"), [])
        for outcome in "finished", "dead":
            self.assertRegex(self.skein("metrics"), rf'queue="emails",outcome="{outcome}"}} 1\n')

    def test_record_each_outcome(self):
        undecodable = self.enqueue({})
        self.db.execute(f"UPDATE {JOBS} SET payload = 'no JSON'")
        worker = self.start_worker()
        self.check_outcomes(worker)
        self.assertIn("cannot be decoded", self.value("error FROM skein_result(?)", undecodable))
        self.shut_down(worker)

    def test_stop_a_job_on_request_and_when_its_lease_is_lost(self):
        worker = self.start_worker()
        job = self.start_job(worker, FAILS_WHEN_STOPPED)
        self.skein("stop", job)
        self.assertEqual(self.end_of(job), ("dead", None, "the job was asked to stop"))

        job = self.start_job(worker, FAILS_WHEN_STOPPED)
        first_end = self.records("show", job)[0]["lease_ends_at"]
        wait_until(lambda: self.records("show", job)[0].get("lease_ends_at") != first_end)
        self.assertTrue(self.value("skein_cancel_job(?)", job))
        self.shut_down(worker)

    def test_do_not_finish_a_job_whose_handler_returns_at_its_stop(self):
        worker = self.start_worker()
        job = self.start_job(worker, RETURNS_WHEN_STOPPED)
        self.skein("stop", job)
        self.assertEqual(self.end_of(job), ("dead", None, "the job was asked to stop"))
        self.shut_down(worker)

    def test_shut_down_in_stages(self):
        worker = self.start_worker()
        job = self.start_job(worker, RETURNS_AFTER_INPUT)
        waiting_job = self.enqueue(FAILS_WHEN_STOPPED, max_attempts=1)
        worker.terminate()
        first_end = self.records("show", job)[0]["lease_ends_at"]
        wait_until(lambda: self.records("show", job)[0].get("lease_ends_at") != first_end)
        self.assertEqual((worker.communicate("go\n")[0], worker.returncode), ("", 0))
        self.assertEqual(self.end_of(job), ("finished", "false", None))

        for deadlines, signals in ("0 600", [signal.SIGTERM]), ("600 600", [signal.SIGTERM, signal.SIGINT]):
            worker = self.start_worker(deadlines=deadlines)
            self.assertEqual(worker.stdout.readline(), "started\n")
            for number in signals:
                worker.send_signal(number)
            self.assertEqual(worker.wait(), 0)
        self.assertEqual(self.rows("id, claim_number, max_claims FROM skein_claim('emails', 'next')"), [(waiting_job, 3, 3)])

        worker = self.start_worker(deadlines="0 0")
        self.start_job(worker, RETURNS_AFTER_INPUT)
        worker.terminate()
        self.assertEqual(worker.wait(), 1)

    def test_stop_their_handler_when_heartbeats_hang_and_use_no_attempt(self):
        job = self.enqueue({"to": "ann", "seconds": 3600}, max_attempts=1)
        worker = self.start_example(2)
        self.assertEqual(worker.stdout.readline(), "sending to ann\n")
        self.db.execute("BEGIN IMMEDIATE" if ENGINE == "sqlite" else "BEGIN; LOCK skein_jobs")
        self.assertEqual(worker.stdout.readline(), "interrupted\n")
        self.db.execute("COMMIT")
        wait_until(lambda: self.rows(f"1 FROM {JOBS} WHERE id = ? AND attempts > 1", job))

    def test_lose_no_job_when_they_and_cpp_workers_are_killed(self):
        jobs = []
        for first in 0, 12, 24:
            jobs += [self.enqueue({"to": f"user {n}", "seconds": 0.05}, max_attempts=50, concurrency_key=str(n % 9))
                     for n in range(first, first + 12)]
            victim = self.start_example(1)
            rival = self.start(SKEIN, "--db", self.address[0], "work", "emails", "--lease", "1s", "--", "sleep", "3600")
            for _ in range(4):
                self.assertTrue(victim.stdout.readline())
            victim.kill()
            rival.kill()
        for _ in range(2):
            self.start_example()
        self.assertEqual([json.loads(self.end_of(job)[1]) for job in jobs], [{"sent_to": f"user {n}"} for n in range(36)])


@unittest.skipIf(ENGINE == "sqlite", "a file has no sessions")
class WorkersOnAServer(WorkerFixture):
    def test_need_nothing_from_a_session_and_leave_it_usable(self):
        import psycopg
        for mode, isolation in (None, "repeatable read"), ("session", "serializable"), ("transaction", "serializable"):
            with self.subTest(mode), running("pooler", SERVER, mode, "1") if mode else contextlib.nullcontext(SERVER) as file:
                self.db.execute(f"ALTER ROLE skein SET default_transaction_isolation = '{isolation}'")
                worker = self.start_worker(address=[server_uri(file)])
                self.check_outcomes(worker)
                worker.kill()
                with psycopg.connect(server_uri(file)) as successor:
                    self.assertEqual(successor.execute(
                        "SELECT current_setting('transaction_isolation') UNION ALL SELECT pg_listening_channels()"
                        " UNION ALL SELECT name FROM pg_prepared_statements UNION ALL SELECT locktype FROM pg_locks"
                        " WHERE locktype = 'advisory' AND pid = pg_backend_pid()").fetchall(), [(isolation,)])

    def test_keep_no_snapshot_and_outlast_a_crash_of_the_server(self):
        busy = self.start_worker(stderr=subprocess.PIPE)
        job = self.start_job(busy, RETURNS_AFTER_INPUT)
        idle, leaving = self.start_worker(), self.start_worker()
        wait_until(lambda: self.of_other_sessions("state, backend_xmin") == [("idle", None)] * 3)
        subprocess.check_call([CONTROL, "kill", SERVER])
        try:
            print("go", file=busy.stdin, flush=True)
            wait_until(lambda: "not stored" in busy.stderr.readline())
            self.shut_down(leaving)
        finally:
            subprocess.check_call([CONTROL, "crash", SERVER])
        self.open_database()
        self.assertEqual(self.end_of(job), ("finished", "false", None))
        self.shut_down(busy)
        self.start_job(idle, RETURNS_AFTER_INPUT)

    def test_back_off_while_they_are_woken_in_vain(self):
        self.db.execute("ALTER ROLE skein SET track_functions = pl")
        started_at, worker = time.monotonic(), self.start_worker()
        self.end_of(self.start_job(worker, {LANGUAGE: "1"}))
        for _ in range(50):
            self.enqueue({}, delay_s=3600)
            time.sleep(0.01)  # so that each commit can wake the worker
        self.shut_down(worker)
        allowed_claims = 12 + 2 * (time.monotonic() - started_at)
        wait_until(lambda: not self.of_other_sessions("pid"))
        [[claims]] = wait_until(lambda: self.rows("calls FROM pg_stat_user_functions WHERE funcname = 'skein_claim'"))
        self.assertLess(claims, allowed_claims)


unittest.main()
