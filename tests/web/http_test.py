#!/usr/bin/env python3
"""Asks the dashboard as browsers, scripts and attackers do: http_test.py <skein> [<test>...]"""

import pathlib
import random
import re
import socket
import sqlite3
import sys
import time
import unittest

from dashboard import Dashboard, Page
from urllib.parse import quote, urlsplit

PAGES = ("", "queue?name=emails", "queue?name=emails&state=dead", "job?queue=emails&id=1", "groups",
         "streams", "stream?topic=orders", "schedules", "locks", "workers", "errors?name=emails", "history?name=emails",
         "history?transport=harel", "group?name=g",
         "settings?name=emails")


class Pages(Dashboard):
    def test_show_the_contents_of_the_database(self):
        self.enqueue("emails", '{"to":"ann"}', attempts=1)
        self.fail_all("emails")
        self.enqueue("emails", '{"to":"ben"}')
        self.skein("publish", "customer-7", '{"order":1}')
        self.skein("stream", "publish", "orders", '{"order":2}')
        self.skein("schedule", "add", "nightly", "reports", "@every 24h", "{}")
        self.skein("notify", "cache", "1")
        told = {"": "1 dead letter in the queue", "queue?name=emails": '{"to":"ben"}',
                "queue?name=emails&state=dead": "no such customer",
                "job?queue=emails&id=1": "no such customer", "groups": "customer-7",
                "streams": "orders", "stream?topic=orders": '{"order":2}', "schedules": "every 24h@every 24h",
                "locks": "cache"}
        self.wait_for("locks", "cache")  # the last change
        for page, text in told.items():
            with self.subTest(page):
                self.assertIn(text, self.get(page).page.text)

    def test_explain_empty_lists(self):
        for page in PAGES:
            with self.subTest(page):
                answer = self.get(page)
                self.assertEqual(answer.status, 404 if page.startswith("job") else 200)
                self.assertIn("Content-Security-Policy", answer.headers)
                self.assertEqual(answer.headers["Cache-Control"], "no-store")
                self.assertTrue(answer.page.text)
        self.assertEqual(self.get("nothing").status, 404)

    def test_lead_through_many_jobs_by_key(self):
        self.enqueue("emails", *(f'{{"n":{n}}}' for n in range(120)))
        page, seen = "queue?name=emails", []
        while page:
            found = self.get(page).page
            seen += [link for link in found.links if link.startswith("job?")]
            page = next((link for link in found.links if "after=" in link), None)
        self.assertEqual(len(seen), 120)
        self.assertEqual(len(set(seen)), 120)

    def test_find_jobs_by_text_and_priority(self):
        self.enqueue("emails", '{"to":"ann"}', '{"to":"ben"}', priority=3)
        self.enqueue("emails", '{"to":"ann again"}')
        found = self.get("queue?name=emails&payload=ann&priority=2").page.text
        self.assertIn('{"to":"ann"}', found)
        self.assertNotIn("ben", found)
        self.assertNotIn("again", found)

    def test_show_and_find_jobs_by_kind(self):
        self.enqueue("emails", '{"kind":"<welcome>","payload":"ann"}', '{"kind":"bill","payload":"ben"}',
                     attempts=1)
        self.assertRegex(self.get("job?queue=emails&id=1").page.text, r"Kind\s*<welcome>")
        link = next(link for link in self.get("queue?name=emails").page.links if "kind=" in link)
        found = self.get(link).page.text
        self.assertIn('"ann"', found)
        self.assertNotIn('"ben"', found)
        self.fail_all("emails")
        page = "queue?name=emails&state=dead&kind=bill"
        self.assertIn("kind: bill", self.post(page, {"do": "purge", "which": "all"}).page.text)
        self.do(page, do="purge", which="all", sure=1)
        self.wait_for("task?id=1", "Finished: 1 job.")
        left = self.get("queue?name=emails&state=dead").page.text
        self.assertIn('"ann"', left)
        self.assertNotIn('"ben"', left)

    def test_link_a_job_with_its_dependencies_and_dependents(self):
        self.enqueue("first", "1", "2")
        self.skein("enqueue", "last", "3", "--after=1", "--after=2", "--even-if-failed")
        self.skein("cancel", "2")
        page = self.get("job?id=3").page
        self.assertIn("It waits for the end of 1 job", page.text)
        self.assertRegex(page.text, r"1\s*dependency\s*awaited\s*2\s*dependency\s*cancelled")
        self.assertIn("job?id=2", page.links)
        self.assertRegex(self.get("job?id=1").page.text, r"Dependents\s*job 3")
        self.assertIn("waits for job 1", self.get("queue?name=last").page.text)
        with sqlite3.connect(self.database()) as file:
            file.execute("UPDATE _skein_dependencies SET is_child = 1")
            file.execute("INSERT INTO _skein_jobs (id, queue, parent_id, root_id)"
                         " SELECT id, queue, 3, 3 FROM _honker_live WHERE id = 1")
        page = self.get("job?id=1").page
        self.assertRegex(page.text, r"Parent\s*job 3")
        self.assertIn("job?id=3", page.links)
        self.assertNotIn("(has ended)", page.text)
        self.assertIn("Its children continue", self.post("job?id=3", {"do": "cancel"}).page.text)
        self.skein("cancel", "3")
        self.assertIn("job 3 (has ended)", self.get("job?id=1").page.text)

    def test_show_steps_as_text(self):
        self.enqueue("orders", "1", delay="1d")
        self.store_steps(1, [("function", "<b>charge", 0.003, "</td><script>"), ("signal", "late", 60, None),
                             ("signal", "<i>approval", None, None)])
        text = self.get("job?id=1").page.text
        self.assertRegex(text, "<b>chargefunction.*3 ms</td><script>")
        self.assertIn("60 stimed out", text)
        self.assertIn('It waits for the signal "<i>approval"', text)
        self.assertIn("waiting, times out in ", text)
        self.assertIn("The job keeps its steps", text)

    def test_show_the_error_of_a_failed_step_instead_of_its_value(self):
        self.enqueue("orders", "1")
        self.store_steps(1, [("function", "ship", 1, "internal value")])
        with sqlite3.connect(self.database()) as file:
            file.execute("UPDATE _skein_steps SET error = '<b>no truck'")
        text = self.get("job?id=1").page.text
        self.assertIn("failed: <b>no truck", text)
        self.assertNotIn("internal value", text)

    def test_show_only_the_first_and_the_last_of_many_steps(self):
        self.enqueue("orders", "1")
        self.store_steps(1, [("function", f"page {n};", 1, "v" * 1000) for n in range(1, 5001)])
        answer = self.get("job?id=1")
        for text in ("page 20;", "4,900 steps not shown", "page 4921;", "page 5000;"):
            self.assertIn(text, answer.page.text)
        self.assertNotIn("page 21;", answer.page.text)
        self.assertLess(len(answer.body), 100_000)

    def test_show_the_history_and_the_finished_jobs_after_a_restart(self):
        self.assertIn("nothing reported", self.get("").page.text)
        self.enqueue("emails", "1", "2", '{"kind":"<b>","payload":3}')
        self.skein("work", "emails", "--until-empty", "--", "true")
        self.stop()
        self.start()
        for page in ("", "history?all=1&span=day", "history?name=emails&span=month"):
            self.assertIn("3 finished", self.get(page).page.text)
        [kind] = [link for link in self.get("history?name=emails").page.links if "kind=" in link]
        self.assertIn("1 finished", self.get(kind).page.text)
        self.assertEqual(self.get("history?name=emails&span=year").status, 400)
        self.assertIn("Finished 0 kept of 3", self.get("queue?name=emails").page.text)

    def test_show_percentiles_and_a_capped_backlog_as_bounds(self):
        counters = '{"running_25ms":50,"running_500ms":49,"running_longer":1,"waiting_5ms":98,"waiting_longer":2}'
        with sqlite3.connect(self.environment["SKEIN_DB"]) as file:
            file.execute("INSERT INTO _skein_history VALUES (60, unixepoch() / 60 * 60, 'queue', 'q', '', ?, 10000, 1)",
                         (counters,))
        for text in ("≤ 25 ms p50, ≤ 500 ms p99", "≤ 1 s p50, > 60 min p99", "≥ 10,000 pending"):
            self.assertIn(text, self.get("history?name=q").page.text)

    def test_never_draw_an_uncounted_backlog_as_zero(self):
        def report(scope, name, age, backlog, counters="{}"):
            with sqlite3.connect(self.database()) as file:
                file.execute("INSERT INTO _skein_history VALUES (60, (unixepoch() / 60 - ?) * 60, ?, ?, '', ?, ?, 0)",
                             (age, scope, name, counters, backlog))

        def drawn(page):
            values = re.search(r'data-lines="pending([^"]*)', self.get(page).body.decode())[1]
            return [value for value in values.split("|") if value]

        for age, backlog in ((40, 2), (10, 1), (5, 900)):
            report("all", "", age, backlog)
        self.enqueue("q", *"1" * 500, at=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 900)))
        self.wait_for("", "500 pending now")
        for page in ("", "history?all=1"):
            self.assertEqual(drawn(page), ["≥ 2", "≥ 900", "500"])
        self.assertEqual(drawn("history?name=q"), ["500"])
        self.assertIn("bytes––", self.get("").page.text)

        # After the backlog has gone, the waiting times still tell of it.
        self.skein("cancel", "--queue=q", "--all", "--yes")
        self.enqueue("q", "1", delay="1h")
        report("queue", "q", 2, 0, '{"finished":500,"waiting_900000ms":500}')
        self.wait_for("queue?name=q", "Scheduled 1")
        self.assertEqual(drawn(""), ["≥ 2", "≥ 900", "0"])

    def test_show_hostile_names_and_payloads_as_text(self):
        names = ["<script>alert(1)</script>", "\"'><img src=x onerror=alert(1)>", "\u202egnp.exe",
                 "a\nb", "..", "&amp;%00", "x" * 1000]
        for name in names:
            self.enqueue(name, '"</pre><script>alert(2)</script>"', '"' + "y" * 1_000_000 + '"')
            with self.subTest(name[:20]):
                page = self.get("queue?name=" + quote(name, safe="")).page
                job = next(link for link in page.links if link.startswith("job?"))
                self.assertIn("</pre><script>", self.get(job).page.text)
                self.assertIn(name[:100], page.text)
        Page(self.get("").body.decode())

    def test_show_bytes_that_are_not_text(self):
        self.enqueue("emails", "1", "2")
        with sqlite3.connect(self.environment["SKEIN_DB"]) as file:
            file.execute("UPDATE _honker_live SET payload = CAST(x'00ff3c62003e' AS TEXT) WHERE id = 1")
        self.assertIn("\u2400\ufffd<b\u2400>", self.get("job?queue=emails&id=1").page.text)
        stored = self.get("payload?queue=emails&id=1")
        self.assertEqual(stored.body, b"\0\xff<b\0>")
        self.assertIn("attachment", stored.headers["Content-Disposition"])

    def test_show_very_old_times_as_past(self):
        self.skein("schedule", "add", "nightly", "reports", "@every 24h", "{}")
        self.skein("stream", "publish", "orders", "1")
        with sqlite3.connect(self.environment["SKEIN_DB"]) as file:
            file.execute("UPDATE _honker_scheduler_tasks SET next_fire_at = -9000000000")
            file.execute("UPDATE _honker_stream SET created_at = -99000000000")
            file.execute("INSERT INTO _honker_stream_consumers (name, topic, offset) VALUES ('c', 'orders', 0)")
        self.assertIn("no scheduler is running", self.get("schedules").page.text)
        self.assertNotRegex(self.get("stream?topic=orders").page.text, r"in \d+ days")

    def test_skip_a_consumer_whose_name_is_too_long(self):
        self.skein("stream", "publish", "orders", "1")
        with sqlite3.connect(self.environment["SKEIN_DB"]) as file:
            file.executemany("INSERT INTO _honker_stream_consumers (name, topic) VALUES (?, ?)",
                             [("a" * 1001, "orders"), ("billing", "orders")])
        text = self.get("stream?topic=orders").page.text
        self.assertIn("Skipped: consumer: 1001 bytes", text)
        self.assertIn("billing", text)


