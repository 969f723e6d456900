#!/usr/bin/env python3
"""Searches, sorts and follows links, by command, HTTP and Chromium: search_test.py <skein> [<test>...]"""

import contextlib
import json
import sqlite3
import sys
import unittest

from dashboard import Dashboard, InABrowser


class Searching(Dashboard):
    options = ("--hide-payloads",)

    def found(self, page):
        return [int(link[7:]) for link in self.get(page).page.links if link.startswith("job?id=")]

    def test_command_and_page_cover_all_queues_and_states(self):
        self.enqueue("emails", '"user17@example.org"', attempts=1, header="tenant=acme")
        self.fail_all("emails", "mailbox full")
        self.enqueue("bills", '{"kind":"remind","payload":"user17@"}', **{"unique-key": "bill-9"})
        for field, text, ids in (("", "user17@", [2, 1]), ("", "1", [1, 2]), ("kind", "remind", [2]),
                                 ("key", "ll-9", [2]), ("header", "tenant=acme", [1]), ("error", "mailbox", [1]),
                                 ("payload", "mailbox", [])):
            with self.subTest(field, text=text):
                option = {"": "--", "kind": "--kind"}.get(field, f"--{field}-contains")
                lines = self.skein("--json", "search", option, text, code=0 if ids else 1)
                self.assertEqual([json.loads(line)["id"] for line in lines.splitlines()], ids)
                self.assertEqual(self.found(f"search?in={field}&q={text}"), ids)
        self.assertRegex(self.skein("search", "--queue=emails", "--payload-contains", "user17@"), r"PAYLOAD\n +1 +dead.*\nSearched 2 jobs")
        self.assertIn("QUEUE", self.skein("jobs", "--retrying", code=2))
        self.assertEqual(self.get("search?in=colour&q=red").status, 400)

    def test_a_search_says_how_far_it_has_looked_and_goes_on(self):
        self.enqueue("emails", *['"ann"'] * 60)
        self.assertIn("Searched 58 jobs. To search older ones, add --cursor 2", self.skein("search", "ann", "-n58"))
        self.assertRegex(self.skein("search", "ann", "--cursor=2"), r"2 +emails.*\n +1 +emails.*\nSearched 2 jobs. None")
        first = self.get("search?q=ann").page
        self.assertIn("Searched 50 jobs. Job 10 and older ones are left.", first.text)
        self.assertEqual(self.found(first.links[-1]), list(range(10, 0, -1)))
        self.assertIn("Searched 60 jobs. None is left.", self.get(first.links[-1]).page.text)

    def test_readers_cannot_probe_hidden_payloads_and_headers(self):
        self.enqueue("emails", '{"kind":"remind","payload":"secret"}', header="card=secret")
        self.assertEqual(self.found("search?q=secret"), [1])
        self.cookie = self.sign_in(self.links["read_only_url"])
        self.assertEqual(self.found("search?q=secret"), [])
        self.assertEqual(self.found("search?q=remind"), [1])
        self.assertNotIn(b"secret", self.get("search?q=remind").body)
        for field in ("payload", "header"):
            self.assertEqual(self.get(f"search?q=secret&in={field}").status, 400)

    def test_the_fullest_of_a_thousand_queues_comes_first(self):
        with contextlib.closing(sqlite3.connect(self.database())) as file, file:
            file.executemany("INSERT INTO _honker_live (queue, payload) VALUES (?, '1')",
                             [(f"q{n:03}",) for n in [*range(1000), 700, 700]])
        self.wait_for("", "100 of 1,000")
        for query, first in (("", "q700"), ("sort=name", "q000"), ("sort=name&reverse=1", "q999"), ("name=70", "q700")):
            rows = self.get("?" + query).body.decode().split('id="queues"')[1]
            self.assertEqual(rows.split("queue?name=")[1][:4], first, query)
        self.assertEqual(self.get("?sort=colour").status, 400)

    def test_status_codes_make_groups_of_their_own(self):
        self.enqueue("hooks", "503", "503", "410", attempts=1)
        self.skein("work", "hooks", "--until-empty", "--", "sh", "-c", "echo HTTP $(cat) in process $$ >&2; exit 1")
        groups = [json.loads(line) for line in self.skein("--json", "dead", "errors", "hooks").splitlines()]
        self.assertEqual([group["count"] for group in groups], [2, 1])
        self.skein("dead", "purge", "--queue=hooks", "--error-group", groups[1]["error_group"], "--yes")
        self.assertEqual(self.found("search?q=HTTP"), [2, 1])

    def test_lists_show_the_exception_of_a_long_traceback(self):
        self.enqueue("py", "1", attempts=1)
        self.enqueue("py", "2")
        traceback = "Traceback:\n" + "  File app.py, in handle\n" * 60 + "KeyError: customer"
        self.skein("work", "py", "--until-empty", "--backoff=1h", "--", "sh", "-c", f"echo '{traceback}' >&2; exit 1")
        for command in ("dead errors py", "dead ls py", "why 1", "why 2"):
            self.assertIn("KeyError: customer", self.skein(*command.split()), command)
        for page in ("errors?name=py", "queue?name=py&state=dead", "queue?name=py&retrying=1"):
            self.assertIn("KeyError: customer", self.get(page).page.text, page)


