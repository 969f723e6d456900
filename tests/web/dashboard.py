"""The program `skein` with a dashboard, as tests drive it."""

import contextlib
import html.parser
import http.client
import json
import os
import socket
import sqlite3
import subprocess
import tempfile
import time
import unittest
import urllib.parse

from browser import Browser

VOID = {"meta", "link", "input", "path"}
ADD_SLASH = ('<script>location.pathname.endsWith("/")||'
             'location.replace(location.pathname+"/"+location.search)</script>')


@contextlib.contextmanager
def reserved_port():
    """A port that the system gives to nobody else. A server that sets SO_REUSEADDR can listen there."""
    with socket.socket() as reservation:
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        yield reservation.getsockname()[1]


class Page(html.parser.HTMLParser):
    """A page of the dashboard. Refuses one that is not well-formed, or that has anything inline."""

    def __init__(self, text):
        super().__init__()
        self.open, self.ids, self.words, self.links, self.buttons = [], set(), [], [], []
        self.hidden = {}
        self.forms = {}  # what a browser sends if nothing is edited, by the value of the button
        self.fields, self.field = {}, None
        self.feed(text.replace(ADD_SLASH, "", 1))
        assert not self.open, f"not closed: {self.open}"
        self.text = "".join(self.words)

    def handle_starttag(self, tag, attributes):
        values = dict(attributes)
        for name in values:
            assert not name.startswith("on") and name != "style", f"{tag} has {name}"
        assert tag != "script" or list(values) == ["src", "defer"], f"a script with {values}"
        assert values.get("id") not in self.ids, f"two elements have the id {values['id']}"
        self.ids.update({values["id"]} if "id" in values else ())
        self.links += [values["href"]] if tag == "a" else []
        self.buttons += [(values["name"], values["value"])] if "value" in values and tag == "button" else []
        if values.get("type") == "hidden":
            self.hidden[values["name"]] = values["value"]
        self.read_field(tag, values)
        if tag not in VOID:
            self.open.append(tag)

    def read_field(self, tag, values):
        if tag == "form":
            self.fields = {}
        elif tag == "button" and values.get("name") == "do":
            self.forms[values["value"]] = self.fields | {"do": values["value"]}
        elif tag in ("input", "select", "textarea") and values.get("type") != "checkbox":
            self.field = values["name"]
            self.fields[self.field] = values.get("value", "")

    def handle_startendtag(self, tag, attributes):
        pass

    def handle_endtag(self, tag):
        assert self.open and self.open.pop() == tag, f"</{tag}> closes nothing"

    def handle_data(self, text):
        self.words.append(text)
        if self.open[-1:] == ["textarea"] or (self.open[-1:] == ["option"] and "selected" in self.get_starttag_text()):
            self.fields[self.field] = text.removeprefix("\n").replace("\n", "\r\n")


class Answer:
    def __init__(self, response):
        self.status = response.status
        self.headers = response.headers
        self.body = response.read()

    @property
    def page(self):
        return Page(self.body.decode())


