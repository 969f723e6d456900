#!/usr/bin/env python3
"""Controls do exactly what they say, by keyboard too: controls_test.py <skein> <engine>"""

import contextlib
import json
import sqlite3
import subprocess
import time

import engines
from engines import OnEitherEngine


class Controls(OnEitherEngine):
    expected_lines = ("time=", "skein: warning: ")
    starts_browser = False

    def settings(self, *options):
        return json.loads(self.skein("configure", "q", "--json", *options).splitlines()[0])

    def answer(self, page, question, **fields):
        """Sends a form that must lead to this question. Returns the form that answers it."""
        asked = self.post(page, fields).page
        self.assertIn(question, asked.text)
        return asked.hidden

    def finish(self, page, answer, result):
        self.wait_for(self.post(page, answer).headers["Location"], result)

    def test_the_counted_jobs_are_cancelled_although_they_have_left_the_window(self):
        page = "queue?name=q&within=600"
        self.enqueue("q", *"123")
        answer = self.answer(page, "Cancel 3 jobs?", do="cancel", which="all")
        self.update("_honker_live", "skein_jobs", "created_at = created_at - 900")
        self.enqueue("q", "4")
        self.finish(page, answer, "Finished: 3 jobs.")
        self.assertEqual([job["payload"] for job in self.jobs("q")], [4])

    def test_a_result_says_how_many_jobs_have_stayed_and_why(self):
        page = "queue?name=q"
        self.enqueue("q", *"12345")
        self.skein("configure", "small", "--max-jobs=2")
        answer = self.answer(page, "Move 5 jobs", do="move", queue="small", which="all")
        self.finish(page, answer, "Finished: 2 jobs; 3 stayed. A job stays if it is processing")
        self.assertRegex(self.do(page, do="move", queue="small", id=5), "1 stayed.*queue is full")

        self.skein("enqueue", "d", "1", "--unique-key=k", "--while-processing", "--attempts=1")
        self.fail_all("d")
        self.skein("enqueue", "d", "2", "--unique-key=k", "--while-processing")
        page = "queue?name=d&state=dead"
        answer = self.answer(page, "Redrive 1 job?", do="redrive", which="all")
        self.finish(page, answer, "0 jobs; 1 stayed. A job stays if it is no longer dead, or")

    def test_questions_and_results_count_truly(self):
        page = "queue?name=q"
        self.enqueue("q", *"123456")
        self.skein("claim", "q")
        self.assertIn("1 job changed; 1 stayed. A job stays if it is processing",
                      self.do(page, do="priority", to=4, id=[1, 2]))
        self.skein("change", "2", "--set-queue=other")
        self.answer(page, "Cancel 1 job?", do="cancel", id=[2, 3])
        self.skein("configure", "q", "--max-jobs=3", "--max-bytes=40 bytes",
                   "--when-full=drop-oldest", "--yes")
        self.skein("schedule", "add", "daily", "q", "@every 24h")
        self.answer("schedules", "about 3 jobs of q", run="daily")

    def test_a_list_keeps_what_was_typed_while_it_is_empty(self):
        self.enqueue("q", "1")
        self.open("queue?name=q")
        self.browser.press("input[name=queue]", " ", typed="half")
        self.skein("cancel", "1")
        self.browser.wait_for_text("There are no such jobs", "#jobs")
        self.assertEqual(self.browser.run("document.activeElement.value"), "half ")

    def test_enter_does_what_its_field_is_for_or_nothing(self):
        self.enqueue("dead", "1", attempts=1)
        self.fail_all("dead")
        self.enqueue("q", "1", priority=7)
        self.skein("schedule", "add", "daily", "reports", "@every 24h")
        for page in "queue?name=dead&state=dead", "schedules", "queue?name=q":
            self.open(page)
            self.browser.run("addEventListener('submit', e => window.pressed = e.submitter.value)")
            self.browser.press("td.pick input", " ")
            self.browser.press("td.pick input", "Enter")
            self.assertEqual(self.browser.run("window.pressed"), "", page)
        self.browser.press("input[name=queue]", "Enter", typed="other")
        self.browser.wait_for_text("1 job moved.", ".notice")
        self.assertEqual(self.jobs("other")[0]["priority"], 7)
        self.assertEqual(self.browser.problems, [])
        self.assertEqual(len([line for line in self.stop() if "action=" in line]), 1)

    def test_settings_are_shown_as_the_command_prints_and_reads_them(self):
        page = "settings?name=q"
        self.enqueue("q", "1")
        for rate, retention in ("1/100ms", "forever"), ("5/2min", "7d"):
            printed = self.skein("configure", "q", "--rate", rate, "--keep-finished", retention)
            self.assertRegex(printed, f"(?s) {rate}\n.* {retention}\n")
            shown = self.get(page).page
            self.assertRegex(shown.text, f"Rate{rate}.*jobs{retention}")
            form = shown.forms["configure"]
            self.assertEqual((form["rate"], form["keep_finished"]), (rate, retention))
            self.wait_for("locks", rate)
        self.do(page, **form | {name: "None " for name in form
                                if "shown_" + name in form and name != "when_full"})
        self.assertEqual(self.settings(), {"queue": "q"})

    def test_a_typed_name_loses_its_spaces_unless_a_stored_one_has_them(self):
        self.skein("enqueue", "q", "1", "--concurrency-key=acme", "--unique-key=u")
        self.skein("enqueue", "q", "2", "--concurrency-key=odd ")
        self.skein("publish", "ann", "1")
        self.skein("stream", "publish", "t", "1", "--event-key=k")
        for key in " acme ", "odd ":
            self.do("settings?name=q", do="configure key", key=key, concurrency=3)
        self.do("settings?name=q", do="configure", on_death="deaths ")
        lines = self.skein("configure", "q", "--json").splitlines()
        self.assertEqual([json.loads(line)["concurrency_key"] for line in lines[1:]],
                         ["acme", "odd "])
        self.assertEqual(self.settings()["on_death"], "deaths")
        for condition, job in ("limited=acme+", 1), ("unique=+u", 1), ("limited=odd+", 2):
            self.assertIn(f"job?id={job}", self.get(f"queue?name=q&{condition}").page.links)
        for page in "groups?prefix=ann+", "stream?topic=t&key=k+":
            self.assertNotIn("There are no such", self.get(page).page.text)
        self.do("queue?name=q", do="move", queue="other ", id=1)
        self.do("job?id=2", do="change", queue=" other")
        self.assertEqual(len(self.jobs("other")), 2)

    def test_every_page_knows_of_a_locked_file_and_blames_no_worker(self):
        if engines.ON_SERVER:
            self.skipTest("it is about a file")
        self.skein("schedule", "add", "daily", "q", "@every 24h")
        with subprocess.Popen([self.program, "work", "q", "--", "true"], env=self.environment,
                              stderr=subprocess.DEVNULL) as worker:
            try:
                self.wait_for("workers", "idle")
            finally:
                worker.kill()
        self.enqueue("q", "1")
        self.update("_skein_workers", "", "reported_at = reported_at - 200")
        self.update("_honker_scheduler_tasks", "", "next_fire_at = next_fire_at - 90000")
        blames = {"workers": "dead", "schedules": "no scheduler", "job?id=1": "No live worker"}
        for page, blame in blames.items():
            self.assertIn(blame, self.get(page).page.text)
        self.open("workers")
        with contextlib.closing(sqlite3.connect(self.database(), isolation_level=None)) as file:
            file.execute("BEGIN IMMEDIATE")
            self.browser.wait_for_text("The file is locked", "#trouble")
            for page, blame in blames.items():
                text = self.get(page).page.text
                self.assertIn("The file is locked", text)
                self.assertNotIn(blame, text)
        self.browser.wait_until("document.getElementById('trouble').textContent === ''")
        self.assertIn("unknown", self.text())  # workers report again only after a while

    def test_a_topic_shows_its_last_events_among_those_of_others(self):
        def offsets(page):
            self.open(page)
            return self.browser.run("[...document.querySelectorAll('#events tbody th')]"
                                    ".map(cell => Number(cell.innerText))")

        for topic, count in ("few", 15), ("many", 200), ("few", 1), ("many", 10):
            self.skein("stream", "publish", topic, stdin="1\n" * count)
        self.assertEqual(offsets("stream?topic=few"), [*range(1, 16), 216])
        self.assertEqual(offsets("stream?topic=many"), [*range(176, 216), *range(217, 227)])
        self.assertNotIn("Next page", self.text())
        self.assertEqual(len(offsets("stream?topic=many&after=0")), 50)
        self.assertIn("Next page", self.text())

    def test_tabs_keys_and_forms_follow_the_database(self):
        self.open("groups")
        self.skein("publish", "ann", "1", "--transport=chat")
        self.browser.wait_for_text("chat", "#transports")

        self.open("settings?name=q")
        self.skein("enqueue", "q", "1", "--concurrency-key=acme", "--attempts=1")
        self.settings("--concurrency-key=other", "--concurrency=4")
        self.settings("--concurrency=5")
        self.browser.wait_for_text("acme", "#largest")
        self.browser.wait_for_text("other", "#keys")
        self.browser.wait_until("document.querySelector('[name=concurrency]').value === '5'")
        self.settings("--concurrency=6")
        self.browser.press("[name=rate]", "Enter", typed="9/s")
        self.browser.wait_for_text("are saved", ".notice")
        self.assertEqual(self.settings()["concurrency"], 6)

        self.open("job?id=1")
        self.fail_all("q")
        self.browser.wait_for_text("Correct the payload", "#forms")
        self.browser.click("button[form=redrive]")
        self.browser.wait_for_text("Change", "#forms")
        self.browser.run("document.querySelector('details').open = true")
        self.browser.press("[name=payload]", " ", typed="2")
        self.skein("claim", "q")
        self.browser.wait_for_text("processing", "h1")
        self.assertIn("2 ", self.browser.run("document.querySelector('[name=payload]').value"))
        self.assertEqual(self.browser.problems, [])

    def test_links_keep_the_filter_and_lead_to_their_form(self):
        self.skein("enqueue", "q", "1", "--concurrency-key=acme")
        links = self.get("queue?name=q&limited=acme&priority=0").page.links
        for link in ("limited=acme&priority=0&state=held", "limited=acme&state=dead",
                     "state=finished"):
            self.assertIn("queue?name=q&" + link, links)
        self.open("settings?name=q")
        self.browser.look(height=400)
        self.browser.click("#largest .do a")
        self.assertLess(self.browser.run(
            "document.querySelector('#key button').getBoundingClientRect().bottom"), 400)

    def test_a_search_goes_on_until_it_finds_something(self):
        self.skein("stream", "publish", "t", stdin="1\n" * 3500)
        self.skein("stream", "publish", "t", '"needle"', "--event-key=k")
        self.open("stream?topic=t&key=k")
        self.browser.press("#extent a", "Enter")
        self.browser.wait_for_text("needle", "#events")

    def test_pages_say_what_they_know(self):
        self.skein("publish", "ann", "first")
        self.skein("publish", "ann", "x" * 3000 + "the end", "--header=trace=abc")
        [link] = [link for link in self.get("group?name=ann").page.links if "message=2" in link]
        self.assertRegex(self.get(link.split("#")[0]).page.text, "the end.*\\n?traceabc")

        self.skein("enqueue", "q", "1", "2", "--concurrency-key=acme")
        self.skein("claim", "q")
        self.assertNotIn("asked to stop", self.get("job?id=1").page.text)
        self.skein("stop", "1")
        self.assertIn("it has been asked to stop", self.get("job?id=1").page.text)
        self.assertIn("it has been asked to stop", self.skein("why", "1"))

        self.assertIn("as its latest job says", self.get("settings?name=q").page.text)
        self.settings("--key-concurrency=3")
        self.assertIn("3 (the queue's)", self.get("settings?name=q").page.text)

        self.skein("schedule", "add", "yearly", "q", "@yearly", "--zone=UTC")
        self.assertIn(f"{time.gmtime().tm_year + 1}-01-01", self.get("schedules").page.text)
        self.skein("schedule", "rm", "yearly")
        self.assertIn("0 jobs enqueued. 1 schedule had been removed.",
                      self.do("schedules", run="yearly"))

        job = self.skein("enqueue", "words", "1").strip()
        self.skein("work", "words", "--until-empty", "--result", "--",
                   "printf", '{"skein_text":"plain words"}')
        self.assertIn("Resultplain words", self.get(f"job?id={job}").page.text)

    def test_a_move_asks_before_it_lets_a_paused_key_run(self):
        page, warning = "queue?name=q", "its jobs will run there"
        self.skein("enqueue", "q", "1", "--concurrency-key=acme")
        self.enqueue("q", "2")
        self.settings("--concurrency-key=acme", "--concurrency=0")
        self.assertIn("1 job moved", self.do(page, do="move", queue="other", id=2))
        self.answer(page, warning, do="move", queue="other", which="all")
        self.answer("job?id=1", warning, do="change", queue="other")
        answer = self.answer(page, warning, do="move", queue="other", id=1)
        self.assertIn("1 job moved", self.do(page, **answer))


if __name__ == "__main__":
    engines.main()
