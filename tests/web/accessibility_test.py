#!/usr/bin/env python3
"""Checks every page with axe-core, from npm: accessibility_test.py <skein> <folder for pictures>"""

import itertools
import pathlib
import subprocess
import sys
import unittest

import browser_test
from dashboard import Dashboard, InABrowser

NPM_INSTALL = pathlib.Path(__file__).resolve().parents[2] / "cmake/npm_install"
VIOLATIONS = """axe.run({resultTypes: ["violations"]}).then(result => result.violations.map(
    rule => `${rule.id}: ${rule.nodes[0].html} ${rule.nodes[0].failureSummary}`))"""


class EveryPage(InABrowser):
    pictures = None
    work = browser_test.OnEveryScreen.work

    def check(self, name):
        self.browser.run("document.querySelector('#pause:not([hidden])')?.click();"
                         "document.querySelectorAll('details').forEach(part => part.open = true)")
        self.browser.run(self.axe)
        for width, scheme in itertools.product((390, 1280), ("light", "dark")):
            self.browser.look(width, 900, scheme)
            with self.subTest(name, width=width, scheme=scheme):
                violations = self.browser.run(VIOLATIONS)
                self.browser.screenshot(self.pictures / f"{name}-{width}-{scheme}.png")
                self.assertFalse(violations)
                self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), width)

    def test_breaks_no_rule_on_a_desktop_or_a_phone_in_light_or_dark(self):
        subprocess.run([NPM_INSTALL, self.folder.name, "axe-core"], check=True)
        self.axe = pathlib.Path(self.folder.name, "node_modules/axe-core/axe.min.js").read_text()
        self.work()
        worker = self.enterContext(subprocess.Popen(
            [self.program, "work", "thumbnails", "--", "true"], env=self.environment))
        self.addCleanup(worker.terminate)
        self.wait_for("workers", "idle")
        pages = browser_test.OnEveryScreen.pages | {
            "settings": "settings?name=emails", "search": "search?q=1001", "not-found": "search?q=nobody",
            "missing": "nothing"}
        for name, page in pages.items():
            self.open(page)
            self.check(name)
        self.open("errors?name=emails")
        for name, button in (("question", "#errors .danger"), ("task", "main button")):
            self.browser.click(button)
            self.check(name)
        self.open("?token=wrong")
        self.check("refused")


if __name__ == "__main__":
    Dashboard.program = sys.argv.pop(1)
    EveryPage.pictures = pathlib.Path(sys.argv.pop(1))
    EveryPage.pictures.mkdir(exist_ok=True)
    unittest.main()
