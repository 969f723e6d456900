#!/usr/bin/env python3
"""Uses the dashboard in Chromium, behind nginx: proxy_test.py <skein> <nginx> [<test>...]"""

import base64
import pathlib
import subprocess
import sys
import time
import unittest

from browser import Browser
from dashboard import Dashboard, reserved_port

SHIPPED = pathlib.Path(__file__).resolve().parents[2] / "src/command/services/nginx.conf"
TOKEN = "a-token-of-some-length"

# Besides the shipped location, those that people write first.
CONFIGURATION = """
daemon off; master_process off; pid nginx.pid; error_log error.log;
events {}
http {
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi; scgi_temp_path scgi;
    server {
        listen 127.0.0.1:%d;
        %s
        location /kept { proxy_pass http://127.0.0.1:8080; proxy_set_header Host $host; }
        location /stripped { proxy_pass http://127.0.0.1:8080/; proxy_set_header Host $host; }
    }
}
"""


class BehindNginx(Dashboard):
    variables = {"SKEIN_WEB_TOKEN": TOKEN}
    options = ("--user-header", "X-Forwarded-User", "--editor", "ann")

    def setUp(self):
        self.listen_port = self.enterContext(reserved_port())  # nginx must find it after a restart
        super().setUp()
        folder = pathlib.Path(self.folder.name)
        port = self.enterContext(reserved_port())
        text = (CONFIGURATION % (port, SHIPPED.read_text())).replace("/etc/nginx", str(folder))
        (folder / "nginx.conf").write_text(text.replace(":8080", f":{self.port}"))
        (folder / "skein.htpasswd").write_text("ann:{PLAIN}secret\nben:{PLAIN}secret\n")
        nginx = self.enterContext(subprocess.Popen([NGINX, "-p", folder, "-c", "nginx.conf", "-e", "error.log"]))
        self.addCleanup(nginx.kill)
        while not (folder / "nginx.pid").exists():  # written once it listens
            self.assertIsNone(nginx.poll())
            time.sleep(0.01)
        self.site = f"http://127.0.0.1:{port}"
        self.browser = self.enterContext(Browser())

    def visit(self, path, user=None):
        self.browser.open("about:blank")
        if user:
            credentials = base64.b64encode(f"{user}:secret".encode()).decode()
            self.browser.call("Network.enable")
            self.browser.call("Network.setExtraHTTPHeaders",
                              headers={"Authorization": "Basic " + credentials, "X-Forwarded-User": "ann"})
        self.browser.call("Page.navigate", url=self.site + path)
        self.browser.wait_for_text("live", "#live")

    def pause_new_queue(self, name):
        self.enqueue(name, "1")
        self.browser.wait_for_text(name, "#queues")
        self.browser.click(f"#queues tbody a[href$={name}]")
        self.browser.click("button[value=pause]")
        self.browser.wait_for_text("The queue is paused")

    def test_events_and_buttons_work_under_a_prefix_without_its_slash(self):
        for prefix in ("kept", "stripped"):
            with self.subTest(prefix):
                self.visit(f"/{prefix}?token={TOKEN}")
                self.pause_new_queue(prefix)

    def test_the_proxy_says_who_may_change_things(self):
        self.visit("/queues", "ben")
        self.browser.wait_for_text("read only")
        self.visit("/queues", "ann")
        self.pause_new_queue("mail")
        self.assertRegex(self.stop()[0], '^user="ann" .* action="pause" target="queue mail" count=1$')

    def test_a_user_header_counts_only_if_it_comes_once(self):
        self.assertEqual(self.get("", **{"X-Forwarded-User": "ann"}).status, 200)
        self.assertEqual(self.get("", **{"X-Forwarded-User": "ann", "x-forwarded-user": "ben"}).status, 401)

    def test_a_refused_form_says_what_the_proxy_must_do(self):
        answer = self.post("queue?name=mail", {"do": "pause"}, Host="127.0.0.1", Origin=self.site)
        self.assertEqual(answer.status, 403)
        self.assertIn("proxy_set_header Host $http_host", answer.page.text)

    def test_a_page_is_live_only_while_the_dashboard_runs(self):
        self.visit(f"/kept/?token={TOKEN}")
        self.stop()
        self.browser.wait_for_text("not connected", "#live")
        self.start()
        self.browser.wait_for_text("live", "#live")

    def test_findings_are_as_fresh_as_the_numbers(self):
        self.enqueue("mail", "1", at="2020-01-01")
        self.visit(f"/kept/?token={TOKEN}")
        self.browser.wait_for_text("no registered worker")
        self.skein("claim", "mail")
        self.browser.wait_for_text("1 processing", ".tile")
        self.assertNotIn("no registered worker", self.browser.run("document.body.innerText"))


if __name__ == "__main__":
    Dashboard.program, NGINX = sys.argv.pop(1), sys.argv.pop(1)
    unittest.main()
