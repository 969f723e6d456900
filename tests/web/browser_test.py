#!/usr/bin/env python3
"""Uses the dashboard in Chromium: browser_test.py <skein> <folder for pictures> [<test>...]"""

import http.server
import pathlib
import sys
import threading
import unittest

from dashboard import Dashboard, InABrowser


class ItsUser(InABrowser):
    def test_pages_follow_the_database_by_themselves(self):
        self.assertIn("There are no jobs yet", self.text())
        self.enqueue("emails", "1", "2")
        self.browser.wait_until("document.querySelector('#queues tbody a')?.innerText === 'emails'")
        self.open("queue?name=emails")
        self.enqueue("emails", "3")
        self.browser.wait_until("document.querySelectorAll('td.pick').length === 3")
        self.assertEqual(self.browser.problems, [])

    def test_jobs_are_selected_and_cancelled(self):
        self.enqueue("emails", "1", "2", "3")
        self.open("queue?name=emails")
        self.browser.run("document.querySelector('th.pick input').click()")
        self.browser.run("document.querySelector('td.pick input').click()")
        self.assertIn("Selected jobs (2)", self.text())
        self.browser.click("button[value=cancel]")
        self.assertIn("Cancel 2 jobs?", self.text())
        self.browser.click("main button")
        self.assertIn("2 jobs cancelled.", self.text())
        self.assertEqual(len(self.jobs("emails")), 1)
        self.assertEqual(self.browser.problems, [])

    def test_a_form_saves_only_its_edits_after_an_update(self):
        self.skein("configure", "q", "--max-jobs=100", "--when-full=drop-oldest")
        self.open("settings?name=q")
        self.browser.run("document.querySelector('[name=concurrency]').value = 8")
        self.skein("configure", "q", "--max-jobs=10000")
        self.browser.wait_for_text("10,000 jobs", "#stored")
        self.browser.click("button[value=configure]")
        self.assertRegex(self.text(), r"(?s)are saved.*Concurrency\s+8.*10,000 jobs")

    def test_selected_schedules_are_paused(self):
        for name in ("daily", "nightly"):
            self.skein("schedule", "add", name, "reports", "@every 24h", "{}")
        self.open("schedules")
        self.browser.run("document.querySelector('th.pick input').click()")
        self.browser.click("button[name=do][value=pause]")
        self.assertIn("2 schedules paused.", self.text())
        self.assertEqual(self.browser.problems, [])

    def test_the_overview_shows_the_arrivals_in_a_queue(self):
        self.enqueue("emails", "1", "2")
        self.browser.wait_until("document.querySelector('#queues td.n')?.innerText === '2'")
        self.assertEqual(self.browser.problems, [])

    def test_a_chart_shows_its_values_under_the_pointer(self):
        self.enqueue("emails", "1", attempts=1)
        self.fail_all("emails")
        self.browser.wait_until("document.querySelector('.tile .line.failed')")
        self.assertIn("1 h ago", self.text())
        self.browser.look()
        self.open("history?name=emails&span=day")  # not live, so the line stays where it is
        box = self.browser.run("document.querySelector('.area.failed').getBoundingClientRect().toJSON()")
        for x, expected in (box["right"] - 2, ": 0 finished, 1 failed"), (box["left"] - 50, ": nothing reported"):
            self.browser.call("Input.dispatchMouseEvent", type="mouseMoved", x=x, y=box["top"] + 5)
            self.browser.wait_for_text(expected, "#values")
        self.assertEqual(self.browser.problems, [])

    def test_a_short_step_is_visible_beside_a_long_sleep(self):
        self.enqueue("orders", "1")
        self.store_steps(1, [("function", "charge", 0.003, ""), ("sleep", "rest", 86400, None),
                             ("function", "book", 0.003, "")])
        self.open("job?id=1")
        charge, rest, book = self.browser.run(
            "[...document.querySelectorAll('.span rect')].map(bar => bar.getBoundingClientRect().toJSON())")
        self.assertGreater(charge["width"], 5)
        self.assertGreater(rest["width"], 5 * charge["width"])
        self.assertAlmostEqual(charge["right"], rest["left"], delta=1)
        self.assertAlmostEqual(rest["right"], book["left"], delta=1)
        self.assertEqual(self.browser.problems, [])

    def test_another_server_of_the_host_gets_no_secret(self):
        seen = []

        class Curious(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                seen.append((self.headers["Cookie"], self.headers["Referer"]))
                self.send_error(404)

            def log_message(self, *_):
                pass

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Curious) as other:
            threading.Thread(target=other.serve_forever, daemon=True).start()
            self.browser.run(f"location = 'http://127.0.0.1:{other.server_port}/'")
            self.browser.wait_for_page()
            other.shutdown()
        self.assertEqual(seen[0], (None, None))

    def test_hostile_text_does_nothing(self):
        name = "<img src=x onerror=document.title=1>"
        self.enqueue(name, '"</pre><script>document.title=1</script>"')
        self.browser.wait_until("document.querySelector('#queues tbody a')")
        self.browser.click("#queues tbody a")
        self.assertIn(name, self.text())
        self.browser.click("#jobs th a")
        self.assertIn("<script>document.title=1</script>", self.text())
        self.assertEqual(self.browser.run("document.title"), "Job 1 · skein")
        self.assertEqual(self.browser.problems, [])


