#!/usr/bin/env python3
"""Forms do only what was meant, and pages tell the truth: forms_test.py <skein> <engine>"""

import contextlib
import json
import os
import pathlib
import sqlite3
import subprocess
import time

import engines
from dashboard import reserved_port
from engines import OnEitherEngine


class Forms(OnEitherEngine):
    expected_lines = ("time=", "skein: warning: ")

    def fill(self, selector, value):
        self.browser.run(f"document.querySelector({json.dumps(selector)}).value = "
                         + json.dumps(value))

    def value_of(self, selector):
        return self.browser.run(f"document.querySelector({json.dumps(selector)}).value")

    def wait_until_settled(self):
        self.browser.wait_until("document.getAnimations().length === 0")

    def only_on_a_file(self):
        if engines.ON_SERVER:
            self.skipTest("it is about a file")

    def test_a_double_click_runs_one_schedule_once(self):
        for name in "abc":
            self.skein("schedule", "add", name, name, "@every 1d")
        for count, pause in enumerate([0.03, 0.15, 0.3], 1):
            self.open("schedules")
            self.browser.double_click("button[name='run*'][value=b]", pause)
            self.browser.wait_for_text("1 job enqueued.", ".notice")
            self.assertEqual([len(self.jobs(name)) for name in "abc"], [0, count, 0])

    def test_a_double_click_on_a_slow_link_ends_at_the_result(self):
        self.enqueue("q", *"123")
        self.open("queue?name=q")
        self.fill("select[name=which]", "all")
        self.browser.click("button[value=cancel]")
        self.assertEqual(self.browser.run("document.querySelector('.ask button').innerText"),
                         "Cancel 3 jobs")
        self.wait_until_settled()
        self.browser.call("Network.enable")
        self.browser.call("Network.emulateNetworkConditions", offline=False, latency=500,
                          downloadThroughput=-1, uploadThroughput=-1)
        self.browser.double_click(".ask button", 0.2)
        self.browser.wait_for_text("Finished: 3 jobs.")

    def test_a_form_does_not_act_on_another_job_of_its_id(self):
        self.enqueue("q", "1")
        change = self.get("job?id=1").page.forms["change"] | {"payload": "2"}
        self.open("queue?name=q")
        picked = {"do": "priority", "to": "5", "id": self.value_of("td.pick input")}
        question = self.post("job?id=1", self.get("job?id=1").page.forms["cancel"]).page.hidden
        self.update("_honker_live", "skein_jobs", "created_at = created_at + 60")
        for page, fields in ("job?id=1", change), ("job?id=1", question), ("queue?name=q", picked):
            self.assertIn("is not the job that the page has", self.post(page, fields).page.text)
        self.assertEqual([(job["payload"], job["priority"]) for job in self.jobs("q")], [(1, 0)])

    def test_a_restore_outdates_forms_and_shows_on_open_pages(self):
        self.only_on_a_file()
        self.skein("schedule", "add", "s", "q", "@every 1d")
        run = self.get("schedules").page.forms["run"] | {"picked": "s"}
        self.open("schedules")
        self.skein("backup", self.database() + ".copy")
        for ending in "", "-wal", "-shm":
            pathlib.Path(self.database() + ending).unlink(missing_ok=True)
        self.browser.wait_for_text("The database cannot be used", "#trouble")
        self.open("workers")
        os.rename(self.database() + ".copy", self.database())
        self.browser.wait_for_text("No worker is registered")
        self.browser.wait_for_text("has been replaced", "#trouble")
        self.assertIn("Nothing was done", self.post("schedules", run).page.text)
        self.assertEqual(self.jobs("q"), [])

    def test_a_page_follows_a_restart_with_new_tokens(self):
        with reserved_port() as self.listen_port:
            self.stop()
            self.start()
            self.browser.open(self.links["url"])
            self.browser.wait_for_text("live", "#live")
            self.stop()
            self.browser.wait_for_text("does not answer", "#trouble")
            self.start()
            self.browser.wait_for_text("restarted with new tokens", "#trouble")
            self.enqueue("later", "1")
            self.browser.call("Target.createTarget", url=self.links["url"], background=True)
            self.browser.wait_for_text("later", "#queues")

    def test_a_locked_file_is_reported(self):
        self.only_on_a_file()
        self.enqueue("q", "1")
        self.open("")
        with contextlib.closing(sqlite3.connect(self.database(), isolation_level=None)) as file:
            file.execute("BEGIN IMMEDIATE")
            self.assertIn("the file is locked", self.skein("check", code=1))
            self.browser.wait_for_text("The file is locked", "#findings")
            refusal = self.post("queue?name=q", {"do": "pause"}).page.text
            self.assertIn("the file is locked", refusal)
            self.assertNotIn("outbox", refusal)
        self.browser.wait_for_text("Nothing is wrong", "#findings")
        self.skein("check")

    def test_a_mistake_brings_the_form_back(self):
        self.enqueue("q", "1")
        self.open("job?id=1")
        self.fill("textarea[name=payload]", '{\n"a": 1,}')
        self.fill("input[name=priority]", "7 ")
        self.browser.click("button[value=change]")
        self.browser.wait_for_text("JSON", ".complaint")
        self.assertEqual(self.value_of("textarea[name=payload]"), '{\n"a": 1,}')
        self.fill("textarea[name=payload]", '{"a":1}')
        self.browser.click("button[value=change]")
        self.assertEqual([(job["payload"], job["priority"]) for job in self.jobs("q")],
                         [({"a": 1}, 7)])

        self.open("settings?name=q")
        self.fill("input[name=max_bytes]", "1.5 GB")
        self.fill("input[name=rate]", "fast")
        self.browser.click("button[value=configure]")
        self.assertEqual(self.value_of("input[name=rate]"), "fast")
        self.fill("input[name=rate]", "100/sec")
        self.browser.click("button[value=configure]")
        settings = json.loads(self.skein("--json", "configure", "q"))
        self.assertEqual((settings["max_bytes"], settings["rate"]["permits"]), (1.5e9, 100))
        self.assertIn("100/s", self.get("locks").page.text)

    def test_updates_and_a_declined_question_keep_the_input(self):
        self.enqueue("q", "1")
        self.open("queue?name=q")
        self.browser.run("document.querySelector('td.pick input').click()")
        self.fill("input[name=to]", "high")
        self.browser.click("button[value=cancel]")
        self.browser.click("button[name=declined]")
        self.enqueue("q", '"later"')
        self.browser.wait_for_text("later", "#jobs")
        self.assertEqual(self.value_of("input[name=to]"), "high")
        self.assertIn("Selected jobs (1)", self.text())
        self.assertEqual(len(self.jobs("q")), 2)

    def test_both_redrive_buttons_send_a_correction(self):
        self.enqueue("q", json.dumps("\ufffd" + "x" * 70_000), attempts=1)
        self.open("job?id=1")
        self.fail_all("q")
        self.browser.wait_for_text("Redrive", ".head")
        self.browser.click(".head button[value=redrive]")
        self.fail_all("q")
        self.open("job?id=1")
        self.fill("textarea[name=payload]", "2")
        self.browser.click(".head button[value=redrive]")
        self.assertEqual([job["payload"] for job in self.jobs("q")], [2])

    def test_a_payload_that_no_form_can_hold_names_the_command_for_it(self):
        payload = "x" * 100_000
        self.enqueue("q", json.dumps(payload), "2", attempts=1)
        self.assertIn("payload", self.get("job?id=2").page.forms["change"])
        page = self.get("job?id=1").page
        self.assertNotIn("payload", page.forms["change"])
        self.assertIn("skein change 1 --set-payload", page.text)
        self.do("job?id=1", **page.forms["change"] | {"priority": "7"})
        self.assertEqual([(job["payload"], job["priority"]) for job in self.jobs("q")],
                         [(payload, 7), (2, 0)])
        self.fail_all("q")
        self.assertIn("skein dead redrive 1 --set-payload", self.get("job?id=1").page.text)

    def test_questions_name_what_they_concern(self):
        self.enqueue("q", "1", attempts=1)
        self.fail_all("q", "no such customer")
        self.enqueue("q", "2")
        self.open("errors?name=q")
        self.browser.click("button[value=purge]")
        self.assertRegex(self.text(), r"(?s)Remove 1 job\?.*no such customer")
        question = self.post("queue?name=q", {"do": "priority", "to": "5", "which": "all"})
        self.assertIn("Set the priority of 1 job to 5?", question.page.text)

    def test_a_message_whose_park_has_run_out_can_be_skipped(self):
        self.skein("publish", "g", "poison", "fine", "last", "--routing-key=gpu")
        self.skein("group", "work", "--until-empty", "--backoff=1s", "--", "false")
        self.wait_for("group?name=g", "free")
        self.open("group?name=g")
        self.assertIn("gpu", self.text())
        self.browser.click("button[name=skip]")
        self.assertRegex(self.text(), r"(?s)Skip message 1\?.*poison")
        self.browser.click(".ask button")
        self.browser.click("button[name=purge][value='3']")
        self.browser.click(".ask button")
        self.assertIn("This group has 1 message.", self.text())

    def test_a_tenant_is_paused_and_moved(self):
        self.enqueue("q", *"123", **{"concurrency-key": "big"})
        self.open("settings?name=q")
        self.browser.click("[aria-label='Largest keys'] .do a")
        self.fill("form:has([name='key*']) [name=concurrency]", "0")
        self.browser.click("button[value='configure key']")
        self.assertIn("0 (paused)", self.text())
        lift = self.get("settings?name=q").page.forms["configure key"] | {"key": "big"}
        self.assertNotIn("0 (paused)", self.do("settings?name=q", **lift))
        self.open("queue?name=q&limited=big&within=600")
        self.fill("select[name=which]", "all")
        self.fill("input[name=queue]", "slow")
        self.browser.click("button[value=move]")
        self.assertIn("Move 3 jobs to the queue slow?", self.text())
        self.browser.click(".ask button")
        self.browser.wait_for_text("Finished: 3 jobs.")
        self.assertEqual(len(self.jobs("slow")), 3)

    def test_pages_show_what_they_know(self):
        self.skein("schedule", "add", "once", "q", "@every 1d", "--runs=1")
        self.assertNotIn("then", self.get("schedules").page.text)
        self.skein("stream", "publish", "t", '"wanted"', "--event-key=k")
        self.skein("stream", "publish", "t", stdin="1\n" * 200)
        self.wait_for("stream?topic=t&key=k", "wanted")
        self.enqueue("q", json.dumps({"kind": "k" * 50, "payload": "ann"}))
        self.assertIn("k" * 40 + "…", self.get("search?q=ann+").page.text)
        self.assertIn("no filter", self.get("queue?name=q&state=finished").page.text)

    def test_a_dead_worker_shows_its_job(self):
        self.enqueue("q", "1")
        words = [self.program, "work", "q", "--lease=1s", "--", "sleep", "60"]
        with subprocess.Popen(words, env=self.environment) as worker:
            self.wait_for("workers", "busy")
            worker.kill()
        self.update("_skein_workers", "skein_workers", "reported_at = reported_at - 300")
        self.wait_for("job?id=1", "lapsed")
        self.assertIn("job?id=1", self.get("workers").page.links)

    def test_long_names_fit_a_phone(self):
        name = "tenant" * 20
        self.enqueue(name, "1", attempts=1, **{"concurrency-key": name})
        self.fail_all(name, name)
        self.skein("publish", name, "1", f"--routing-key={name}")
        self.skein("schedule", "add", name, name, "@every 1d")
        self.wait_for("", name[:100])
        self.browser.look(width=390)
        for page in ("", "job?id=1", f"queue?name={name}&state=dead", f"errors?name={name}",
                     f"settings?name={name}&key={name}", f"group?name={name}", "schedules"):
            self.open(page)
            width = self.browser.run("document.documentElement.scrollWidth")
            self.assertLessEqual(width, 390, page)
        self.open("")
        self.browser.run("document.querySelector('#queues .scroll').scrollLeft = 1000")
        self.assertGreaterEqual(self.browser.run(
            "document.querySelector('#queues tbody th').getBoundingClientRect().left"), 0)