class Forms(Dashboard):
    def test_ask_before_they_cancel_jobs(self):
        self.enqueue("emails", "1", "2", "3")
        form = {"do": "cancel", "id": [1, 3], "which": "picked"}
        question = self.post("queue?name=emails", form)
        self.assertIn("Cancel 2 jobs?", question.page.text)
        self.assertEqual(len(self.jobs("emails")), 3)
        self.assertIn("2 jobs cancelled.", self.do("queue?name=emails", sure=1, **form))
        self.assertEqual([job["id"] for job in self.jobs("emails")], [2])

    def test_change_all_jobs_that_match(self):
        self.enqueue("emails", *(f'{{"n":{n}}}' for n in range(1200)))
        count = sum("9" in str(n) for n in range(1200))
        text = self.do("queue?name=emails&payload=9", do="priority", to=7, which="all", sure=1)
        self.assertIn("Set priority: emails", text)
        self.wait_for("task?id=1", f"Finished: {count} jobs")
        self.assertEqual(len(self.jobs("emails", "--min-priority=7")), count)

    def test_never_apply_a_mistaken_filter_to_all_jobs(self):
        self.enqueue("emails", "1", "2")
        page = "queue?name=emails&priority=high"
        self.assertEqual(self.get(page).status, 400)
        refusal = self.post(page, {"do": "cancel", "which": "all", "sure": 1})
        self.assertEqual(refusal.status, 400)
        self.assertIn("expected a whole number, not 'high'", refusal.page.text)
        wrong = {"do": "priority", "to": "high", "which": "all", "sure": 1}
        self.assertEqual(self.post("queue?name=emails", wrong).status, 400)
        self.assertEqual([job["priority"] for job in self.jobs("emails")], [0, 0])
        question = self.post("queue?name=emails&payload=1", {"do": "cancel", "which": "all"})
        self.assertIn("payload contains: 1", question.page.text)

    def test_refuse_a_condition_that_they_would_ignore(self):
        self.enqueue("emails", "1")
        for query in ("state=lapsed", "error=x", "group=x", "retrying=0", "kind=&kind=x", "state=dead&within=60",
                      "state=dead&priority=1", "state=dead&retrying=1",
                      "state=finished&error=x"):
            page = "queue?name=emails&" + query
            self.assertEqual(self.get(page).status, 400, query)
            self.assertEqual(self.post(page, {"do": "cancel", "which": "all", "sure": 1}).status, 400, query)
        self.assertEqual(self.post("queue?name=emails&stat=dead", {"do": "cancel", "which": "all"}).status, 400)
        self.assertEqual(self.get("groups?state=held").status, 400)
        self.assertEqual(len(self.jobs("emails")), 1)

    def test_act_only_on_the_jobs_that_their_question_counted(self):
        dead = "queue?name=emails&state=dead"
        self.enqueue("emails", *"123", attempts=1)
        self.fail_all("emails")
        question = self.post(dead, {"do": "purge", "which": "all"}).page
        self.assertIn("Remove 3 jobs?", question.text)
        self.enqueue("emails", *"45", attempts=1)
        self.fail_all("emails")
        self.wait_for(self.post(dead, question.hidden).headers["Location"], "Finished: 3 jobs.")
        self.assertEqual(self.post(dead, question.hidden).headers["Location"], "task?id=1")  # a double click
        again = self.post(dead, question.hidden | {"stamp": ""}).page  # an answer counts once
        self.assertIn("Remove 2 jobs?", again.text)
        self.wait_for(self.post(dead, again.hidden).headers["Location"], "Finished: 2 jobs.")

        live = "queue?name=emails"
        self.enqueue("emails", "6")
        question = self.post(live, {"do": "cancel", "which": "all"}).page
        self.enqueue("emails", "7")
        self.wait_for(self.post(live, question.hidden).headers["Location"], "Finished: 1 job.")
        self.assertEqual([job["payload"] for job in self.jobs("emails")], [7])

    def test_can_stop_a_long_bulk_operation(self):
        self.enqueue("emails", *"1" * 5000)
        task = self.post("queue?name=emails", {"do": "cancel", "which": "all", "sure": 1})
        page = task.headers["Location"]
        self.do(page, do="stop")
        self.wait_for(page, " jobs.")
        left = 5000 - len(self.jobs("emails"))
        self.assertRegex(self.get(page).page.text, f"(Stopped after|Finished:) {left:,} job")

    def test_redrive_make_due_and_change(self):
        self.enqueue("emails", "1", "2", attempts=1)
        self.fail_all("emails")
        self.assertIn("1 job redriven.", self.do("queue?name=emails&state=dead", do="redrive", id=1))
        self.assertIn("The job is redriven.", self.do("job?queue=emails&id=2", do="redrive"))
        self.enqueue("emails", "3", delay="1h")
        self.assertIn("1 job made due.", self.do("queue?name=emails&state=scheduled", do="due", id=3))
        self.do("job?queue=emails&id=3", do="change", priority=4, payload='{"new":true}')
        changed = self.jobs("emails")[0]
        self.assertEqual((changed["priority"], changed["payload"]), (4, {"new": True}))
        refused = self.post("job?queue=emails&id=3", {"do": "change", "payload": "{"})
        self.assertEqual(refused.status, 400)

    def test_ask_before_they_remove_dead_letters(self):
        self.enqueue("emails", *"12345", attempts=1)
        self.fail_all("emails")
        dead, job = "queue?name=emails&state=dead", "job?queue=emails&id=3"
        question = self.post(dead, {"do": "purge", "id": [1, 2]})
        self.assertIn("Remove 2 jobs?", question.page.text)
        self.assertIn("2 jobs removed.", self.do(dead, do="purge", id=[1, 2], sure=1))
        self.assertIn("Remove job 3?", self.post(job, {"do": "purge"}).page.text)
        self.assertIn("The job is removed.", self.do(job, do="purge", sure=1))
        self.assertIn("Nothing was done", self.do(job, do="purge", sure=1))
        task = self.post(dead, {"do": "purge", "which": "all", "sure": 1})
        self.wait_for(task.headers["Location"], "Finished: 2 jobs.")
        self.assertIn("There are no such jobs.", self.get(dead).page.text)

    def test_unpark_the_selected_groups(self):
        for group in ("ann", "ben", "a\nb"):
            self.skein("publish", group, "1")
        with sqlite3.connect(self.environment["SKEIN_DB"]) as file:
            file.execute("UPDATE harel_transport_messages SET locked_by = '__parked__',"
                         " lock_expiry = 9999999999")
        selected = {"do": "unpark", "picked*": [quote("ann"), quote("a\nb")]}
        self.assertIn("2 groups unparked.", self.do("groups", **selected))
        self.assertIn("0 groups unparked; 2 had changed", self.do("groups", **selected))
        self.assertEqual(self.get("groups").page.buttons, [("do", "unpark"), ("unpark*", "ben")])

    def test_run_pause_and_resume_the_selected_schedules(self):
        for name in ("daily", "nightly", "never"):
            self.skein("schedule", "add", name, "reports", "@every 24h", "{}")
        names = ["daily", "nightly"]
        self.assertIn("2 jobs enqueued.", self.do("schedules", do="run", picked=names))
        self.assertIn("2 schedules paused.", self.do("schedules", do="pause", picked=names))
        self.assertIn("0 schedules paused; 2 already paused", self.do("schedules", do="pause", picked=names))
        self.assertIn("1 schedule resumed.", self.do("schedules", do="resume", picked="daily"))
        self.assertEqual(self.skein("schedule", "ls").count("paused"), 1)

    def test_pause_stop_unpark_and_run(self):
        self.enqueue("emails", "1")
        self.skein("claim", "emails", "--lease=1h")
        self.assertIn("The job is asked to stop.", self.do("job?queue=emails&id=1", do="stop"))
        paused = self.do("queue?name=emails", do="pause")
        self.assertIn("is paused", paused)
        self.assertIn("Resume", paused, "the page knows it at once")
        self.enqueue("emails", "2")
        self.skein("claim", "emails", code=1)
        self.assertIn("is resumed", self.do("queue?name=emails", do="resume"))
        self.skein("claim", "emails")
        self.skein("schedule", "add", "a\nb", "reports", "@every 24h", "{}")
        schedules = self.get("schedules").page
        for name, value in schedules.buttons:
            self.do("schedules", **{name: value})
        self.assertEqual(len(self.jobs("reports")), 1)
        self.assertIn("paused", self.get("schedules").page.text)

    def test_refuse_what_they_do_not_know(self):
        self.assertEqual(self.post("queue?name=emails", {"do": "format c:", "id": 1}).status, 400)
        self.assertIn("Nothing was selected", self.do("queue?name=emails", do="cancel"))
        self.assertEqual(self.post("locks", {"do": "cancel"}).status, 405)
        self.assertEqual(self.ask("PUT", "queue?name=emails", "x").status, 403)


