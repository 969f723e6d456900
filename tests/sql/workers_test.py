"""The example worker of a language, as a process beside the program skein; see fixture.py."""
import json
import os
import sys
import unittest

from fixture import ENGINE, LANGUAGE, ROOT, SCHEMA, SKEIN, Fixture, wait_until

COMMANDS = {"python": [sys.executable, ROOT / "examples/python/worker.py"],
            "node": ["node", ROOT / "examples/node/worker.cjs"]}


class Workers(Fixture):
    def start_worker(self, lease_seconds=600):
        return self.start(*COMMANDS[LANGUAGE], *self.address, env=os.environ | {"LEASE_SECONDS": str(lease_seconds)})

    def enqueue(self, payload, **options):
        return self.value("skein_enqueue('emails', ?, ?)", json.dumps(payload), json.dumps(options))

    def end_of(self, job):
        return wait_until(lambda: self.rows("* FROM skein_result(?) WHERE outcome IS NOT NULL", job))[0]

    def start_long_job(self, lease_seconds):
        job = self.enqueue({"to": "ann", "seconds": 3600}, max_attempts=1)
        worker = self.start_worker(lease_seconds)
        self.assertEqual(worker.stdout.readline(), "sending to ann\n")
        return job, worker

    def test_finish_jobs_and_report_them(self):
        worker = self.start_worker()
        [listed] = wait_until(lambda: self.records("workers"))
        self.assertEqual((listed["pid"], listed["queues"]), (worker.pid, ["emails"]))
        self.assertEqual(self.end_of(self.enqueue({}, max_attempts=1))[0], "dead")
        self.assertEqual(json.loads(self.end_of(self.enqueue({"to": "ann"}, delay_s=0.1))[1]), {"sent_to": "ann"})
        worker.terminate()
        self.assertEqual(worker.wait(), 0)
        self.assertEqual(self.records("workers"), [])
        for outcome in "finished", "dead":
            self.assertRegex(self.skein("metrics"), rf'queue="emails",outcome="{outcome}"}} 1\n')

    def test_release_their_job_on_sigterm(self):
        job, worker = self.start_long_job(600)
        worker.terminate()
        self.assertEqual(worker.wait(), 0)
        self.assertEqual(self.rows("id, claim_number, max_claims FROM skein_claim('emails', 'next')"), [(job, 2, 2)])

    def test_extend_their_lease_and_stop_when_it_is_lost(self):
        job, worker = self.start_long_job(6)
        first_end = self.records("show", job)[0]["leased_until"]
        wait_until(lambda: self.records("show", job)[0].get("leased_until") != first_end)
        self.assertTrue(self.value("skein_cancel_job(?)", job))
        self.assertEqual(worker.stdout.readline(), "interrupted\n")

    def test_stop_their_handler_when_heartbeats_hang_and_go_on_afterwards(self):
        _, worker = self.start_long_job(2)
        self.db.execute("BEGIN IMMEDIATE" if ENGINE == "sqlite" else "BEGIN; LOCK skein_jobs")
        self.assertEqual(worker.stdout.readline(), "interrupted\n")
        self.db.execute("COMMIT")
        self.assertEqual(self.end_of(self.enqueue({"to": "bob"}))[0], "finished")

    @unittest.skipIf(ENGINE == "sqlite", "a file has no connection to lose")
    def test_keep_no_snapshot_and_reconnect(self):
        others = f"FROM pg_stat_activity WHERE application_name = '{SCHEMA}' AND pid <> pg_backend_pid()"
        job, worker = self.start_long_job(600)
        wait_until(lambda: self.rows(f"state, backend_xmin {others}") == [("idle", None)])
        self.rows(f"pg_terminate_backend(pid) {others}")
        worker.terminate()
        self.assertEqual(worker.wait(), 0)
        self.assertEqual(self.value("id FROM skein_claim('emails', 'next')"), job)

        self.start_worker()
        wait_until(lambda: self.rows(f"pg_terminate_backend(pid) {others} AND query ~ 'skein_listen'"))
        self.assertEqual(self.end_of(self.enqueue({"to": "bob"}))[0], "finished")

    def test_lose_no_job_when_they_and_cpp_workers_are_killed(self):
        jobs = []
        for first in 0, 12, 24:
            jobs += [self.enqueue({"to": f"user {n}", "seconds": 0.05}, max_attempts=50, concurrency_key=str(n % 9))
                     for n in range(first, first + 12)]
            victim = self.start_worker(1)
            rival = self.start(SKEIN, "--db", self.address[0], "work", "emails", "--lease", "1s", "--", "sleep", "3600")
            for _ in range(4):
                self.assertTrue(victim.stdout.readline())
            victim.kill()
            rival.kill()
        for _ in range(2):
            self.start_worker()
        self.assertEqual([json.loads(self.end_of(job)[1]) for job in jobs], [{"sent_to": f"user {n}"} for n in range(36)])


unittest.main()
