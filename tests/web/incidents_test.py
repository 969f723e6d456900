#!/usr/bin/env python3
"""Plays incidents by command and in Chromium: incidents_test.py <skein> <sqlite|postgres> [<test>...]"""

import json
import pathlib
import re
import subprocess
import time

import engines
from engines import OnEitherEngine, server


class OnCall(OnEitherEngine):
    def objects(self, *arguments):
        end = subprocess.run([self.program, "--json", *arguments], env=self.environment, capture_output=True)
        return [json.loads(line) for line in end.stdout.splitlines()]

    def start_worker(self, queue, name, jobs):
        worker = self.enterContext(subprocess.Popen(
            [self.program, "work", queue, f"--worker={name}", "--", "sleep", "300"], env=self.environment))
        self.addCleanup(worker.kill)
        end = time.monotonic() + 60
        while (name, jobs) not in [(entry["name"], entry["jobs"]) for entry in self.objects("workers")]:
            self.assertLess(time.monotonic(), end)
        return worker

    def add_dead_letters(self):
        self.skein("enqueue", "mail", "--expires=0", stdin="".join(f"{number}\n" for number in range(5000)))
        while self.objects("jobs", "mail", "-n1"):
            self.skein("claim", "mail", code=1)  # its sweep turns expired jobs into dead letters
        self.update("_honker_dead", "skein_jobs",
                    "last_error = CASE CAST(payload AS INTEGER) % 5"
                    " WHEN 0 THEN 'no mailbox user' || payload || '@example.org'"
                    " ELSE 'order ' || payload || ' timed out' END")

    def test_live_and_dead_workers_are_listed(self):
        self.skein("workers", code=1)
        self.enqueue("mail", "1")
        busy = self.start_worker("mail", "a", [1])
        idle = self.start_worker("reports", "b", [])
        killed = self.start_worker("thumbnails", "c", [])
        killed.kill()
        killed.wait()
        self.update("_skein_workers", "skein_workers",
                    "reported_at = reported_at - 300 WHERE description ->> 'name' = 'c'")
        self.update("_skein_workers", "skein_workers", "description = " + (
            """description::jsonb || '{"outage":"SMTP is down"}'""" if engines.ON_SERVER else
            "json_set(description, '$.outage', 'SMTP is down')") + " WHERE description ->> 'name' = 'c'")
        self.assertIn("outage SMTP is down", self.get("workers").page.text)

        self.assertRegex(self.skein("workers"),
                         rf"\na \(\S+:{busy.pid}\) +busy +mail .* 1\nb .* idle +reports .*\nc .* dead .* 5 min ago")
        self.browser.click("nav a[href=workers]")
        self.assertRegex(self.text(), rf"(?s)pid {busy.pid}.*busy\s+mail.*idle\s+reports.*dead\s+thumbnails")
        idle.terminate()
        self.browser.wait_until("document.querySelectorAll('#workers tbody tr').length === 2")
        self.browser.click("#workers a[href^=job]")
        self.assertIn('It is running on the worker "a"', self.text())
        self.assertEqual(self.browser.problems, [])

    def test_a_job_that_is_not_running_is_explained(self):
        self.skein("enqueue", "mail", "1", "2", "--concurrency-key=tenant-7")
        self.start_worker("mail", "a", [1])
        self.enqueue("mail", "3", "4")
        self.enqueue("mail", "5", delay="3h")
        self.enqueue("reports", "6")
        self.enqueue("paused one", "7")
        self.skein("pause", "paused one")
        self.enqueue("bills", "8", attempts=1)
        self.fail_all("bills")
        for job, reason in {2: 'is full, with a limit of 1: it is held by job 1 on "a"', 4: "1 job is ahead of it",
                            5: "not due for another", 6: "live worker is registered", 7: "is paused",
                            8: "is a dead letter"}.items():
            with self.subTest(job):
                self.assertIn(reason, self.skein("why", str(job)))
                self.browser.run(f"document.querySelector('.lookup input').value = {job};"
                                 "document.querySelector('.lookup').requestSubmit()")
                self.browser.wait_for_page()
                self.browser.click("#matches tbody a")
                self.assertIn(reason, self.text())
        self.assertIn("skein resume 'paused one'", self.skein("why", "7"))
        self.assertEqual(self.objects("why", "2")[0]["reasons"][0]["blocking_jobs"], [1])
        self.assertIn("never been", self.skein("why", "1234", code=1))
        self.assertIn("in the queue reports", self.get("job?queue=wrong&id=6").page.text)
        self.assertEqual(self.browser.problems, [])

    def test_one_kind_of_failure_is_redriven_by_command(self):
        self.add_dead_letters()
        report = self.skein("dead", "errors", "mail")
        self.assertRegex(report, r"(?s)^4,000 x order # timed out.*order 4999 timed out\n1,000 x no mailbox #")
        timeouts, mailboxes = re.findall(r"--error-group (\w+)", report)
        self.assertIn("4,000 dead letters would be redriven",
                      self.skein("dead", "redrive", "--queue=mail", "--error-group", timeouts, "--dry-run"))
        self.assertIn("Remove 1,000 dead letters", self.skein("dead", "purge", "--queue=mail", "--error-group", mailboxes, code=2))
        self.assertEqual(self.jobs("mail"), [])
        self.skein("dead", "redrive", "--queue=mail", "--error-group", timeouts)
        self.assertEqual([group["error_group"] for group in self.objects("dead", "errors", "mail")], [mailboxes])
        self.assertIn("Cancel 4,000 jobs", self.skein("cancel", "--queue=mail", "--all", code=2))

    def test_one_kind_of_failure_is_redriven_in_a_browser(self):
        self.add_dead_letters()
        self.browser.wait_for_text("5,000 dead letters", ".findings .error")
        self.browser.click(".findings .error a")
        self.assertRegex(self.text(), r"(?s)4,000\s+order # timed out.*1,000\s+no mailbox #")
        for button, question in (("[value=redrive]", "Redrive 4,000 jobs?"), (".danger", "Remove 1,000 jobs?")):
            self.browser.click("#errors button" + button)
            self.assertIn(question, self.text())
            self.browser.click("main button")
            self.browser.wait_for_text("Finished: " + question.split()[1])
            self.open("errors?name=mail")
        self.assertIn("There are no dead letters", self.text())
        self.assertEqual({job["payload"] % 5 for job in self.jobs("mail")}, {1, 2, 3, 4})
        self.assertEqual(self.browser.problems, [])

    def test_the_errors_say_when_older_dead_letters_were_not_counted(self):
        note = "Only the newest 5,000 dead letters were counted"
        self.enqueue("mail", "5000", attempts=1)
        self.fail_all("mail")
        self.assertNotIn(note, self.get("errors?name=mail").page.text)
        self.add_dead_letters()
        self.assertIn(note, self.get("errors?name=mail").page.text)

    def test_jobs_that_are_being_retried_are_listed(self):
        self.enqueue("mail", '"first"', '"second"')
        self.skein("retry", self.skein("claim", "mail").split()[0], "--delay=1h", "--error=no route")
        for listing in (self.skein("jobs", "mail", "--retrying"), self.get("queue?name=mail&retrying=1").page.text):
            self.assertIn("no route", listing)
            self.assertNotIn('"second"', listing)
        self.assertIn("1 job would be changed", self.skein("change", "--queue=mail", "--retrying", "--delay=0", "--dry-run"))
        self.assertIn("not due", self.skein("why", "1"))

    def test_a_parked_message_is_skipped(self):
        self.skein("publish", "ann", "poison")
        self.skein("publish", "ben", "poison", "sound")
        self.skein("group", "work", "--until-empty", "--backoff=10000d", "--", "sh", "-c", "echo bad order >&2; exit 1")
        self.assertRegex(self.skein("group", "show", "ann"), r"(?s)parked.*message 1: poison.*bad order")
        self.assertIn("2 parked groups", self.skein("check"))
        self.skein("group", "skip", "ann", "2", code=1)
        self.skein("group", "skip", "ann", "1")
        self.open("groups")
        self.browser.click("#groups th a")
        self.assertRegex(self.text(), r"(?s)bad order.*poison")
        self.browser.click("button.danger")
        self.browser.click("button.danger")
        self.assertRegex(self.text(), r"(?s)is skipped.*free.*sound")
        self.assertRegex(self.skein("dead", "errors", "harel"), "2 x .*bad order")

    def test_check_and_metrics_report_incidents(self):
        self.enqueue('odd "\\\n%\udcff', "1")
        self.skein("work", 'odd "\\\n%\udcff', "--until-empty", "--", "true")
        self.enqueue("mail", "1", attempts=1)
        self.fail_all("mail")
        self.enqueue("mail", "2")
        self.start_worker("mail", "a", [3])
        self.skein("check")
        self.enqueue("mail", "3", at=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 1200)))
        self.assertIn("has waited for 20 min", self.skein("check", code=1))
        self.skein("check", "--max-age=1h")

        self.skein("schedule", "add", "hourly", "mail", "@every 1h", "1")
        column = "next_at" if engines.ON_SERVER else "next_fire_at"
        self.update("_honker_scheduler_tasks", "skein_schedules", f"{column} = {column} - 7200")
        self.skein("stream", "publish", "orders", "1", "2", "3")
        self.skein("stream", "tail", "orders", "--consumer=billing", "-n1")
        self.update("_honker_stream", "skein_events", "created_at = created_at - 900")
        self.assertRegex(self.skein("check", code=2), r'(?s)^error: the schedule "hourly".*"billing" is 15 min behind')
        self.wait_for("streams", "lagging")

        for metrics in (self.skein("metrics"), self.get("metrics").body.decode()):
            subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)
            self.assertEqual(metrics.count("\nskein_schedule_overdue_seconds{"), 1)
            for line in ('jobs{queue="mail",state="pending"} 1', 'queue_workers{queue="mail"} 1',
                         'job_attempts_total{queue="mail",outcome="dead"} 1',
                         r'job_attempts_total{queue="odd \"\\%0A%25%FF",outcome="finished"} 1',
                         'job_running_seconds_bucket{queue="mail",le="+Inf"} 1',
                         'consumer_lag_events{topic="orders",consumer="billing"} 2'):
                self.assertIn(f"\nskein_{line}\n", metrics)

    def test_nothing_is_live_while_the_database_is_gone(self):
        self.expected_lines = ("skein: warning",)
        self.browser.wait_for_text("live", "#live")
        if engines.ON_SERVER:
            server("kill")
        else:
            pathlib.Path(self.environment["SKEIN_DB"]).unlink()
        try:
            self.browser.wait_for_text("database unavailable", "#live")
            self.assertEqual(self.get("healthz").status, 503)
            self.wait_for_status("metrics", 503)  # a page's own query can fail before the next inspection does
            self.skein("check", "--timeout=0.1s", code=3)
        finally:
            if engines.ON_SERVER:
                server("crash")
        if engines.ON_SERVER:
            self.browser.wait_for_text("live", "#live")
            self.wait_for_status("metrics", 200)


if __name__ == "__main__":
    engines.main()