class Dashboard(unittest.TestCase):
    """Each test has a database of its own, and a dashboard for it."""

    program = None
    cookie = ""
    options = ()
    variables = {}
    listen_port = 0
    expected_lines = ("time=",)

    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        self.environment = os.environ | self.variables | {"SKEIN_DB": self.database()}
        self.skein("init")
        self.start()

    def database(self):
        return os.path.join(self.folder.name, "app.db")

    def skein(self, *arguments, stdin=None, code=0):
        """Runs a command, and returns what it prints."""
        end = subprocess.run([self.program, *arguments], env=self.environment, input=stdin or "",
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(end.returncode, code, end.stdout)
        return end.stdout

    def enqueue(self, queue, *payloads, **options):
        flags = [f"--{name}={value}" for name, value in options.items()]
        lines = self.skein("enqueue", queue, *flags, stdin="\n".join(payloads) + "\n") if payloads else ""
        return lines

    def jobs(self, queue, *conditions):
        """Returns the live jobs of a queue, as `skein jobs` prints them."""
        end = subprocess.run([self.program, "--json", "jobs", "-n", "100000", queue, *conditions],
                             env=self.environment, stdout=subprocess.PIPE, text=True)
        return [json.loads(line) for line in end.stdout.splitlines()]

    def fail_all(self, queue, why="no such customer"):
        self.skein("work", queue, "--until-empty", "--", "sh", "-c", f"echo '{why}' >&2; exit 1")

    def store_steps(self, job, steps):
        """Gives a job steps, each with a kind, a name, a length in seconds and a value. The last ends now.
        The job waits in a step without a length, which has a day left."""
        time_of = lambda seconds: round(seconds * 1e6)
        at = time.time() - sum(length or 0 for _, _, length, _ in steps)
        with contextlib.closing(sqlite3.connect(self.database())) as file, file:
            for number, (kind, name, length, value) in enumerate(steps, 1):
                end = (None, time_of(at + 86400), 0) if length is None else (time_of(at + length), None, None)
                file.execute("INSERT INTO _skein_steps (job_id, number, kind, name, began_at, ended_at, deadline,"
                             " suspended_attempt, value) VALUES (?, ?, ?, ?, ?, ?, ?, ?, CAST(? AS BLOB))",
                             (job, number, kind, name, time_of(at), *end, value))
                at += length or 0

    def start(self):
        self.server = subprocess.Popen(
            [self.program, "--json", "web", "--listen", f"localhost:{self.listen_port}", *self.options],
            env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(lambda: self.server.returncode is not None or self.stop())
        self.links = json.loads(self.server.stdout.readline())
        self.port = urllib.parse.urlsplit(self.links["url"]).port
        self.cookie = self.sign_in(self.links["url"]) if "?" in self.links["url"] else ""

    def stop(self):
        """Ends it as Ctrl-C does, and returns its audit log. It has said nothing else."""
        self.server.terminate()
        lines = self.server.communicate(timeout=60)[1].splitlines()
        others = [line for line in lines if not line.startswith(self.expected_lines)]
        self.assertEqual((self.server.returncode, others), (0, []))
        return [line.split(" ", 1)[1] for line in lines]

    def follow(self, link, **headers):
        """Follows a link as a browser does. Returns the folder of the pages, and the answer there."""
        inside = self.get("?" + urllib.parse.urlsplit(link).query).page.links[-1]
        return inside.split("?")[0], self.get(inside, **headers)

    def sign_in(self, link):
        return self.follow(link)[1].headers["Set-Cookie"].split(";")[0]

    def ask(self, method, page, body=None, **headers):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            usual = {"Cookie": self.cookie} if method != "POST" else {
                "Cookie": self.cookie, "Origin": f"http://127.0.0.1:{self.port}",
                "Content-Type": "application/x-www-form-urlencoded"}
            connection.request(method, "/" + page, body, usual | headers)
            return Answer(connection.getresponse())
        finally:
            connection.close()

    def get(self, page, **headers):
        return self.ask("GET", page, **headers)

    def post(self, page, fields, **headers):
        return self.ask("POST", page, urllib.parse.urlencode(fields, doseq=True), **headers)

    def wait_for(self, page, text):
        """Reads a page until it has this text."""
        end = time.monotonic() + 30
        while text not in (found := self.get(page).page.text):
            self.assertLess(time.monotonic(), end, f"no {text!r} in {found}")
            time.sleep(0.05)

    def wait_for_status(self, page, status, **headers):
        """Reads a page until it has this status, and returns that answer."""
        end = time.monotonic() + 60
        while (answer := self.get(page, **headers)).status != status:
            self.assertLess(time.monotonic(), end, f"{page} still has the status {answer.status}")
            time.sleep(0.1)
        return answer

    def do(self, page, **fields):
        """Sends a form, and returns the text of the page that the browser then reads."""
        answer = self.post(page, fields)
        self.assertEqual(answer.status, 303, answer.body)
        return self.get(answer.headers["Location"]).page.text


class InABrowser(Dashboard):
    browser = None
    starts_browser = True  # otherwise the first call of `open` does

    def setUp(self):
        super().setUp()
        if self.starts_browser:
            self.start_browser()

    def start_browser(self):
        self.browser = self.enterContext(Browser())
        self.browser.open(self.links["url"])
        for _ in ("its folder", "the first page"):  # it goes on by itself
            self.browser.wait_for_page()
        self.home = self.browser.run("location.href")

    def open(self, page):
        if not self.browser:
            self.start_browser()
        self.browser.open(self.home + page)

    def text(self):
        return self.browser.run("document.body.innerText")