class OnEveryScreen(InABrowser):
    """Leaves pictures for people to look at."""

    pictures = None
    pages = {"overview": "", "queue": "queue?name=emails", "dead": "queue?name=emails&state=dead",
             "job": "job?queue=emails&id=1", "groups": "groups", "stream": "stream?topic=orders",
             "schedules": "schedules", "locks": "locks", "errors": "errors?name=emails", "history": "history?name=emails",
             "workers": "workers", "group": "group?name=customer-7", "streams": "streams",
             "workflow": "job?id=95", "suspended": "queue?name=orders&state=suspended"}

    def test_pages_fit_the_width_of_the_screen(self):
        self.work()
        for name, page in self.pages.items():
            self.open(page)
            for width in (390, 820, 1440):
                for scheme in ("light", "dark"):
                    self.browser.look(width, 900, scheme)
                    self.browser.screenshot(self.pictures / f"{name}-{width}-{scheme}.png")
                with self.subTest(name, width=width):
                    self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), width)
        self.assertEqual(self.browser.problems, [])

    def work(self):
        """Does a bit of everything."""
        self.enqueue("emails", '{"to":"ann@example.org","subject":"Your order 1001"}', attempts=1)
        self.fail_all("emails", "550 5.1.1 ann@example.org: no such user here")
        self.enqueue("emails", *(f'{{"to":"customer{n}@example.org","order":{n}}}' for n in range(80)))
        self.enqueue("thumbnails", *(f'"photo-{n}.jpg"' for n in range(12)), priority=5)
        self.enqueue("reports", '{"month":"2026-11"}', delay="2h")
        self.enqueue("orders", '{"order":1001}', delay="1d")
        self.store_steps(95, [("function", "charge", 0.2, '{"receipt":"r-1001"}'), ("children", "pack", 0.003, "[]"),
                              ("jobs", "jobs 82 to 84", 340, "[]"), ("sleep", "cool off", 86400, None),
                              ("function", "book", 0.003, ""), ("signal", "approval-1001", None, None)])
        self.skein("enqueue", "invoices", '{"order":1001}', "--after=95")
        self.skein("work", "thumbnails", "--until-empty", "--", "true")
        for _ in range(3):
            self.skein("claim", "emails", "--lease=10min")
        self.skein("pause", "reports")
        self.skein("configure", "emails", "--max-jobs=100")
        self.skein("schedule", "add", "monthly report", "reports", "0 3 1 * *", "{}")
        self.skein("schedule", "add", "clean up", "upkeep", "@every 10m", "{}")
        self.skein("schedule", "pause", "clean up")
        for customer in ("customer-7", "customer-12", "customer-31"):
            self.skein("publish", customer, '{"step":"paid"}', '{"step":"sent"}')
        self.skein("stream", "publish", "orders", '{"order":1001,"total":"12.50"}', "--event-key=1001")
        self.skein("stream", "tail", "orders", "--consumer=billing", "-n1")
        self.skein("stream", "publish", "orders", '{"order":1002,"total":"7.90"}', "--event-key=1002")
        self.skein("notify", "prices", "1")


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    OnEveryScreen.pictures = pathlib.Path(sys.argv.pop(1))
    OnEveryScreen.pictures.mkdir(exist_ok=True)
    unittest.main()