class Strangers(Dashboard):
    def test_get_nothing_without_the_link(self):
        wrong_cookie = self.cookie[:-1] + ("1" if self.cookie.endswith("0") else "0")
        for page in (*PAGES, "events", "payload?queue=emails&id=1"):
            self.assertEqual(self.get(page, Cookie="").status, 401, page)
            self.assertEqual(self.get(page, Cookie=wrong_cookie).status, 401, page)
        self.assertEqual(self.get("?token=guessed", Cookie="").status, 401)
        self.assertEqual(self.post("queue?name=emails", {"do": "pause"}, Cookie="").status, 401)

    def test_read_with_the_other_link_and_change_nothing(self):
        self.enqueue("emails", "1")
        reader = self.sign_in(self.links["read_only_url"])
        page = self.get("queue?name=emails", Cookie=reader).page
        self.assertIn("read only", page.text)
        self.assertEqual(page.buttons, [])
        refused = self.post("queue?name=emails", {"do": "pause"}, Cookie=reader)
        self.assertEqual(refused.status, 403)

    def test_cannot_use_another_name_of_the_host(self):
        for host in ("localhost:1", "[::1]", "192.168.1.5:8080"):
            self.assertNotEqual(self.get("", Host=host).status, 403, host)
        for host in ("evil.example", "127.0.0.1.evil.example", "localhost.evil.example:80", ""):
            self.assertEqual(self.get("", Host=host).status, 403, host)

    def test_cannot_send_forms_from_another_site(self):
        for origin in ("", "null", "http://evil.example", "http://127.0.0.1:1",
                       f"http://127.0.0.1:{self.port}.evil.example"):
            answer = self.post("queue?name=emails", {"do": "pause"}, Origin=origin)
            self.assertEqual(answer.status, 403, origin)
        self.assertIn("SameSite=Strict", self.follow(self.links["url"])[1].headers["Set-Cookie"])

    def test_get_no_cookie_that_other_servers_would_get_too(self):
        token = urlsplit(self.links["url"]).query
        self.assertNotIn("Set-Cookie", self.get("?" + token).headers)
        folder, answer = self.follow(self.links["url"])
        self.assertRegex(folder, "^[0-9a-z]{26}/$")
        self.assertNotIn("Path", answer.headers["Set-Cookie"], "it belongs to that folder")
        self.assertNotEqual(self.follow(self.links["read_only_url"])[0], folder)

    def test_get_no_cookie_without_tls_that_was_set_with_it(self):
        link = self.links["url"]
        self.assertNotIn("Secure", self.follow(link)[1].headers["Set-Cookie"])
        for header in ({"X-Forwarded-Proto": "https"}, {"Forwarded": "for=ann;proto=https"}):
            self.assertIn("; Secure", self.follow(link, **header)[1].headers["Set-Cookie"])

    def test_cannot_lead_a_user_to_another_site(self):
        token = urlsplit(self.links["url"]).query
        folder = self.follow(self.links["url"])[0]
        for page in ("%2F%2Fevil.example", "%5C%5Cevil.example", "https:evil.example"):
            for path in (page, folder + page):
                self.assertNotIn(b"evil", self.get(f"{path}?{token}").body, path)

    def raw(self, *parts):
        """Sends bytes, and returns what comes back until the connection is closed."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as connection:
            answer = b""
            try:
                for part in parts:
                    connection.sendall(part)
                connection.shutdown(socket.SHUT_WR)
                while more := connection.recv(65536):
                    answer += more
            except OSError:
                pass  # it was faster
            return answer

    def test_cannot_overload_it(self):
        start = b"GET / HTTP/1.1\r\nHost: localhost\r\n"
        self.assertEqual(self.raw(b"GET /" + b"a" * 100_000 + b" HTTP/1.1\r\n\r\n"), b"")
        self.assertEqual(self.raw(start + b"X: " + b"a" * 100_000 + b"\r\n\r\n"), b"")
        self.assertEqual(self.raw(start, *[b"X-%d: 1\r\n" % n for n in range(200)], b"\r\n"), b"")
        long = b"POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000000\r\n\r\n"
        self.assertIn(b" 413 ", self.raw(long, b"a" * 2_000_000))
        self.wait_until_served()

    def test_cannot_lock_others_out_with_idle_connections(self):
        for greeting in (b"", b"GET / HT"):
            crowd = []
            for _ in range(100):
                crowd.append(self.enterContext(socket.create_connection(("127.0.0.1", self.port))))
                crowd[-1].sendall(greeting)
                self.wait_for_status("healthz", 200)
            self.assertEqual(self.get("").status, 200)
            self.assertEqual(crowd[0].recv(1, socket.MSG_DONTWAIT), b"")  # the limit still holds

    def test_cannot_lock_others_out_by_not_reading(self):
        for _ in range(150):
            connection = self.enterContext(socket.socket())
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 200)
            connection.connect(("127.0.0.1", self.port))
            connection.sendall(b"GET /x?a=" + b"!" * 60_000 + b" HTTP/1.1\r\nHost: localhost\r\n\r\n")
            self.assertEqual(connection.recv(1), b"H")
        self.assertEqual(self.get("").status, 200)

    def wait_until_served(self):
        """It may not have noticed yet that the others left."""
        end = time.monotonic() + 30
        while True:
            try:
                return self.get("")
            except ConnectionError:
                self.assertLess(time.monotonic(), end)

    def test_cannot_break_it_with_odd_requests(self):
        good = (f"POST /queue?name=emails&state=dead HTTP/1.1\r\nHost: localhost\r\nCookie: {self.cookie}\r\n"
                "Origin: http://localhost\r\nContent-Length: 26\r\n\r\ndo=redrive&id=1&which=all%").encode()
        chance = random.Random(7)
        for _ in range(300):
            bad = bytearray(good)
            for _ in range(chance.randint(1, 6)):
                place = chance.randrange(len(bad))
                bad[place:place + chance.randint(0, 3)] = chance.randbytes(chance.randint(0, 3))
            self.raw(bytes(bad))
        self.assertEqual(self.get("").status, 200)


class FirstRequestsOfTheFuzzer(Dashboard):
    """Those in tests/fuzz/http; the fuzzer goes on from there."""

    def test_get_sound_pages(self):
        self.enqueue("emails", "1", attempts=1)
        self.fail_all("emails")
        self.enqueue("emails", '{"to":"ben"}', "3")
        secrets = {"CHANGE": self.links["url"], "READ": self.links["read_only_url"]}
        for file in sorted((pathlib.Path(__file__).parent.parent / "fuzz/http").iterdir()):
            text = file.read_text()
            for name, link in secrets.items():
                text = text.replace(name, link.split("=")[1])
            head, body = text.split("\n\n", 1)
            request, *headers = head.split("\n")
            method, target, _ = request.split(" ")
            answer = self.ask(method, target[1:], body, **dict(header.split(": ", 1) for header in headers))
            with self.subTest(file.name):
                self.assertLess(answer.status, 500)
                if answer.headers["Content-Type"].startswith("text/html"):
                    self.assertTrue(answer.page.text)


class ReadOnly(Dashboard):
    options = ("--read-only", "--host", "queues.example.org")

    def test_lets_nobody_change_anything(self):
        self.enqueue("emails", "1")
        self.assertEqual(self.get("queue?name=emails").page.buttons, [])
        self.assertEqual(self.post("queue?name=emails", {"do": "pause"}).status, 403)
        self.assertEqual(self.get("", Host="queues.example.org", Cookie="").status, 401)


class Shared(Dashboard):
    variables = {"SKEIN_WEB_TOKEN": "change; or not 1234", "SKEIN_WEB_READ_TOKEN": "read-read-read-read"}
    options = ("--hide-payloads", "--user-header", "X-User", "--editor", "ann")
    ann, ben = {"X-User": "ann"}, {"X-User": "ben"}

    def test_takes_the_configured_tokens_and_does_not_print_them(self):
        self.assertNotIn("token", str(self.links))
        self.assertEqual(self.get("metrics").status, 401)
        self.assertEqual(self.get("metrics", Authorization="Bearer ").status, 401)
        self.assertIn(b"skein_workers", self.get("metrics", Authorization="Bearer read-read-read-read").body)
        self.assertEqual(self.wait_for_status("healthz", 200, Host="unknown.example").body, b"ok\n")
        self.cookie = self.sign_in("?token=" + quote(self.variables["SKEIN_WEB_TOKEN"]))
        self.assertIn("is paused", self.do("queue?name=emails", do="pause"))
        for option in ("--token", "--read-token"):
            self.assertIn(option, self.skein("web", option, "visible-to-everyone", code=2))
        self.environment["SKEIN_WEB_TOKEN"] = "short"
        self.assertIn("16 characters", self.skein("web", code=2))

    def test_hides_payloads_from_readers(self):
        self.enqueue("emails", '"s3cret"', header="key=s3cret")
        self.enqueue("done", '"s3cret"')
        self.skein("work", "done", "--until-empty", "--result", "--", "cat")
        self.skein("publish", "g", "s3cret")
        self.skein("stream", "publish", "orders", '"s3cret"')
        self.enqueue("orders", "3")
        self.store_steps(3, [("function", "charge", 1, "s3cret"), ("signal", "approval", 1, '"s3cret"')])
        for page in ("queue?name=emails", "job?id=1", "job?id=2", "job?id=3", "payload?id=1", "group?name=g",
                     "stream?topic=orders"):
            with self.subTest(page):
                self.assertIn(b"s3cret", self.get(page, **self.ann).body)
                self.assertNotIn(b"s3cret", self.get(page, **self.ben).body)
        self.assertEqual(self.get("queue?name=emails&payload=s3", **self.ben).status, 400)

    def test_logs_every_change(self):
        self.enqueue("a\nb", "1", "2", "3", "4")
        self.skein("schedule", "add", "nightly", "reports", "@every 24h", "{}")
        self.assertEqual(self.post("job?id=1", {"do": "cancel", "sure": 1}, **self.ben).status, 403)
        self.assertEqual(self.post("settings?name=c", {"do": "configure"}, **self.ben).status, 403)
        for page, form in (("job?id=1", {"do": "cancel"}), ("job?id=2", {"do": "change", "priority": 3}),
                           ("queue?name=a%0Ab", {"do": "cancel", "id": [1, 2]}),
                           ("queue?name=c", {"do": "pause"}), ("schedules", {"run": "nightly"}),
                           ("groups", {"unpark": "g"}),
                           ("settings?name=c", {"do": "configure key", "key": "k", "concurrency": 2}),
                           ("queue?name=a%0Ab", {"do": "cancel", "which": "all"})):
            answer = self.post(page, form | {"sure": 1}, **self.ann)
        while "Finished" not in self.get(answer.headers["Location"], **self.ann).page.text:
            pass
        self.assertEqual([line.removeprefix('user="ann" from="127.0.0.1" action=') for line in self.stop()], [
            r'"cancel" target="queue a\nb: 1" count=1',
            r'"change priority" target="queue a\nb: 2" count=1',
            r'"cancel" target="queue a\nb: 1 2" count=1',
            '"pause" target="queue c" count=1',
            '"run" target="schedule nightly" count=1',
            '"unpark" target="transport harel: group g" count=0',
            '"configure key" target="queue c: key k: concurrency=2" count=1',
            r'"cancel" target="queue a\nb: all" count=0 status="started"',
            r'"cancel" target="queue a\nb: all" count=2 status="finished"'])


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    unittest.main()