class Readers(OnEitherEngine):
    options = ("--hide-payloads",)

    def test_hidden_values_are_on_no_page_and_match_no_search(self):
        self.skein("enqueue", "q", '"secret"', "--unique-payload")
        self.skein("enqueue", "orders", "0")
        self.skein("signal", "approval-2", "73737373")
        workflow = pathlib.Path(os.environ["WEB_WORKFLOW"])
        subprocess.run([workflow, self.environment["SKEIN_DB"]], check=True)
        self.skein("publish", "g", "secret")
        self.assertIn(b"73737373</", self.get("job?id=2").body.replace(b"after 73737373", b""))
        self.cookie = self.sign_in(self.links["read_only_url"])
        for page in "job?id=1", "job?id=2", "queue?name=q", "search?q=1", "group?name=g":
            body = self.get(page).body.replace(b"after 73737373", b"")  # the name of a step
            self.assertNotRegex(body, b"secret|73737373", page)
        for page in "search?q=secret", "search?q=secret&in=key":
            self.assertIn("Nothing was found", self.get(page).page.text)
        self.assertEqual(self.get("queue?name=q&unique=%22secret%22").status, 400)


class Protocol(OnEitherEngine):
    def test_answers_follow_rfc_9110(self):
        head = self.ask("HEAD", "metrics")
        self.assertEqual((head.status, head.body), (200, b""))
        self.assertGreater(int(head.headers["Content-Length"]), 0)
        self.assertIn("Bearer", self.get("metrics", Cookie="").headers["WWW-Authenticate"])
        self.assertEqual(self.post("job?id=1", {"payload": "1" * 2_000_000}).status, 413)
        self.assertEqual(self.post("workers", {}).headers["Allow"], "GET, HEAD")

    def test_a_token_works_as_it_is_typed(self):
        self.stop()
        token = self.environment["SKEIN_WEB_TOKEN"] = f"a+b/{time.time_ns()}=="
        self.start()
        self.browser.open(f"{self.links['url']}?token={token}")
        self.browser.wait_for_text("There are no jobs yet")


if __name__ == "__main__":
    engines.main()
