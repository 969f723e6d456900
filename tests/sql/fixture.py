"""What the tests of this folder share. Each is called as

    <test>.py <skein> <library_way> sqlite <extension> <language> [<options of unittest>]
    <test>.py <skein> <library_way> postgres <file of the server> <language> [<options of unittest>]
"""
import json
import os
import shlex
import sqlite3
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import urllib.parse
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SKEIN, LIBRARY_WAY, ENGINE, ENGINE_FILE, LANGUAGE = (sys.argv.pop(1) for _ in range(5))
SCHEMA = f"sql_{os.getpid()}"


def stored_by_releases(name):
    """The text of that file for each release that has stored one; see conformance/upgrade/README.md."""
    texts = {}
    for path in sorted(ROOT.glob("tests/conformance/upgrade/releases/*.tar.gz")):
        with tarfile.open(path) as archive:
            if name in archive.getnames():
                texts[path.name.removesuffix(".tar.gz")] = archive.extractfile(name).read().decode(errors="surrogateescape")
    assert texts, name
    return texts


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition has never held"
        time.sleep(0.02)
    return value


def server_uri(file=ENGINE_FILE, **more):
    """The form of a connection string that every driver reads."""
    words = dict(word.split("=", 1) for word in shlex.split(Path(file).read_text()))
    database = words.pop("dbname")
    return f"postgresql:///{database}?" + urllib.parse.urlencode(words | more, quote_via=urllib.parse.quote)


def drop_schema(owner):
    """The session of a killed process may still be running its last statement, which could deadlock with the drop."""
    end_sessions = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = %s"
    wait_until(lambda: not owner.execute(end_sessions, [SCHEMA]).fetchall())
    owner.execute(f"DROP SCHEMA {SCHEMA} CASCADE")


class Fixture(unittest.TestCase):
    """A new database. `address` has the arguments with which the examples connect to it."""

    def setUp(self):
        if ENGINE == "sqlite":
            folder = self.enterContext(tempfile.TemporaryDirectory())
            self.address = [f"{folder}/app.db", ENGINE_FILE]
        else:
            import psycopg
            owner = self.enterContext(psycopg.connect(server_uri(), autocommit=True))
            owner.execute(f"CREATE SCHEMA {SCHEMA}")
            self.addCleanup(drop_schema, owner)
            self.address = [server_uri(options=f"-c search_path={SCHEMA}", application_name=SCHEMA)]
        self.create_tables()
        self.open_database()

    def open_database(self):
        if ENGINE == "sqlite":
            self.db = sqlite3.connect(self.address[0], isolation_level=None, timeout=100)
            self.db.enable_load_extension(True)
            self.db.load_extension(ENGINE_FILE)
        else:
            import psycopg
            self.db = psycopg.connect(self.address[0], autocommit=True)
        self.addCleanup(self.db.close)

    def create_tables(self):
        self.skein("init")

    def skein(self, *arguments):
        """An installation may have to wait for those of other tests."""
        command = [SKEIN, "--db", self.address[0], "--timeout", "2m", *map(str, arguments)]
        return subprocess.check_output(command, text=True)

    def records(self, *arguments):
        """The command's exit code is 1 if there are none."""
        done = subprocess.run([SKEIN, "--db", self.address[0], "--json", *map(str, arguments)], capture_output=True)
        self.assertIn(done.returncode, {"check": (0, 1, 2), "result": (0, 1, 4, 5)}.get(arguments[0], (0, 1)), done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def start(self, *command, **options):
        process = self.enterContext(
            subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, **options))
        self.addCleanup(process.kill)
        return process

    def query(self, statement, *values):
        return self.db.execute(statement if ENGINE == "sqlite" else statement.replace("?", "%s"), values).fetchall()

    def rows(self, query, *values):
        return self.query("SELECT " + query, *values)

    def value(self, query, *values):
        return self.rows(query, *values)[0][0]
