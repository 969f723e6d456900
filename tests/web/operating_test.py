#!/usr/bin/env python3
"""States, workflows and forms on either engine:
operating_test.py <skein> <web_workflow> <sqlite|file with the connection> [<test>...]"""

import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

from dashboard import Dashboard

STATES = ("pending", "scheduled", "held", "suspended", "processing", "finished", "dead")


class Operator(Dashboard):
    def database(self):
        if ENGINE == "sqlite":
            return super().database()
        connection, name = pathlib.Path(ENGINE).read_text().strip(), f"dashboard_{os.getpid()}"
        subprocess.run(["psql", connection, "-qc", f"CREATE DATABASE {name}"], check=True)
        self.addCleanup(subprocess.run, ["psql", connection, "-qc", f"DROP DATABASE {name} (FORCE)"])
        return f"{connection} dbname={name}"

    def run_orders(self):
        """An order enqueues as many children as its payload says, waits for a number, and sleeps."""
        subprocess.run([WORKFLOW, self.environment["SKEIN_DB"]], check=True)

    def form(self, page, action):
        return self.get(page).page.forms[action]

    def question(self, page, fields, text):
        """Sends a form that must lead to a question. Returns the form that answers it."""
        answer = self.post(page, fields)
        self.assertEqual(answer.status, 200)
        self.assertIn(text, answer.page.text)
        return answer.page.hidden

    def settings(self, *options):
        return json.loads(self.skein("configure", "q", "--json", *options).splitlines()[0])

    def test_jobs_are_cancelled_removed_and_redriven(self):
        self.wait_for("", "There are no jobs yet")
        self.enqueue("emails", "1", "2", "3", attempts=1)
        self.skein("publish", "customer-7", '{"order":1}')
        self.wait_for("", "harel")
        self.assertIn("customer-7", self.get("groups").page.text)
        self.assertIn("1 job cancelled.", self.do("queue?name=emails", do="cancel", id=1, sure=1))
        self.fail_all("emails")
        dead = "queue?name=emails&state=dead"
        self.assertIn("1 job removed.", self.do(dead, do="purge", id=2, sure=1))
        self.do(dead, do="redrive", which="all", sure=1)
        self.wait_for("task?id=3", "Finished: 1 job.")
        self.wait_for("history?name=emails", "0 finished, 2 failed")
        for page in ("streams", "schedules", "locks", "queue?name=emails"):
            self.assertEqual(self.get(page).status, 200, page)

    def test_each_state_has_its_count_its_list_and_its_actions(self):
        self.skein("configure", "orders", "--keep-finished=1h")
        self.enqueue("orders", "0")
        self.skein("work", "orders", "--until-empty", "--", "true")
        self.enqueue("orders", '"no number"', "0", attempts=1)
        self.run_orders()
        self.skein("enqueue", "orders", "0", "0", "--concurrency-key=tenant-7")
        self.skein("claim", "orders", "--lease=1h")
        self.enqueue("orders", "0", delay="1h")
        self.enqueue("orders", "0")
        self.wait_for("queue?name=orders", "All live 5" + "".join(f"{state.title()} 1" for state in STATES[:6]))
        counts = json.loads(self.skein("stats", "--json").splitlines()[0])
        self.assertIn("orders" + "".join(str(counts[state]) for state in STATES), self.get("").page.text)
        obstacles = {"held": "held by the key tenant-7", "suspended": "waits for the signal 'approval-3'"}
        for state, job in zip(STATES, (7, 6, 5, 3, 4, 1, 2)):
            with self.subTest(state):
                tab, own_page = f"queue?name=orders&state={state}", f"job?id={job}"
                for page in (self.get(tab).page, self.get(f"search?state={state}").page):
                    self.assertEqual([link for link in page.links if link.startswith("job?")], [own_page])
                    self.assertIn(obstacles.get(state, state), page.text)
                for page in (tab, own_page):
                    self.assertEqual("due" in self.get(page).page.forms, state == "scheduled")
                self.assertEqual(self.get(f"?sort={state}").status, 200)
        for job in (3, 5, 7):
            self.assertIn("Nothing was done", self.do(f"job?id={job}", do="due"))
        self.assertIn("does not end its wait", self.post("job?id=3", {"do": "change", "delay": "0"}).page.text)
        self.assertEqual(self.post("queue?name=orders", {"do": "due", "which": "all"}).status, 400)
        self.assertIn("1 job made due; 2 had", self.do("queue?name=orders&state=scheduled", do="due", id=[3, 5, 6]))

    def test_a_signal_is_sent_and_corrected_and_only_the_shown_wait_is_ended(self):
        page = "job?id=1"
        self.enqueue("orders", "0", attempts=1)
        self.run_orders()
        signal = self.form(page, "signal")
        stale_end = self.question(page, self.form(page, "end wait"), "approval-1")
        reader = self.sign_in(self.links["read_only_url"])
        self.assertEqual(self.get(page, Cookie=reader).page.forms, {})
        self.assertEqual(self.post(page, stale_end, Cookie=reader).status, 403)
        for value in ("", "{"):
            self.assertEqual(self.post(page, signal | {"value": value}).status, 400)
        self.assertIn("The signal is sent", self.do(page, **signal | {"value": '"s3cret"'}))
        self.run_orders()
        answer = self.question(page, self.form(page, "signal") | {"value": 7}, 'Earlier value"s3cret"')
        self.assertIn("Now redrive", self.do(page, **answer))
        self.do(page, do="redrive")
        self.run_orders()
        for stale in (stale_end, answer):
            stale.pop("stamp")  # or the second would only repeat its first answer
            self.assertIn("Nothing was done", self.do(page, **stale))
        self.do(page, **self.question(page, self.form(page, "end wait"), "rest after 7"))
        self.run_orders()
        self.assertEqual(self.jobs("orders"), [])
        log = "\n".join(self.stop())
        self.assertEqual(re.findall(r'action="(.*?)".* count=1', log), ["signal", "replace signal", "redrive", "end wait"])
        self.assertNotIn("s3cret", log)

    def test_a_cancellation_says_what_is_lost_and_asks_again_if_that_has_grown(self):
        self.enqueue("orders", "3")
        forms = (("job?id=1", {}), ("queue?name=orders", {"id": 1}), ("queue?name=orders", {"which": "all"}))
        answers = [(page, self.question(page, {"do": "cancel"} | form, "Cancel ")) for page, form in forms]
        self.run_orders()
        for page, answer in answers:
            self.question(page, answer, "discards 2 steps")
        answer = self.question("job?id=1", self.form("job?id=1", "cancel with descendants"), "Cancel 4 jobs?")
        self.assertIn("4 jobs cancelled", self.do("job?id=1", **answer))
        self.assertEqual(self.jobs("packing"), [])

    def test_a_payload_is_shown_decoded_and_written_only_if_it_was_edited(self):
        page, stored = "job?id=1", '["M\\u00fcller",\n2]'
        self.skein("enqueue", "q", stored, "--attempts=1")
        for address in (page, "queue?name=q", "search?q=M%C3%BCller"):
            self.assertIn('"Müller"', self.get(address).page.text)
        shown = self.form(page, "change")
        self.do(page, **shown | {"priority": 7})
        self.assertEqual(self.get("payload?id=1").body.decode(), stored)
        self.do(page, **shown | {"payload": "[4,\r\n5]"})
        self.assertEqual(self.jobs("q")[0]["priority"], 7)
        self.do(page, **shown | {"priority": 8})
        self.assertEqual(self.get("payload?id=1").body, b"[4,\n5]")
        self.fail_all("q")
        self.assertEqual(self.post(page, self.form(page, "redrive") | {"payload": "{"}).status, 400)
        self.do(page, **self.form(page, "redrive") | {"payload": 6})
        self.assertEqual(self.jobs("q")[0]["payload"], 6)

    def test_settings_are_written_only_if_they_were_edited(self):
        page = "settings?name=q"
        self.enqueue("q", "1")
        self.settings("--max-jobs=100", "--when-full=drop-oldest", "--rate=5/250ms", "--keep-finished=1h")
        shown, key_form = self.form(page, "configure"), self.form(page, "configure key")
        self.assertEqual((shown["rate"], shown["keep_finished"]), ("5/250ms", "1h"))
        theirs = self.settings("--max-jobs=10000", "--when-full=refuse", "--rate=9/min", "--burst=3", "--max-bytes=5000",
                               "--key-concurrency=2", "--max-dead-letters=5", "--keep-finished=2h")
        self.do(page, **shown | {"concurrency": 8})
        self.assertEqual(self.settings(), theirs | {"concurrency": 8})
        self.assertRegex(self.do(page, **shown | {"rate": "2/s", "keep_finished": "1d", "on_death": "deaths"}),
                         "2/s, with a burst of 3.*10,000 jobs and 5,000 bytes.*jobs1d.*deaths")
        self.assertEqual(self.settings()["on_death"], "deaths")
        shown = self.form(page, "configure")
        self.do(page, **shown | {name: "" for name in shown if "shown_" + name in shown and name != "when_full"})
        self.assertEqual(self.settings(), {"queue": "q"})

        theirs = self.settings("--concurrency-key=k", "--concurrency=9")
        self.do(page, **key_form | {"key": "k", "concurrency": 3})
        self.assertEqual(self.settings("--concurrency-key=k"), theirs | {"concurrency": 3})
        lifted = self.form(page + "&key=k", "configure key") | {"concurrency": ""}
        self.assertIn("No key has settings", self.do(page, **lifted))

    def test_a_limit_that_drops_jobs_says_how_many_and_asks(self):
        page = "settings?name=q"
        self.enqueue("q", *"123", attempts=1)
        self.fail_all("q")
        self.enqueue("q", *"1" * 10)
        self.do(page, do="configure", max_jobs=5, max_bytes=5)
        self.assertIn("The queue is full", self.post("job?id=1", {"do": "redrive"}).page.text)
        self.question(page, {"do": "configure", "when_full": "drop_oldest"}, "Save and drop 5 jobs?")
        self.do(page, do="configure", max_jobs="", max_bytes="")
        limits = {"do": "configure", "max_jobs": 5, "max_bytes": 5, "when_full": "drop_oldest", "max_dead_letters": 1}
        answer = self.question(page, limits, "Save and drop 5 jobs and 2 dead letters?")
        self.enqueue("q", *"1" * 30)
        answer = self.question(page, answer, "Save and drop 35 jobs and")
        self.enqueue("q", "1")
        self.assertIn("are saved", self.do(page, **answer))
        self.enqueue("q", "1")
        self.wait_for("", "5 of 5 jobs5 bytes of 5 bytes37 jobs dropped")
        self.question("job?id=45", {"do": "change", "payload": 123}, "Change job 45 and drop about 2 jobs?")

    def test_running_schedules_asks_before_it_drops_jobs(self):
        for name in ("a", "b"):
            self.skein("schedule", "add", name, "q", "@every 24h", "10")
        self.enqueue("q", "1")
        self.settings("--max-jobs=2", "--when-full=drop-oldest")
        self.question("schedules", {"do": "run", "picked": ["a", "b"]}, "Run 2 schedules and drop older jobs?")
        self.assertIn("1 job enqueued", self.do("schedules", run="a"))
        self.settings("--max-jobs=none", "--max-bytes=4")
        answer = self.question("schedules", {"run": "b"}, "Run the schedule b and drop older jobs?")
        self.assertEqual(self.settings()["dropped_jobs"], 0)
        self.assertIn("1 job enqueued", self.do("schedules", **answer))
        self.assertEqual(self.settings()["dropped_jobs"], 1)
        self.expected_lines = ("time=", "skein: warning: ")
        self.assertRegex("".join(line for line in self.stop() if line.startswith("warning: ")),
                         "^warning: .* is full, and has dropped jobs$")

    def test_malformed_repeated_and_unknown_fields_write_nothing(self):
        self.enqueue("q", "1")
        self.skein("schedule", "add", "daily", "q", "@every 24h", "{}")
        before = self.jobs("q")
        mistakes = {
            ("queue?name=q", "do=cancel&sure=1&id=1"): ("id=", "id=010", "id=x", "id=1", "which=every", "sure=1"),
            ("queue?name=q", "do=pause"): ("id=1",),
            ("job?id=1", "do=change&payload=2"): ("priority=", "priority=010", "delay=30", "delay=2027-02-31"),
            ("job?id=1", "do=change&priority=2"): ("payload=", "priority=3"),
            ("job?id=1", "do=cancel&sure=1"): (),
            ("settings?name=q", "do=configure&key_concurrency=2"): (
                "concurrency=0", "concurrency=many", "max_jobs=010", "rate=5", "rate=5/30", "rate=010/s", "burst=2",
                "keep_finished=30", "keep_finished=0", "when_full=refuse", "max_jobs=1&when_full=panic", "key=k"),
            ("settings?name=q", "do=configure+key&concurrency=2"): ("", "key=k&max_jobs=1"),
            ("schedules", "do=run&picked=daily"): ("pause=daily", "picked=daily"),
            ("groups", "do=unpark&picked=g"): (), ("group?name=g", "skip=1&sure=1"): (), ("task?id=1", "do=stop"): ()}
        for (page, form), fields in mistakes.items():
            for field in (*fields, "colour=red", "do=cancel"):
                self.assertEqual(self.ask("POST", page, f"{form}&{field}").status, 400, (page, field))
        for page in ("job?id=", "job?id=01", "job?id=1&id=2"):
            self.assertEqual(self.post(page, {"do": "cancel", "sure": 1}).status, 400, page)
        self.question("job?id=1", {"do": "cancel", "sure": "no"}, "Cancel job 1?")
        self.assertEqual((self.jobs("q"), self.settings()), (before, {"queue": "q"}))


if __name__ == "__main__":
    Dashboard.program, WORKFLOW, ENGINE = sys.argv.pop(1), sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