class Watching(InABrowser):
    def wait_for_rows(self, ids):
        self.browser.wait_until("[...document.querySelectorAll('#jobs tbody tr:not(.left) th')]"
                                f".map(cell => cell.innerText).join() === '{ids}'")

    def test_updates_keep_order_scrolling_selection_and_focus_and_can_be_paused(self):
        self.enqueue("emails", '"ann"', '"ben"', '"cid"')
        self.browser.look(300, 300)
        self.open("queue?name=emails")
        self.browser.run("""
            const $ = selector => document.querySelector(selector);
            $('thead button').click();
            $('[name=to]').value = 7;
            $('.pick [value^="1@"]').click();
            $('#jobs a[href$="=2"]').focus();
            getSelection().selectAllChildren($('.cut'));
            $('.scroll').scrollLeft = $('.tabs').scrollLeft = 40;
            scrollTo(0, 20)""")
        self.wait_for_rows("3,2,1")
        self.skein("cancel", "1")
        self.enqueue("emails", '"dan"')
        self.wait_for_rows("4,3,2")
        self.assertEqual(self.browser.run("""[$('[name=to]').value, $('.left :checked').value.split('@')[0],
            document.activeElement.innerText, String(getSelection()), $('.scroll').scrollLeft,
            $('.tabs').scrollLeft, scrollY]"""), ["7", "1", "2", '"cid"', 40, 40, 20])

        self.browser.run("$('#pause').click()")
        self.enqueue("emails", '"eve"')
        self.browser.run("refresh()")  # like a request that was under way
        self.assertEqual(self.browser.run("$('#live').innerText"), "not live")
        self.assertNotIn('"eve"', self.text())
        self.browser.run("$('#pause').click()")
        self.wait_for_rows("5,4,3,2")
        self.assertEqual(self.browser.problems, [])

    def test_search_on_leads_to_the_next_matches_and_then_to_the_end(self):
        self.enqueue("emails", '"ben"', *['"ann"'] * 100)
        self.open("search?q=ann")
        for extent in ("Searched 100 jobs. Job 1 and", "Searched 101 jobs. None is left."):
            self.browser.wait_until("document.readyState === 'complete'")
            self.browser.run("document.querySelector('#extent a').click()")
            self.browser.wait_for_text(extent, "#extent")

    def follow_from_another_site(self, address):
        self.browser.open(f"data:text/html,<a href='{address}'>alert</a>")
        self.browser.wait_for_text("alert")
        self.browser.run("document.querySelector('a').click()")

    def test_a_link_from_another_site_works_only_with_the_cookie(self):
        self.enqueue("emails", '"ann"')
        root = self.links["url"].split("?")[0]
        for folder in (root, self.home):
            self.follow_from_another_site(folder + "queue?name=emails")
            self.browser.wait_for_text("live", "#live")
            self.assertEqual(self.browser.run("location.href"), self.home + "queue?name=emails")
        ticket, = self.browser.run("Object.values(localStorage)")
        self.assertNotIn(ticket, self.home + self.links["url"])
        self.assertEqual(self.get("workers?ticket=wrong", Cookie="").headers["Location"], "workers")

        self.browser.call("Network.clearBrowserCookies")
        self.follow_from_another_site(root + "queue?name=emails")
        self.browser.wait_for_text("Please sign in", "body:not([hidden])")
        self.assertEqual(self.get(self.get("?ticket=" + ticket, Cookie="").headers["Location"], Cookie="").status, 401)


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    unittest.main()
