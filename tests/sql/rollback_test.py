"""A release uses a database of another one, or refuses it; see fixture.py.

`./cmake/dev rollback` sets SKEIN_PREVIOUS_BUILD to the build folder of a real earlier release.
"""
import contextlib
import os
import re
import sqlite3
import subprocess
import tempfile
import unittest

from fixture import ENGINE, ENGINE_FILE, SCHEMA, SKEIN, Fixture, stored_by_releases
from intended_breaks import REFUSED_RELEASES
from newer_release import column_of, imitate_newer_release, schema_of

PREVIOUS_BUILD = os.environ.get("SKEIN_PREVIOUS_BUILD")
PREVIOUS = f"{PREVIOUS_BUILD}/src/command/skein"
PREVIOUS_EXTENSION = f"{PREVIOUS_BUILD}/src/extension/skein.so"
IS_PREVIOUS_REFUSED = PREVIOUS_BUILD and not REFUSED_RELEASES[ENGINE].isdisjoint(
    subprocess.check_output([PREVIOUS, "--version"], text=True).split())

USES_OF_EVERY_FEATURE = [
    "init", "enqueue q 1", "claim q", "work q --until-empty -- true", "pause q", "configure q --concurrency 1",
    "signal s", "dead redrive --queue q --all", "publish g 1", "publish g 1 --transport another", "stream publish t 1",
    "notify c 1", "schedule add s q @daily --zone UTC", "lock run l -- true", "prune",
    "ls", "jobs q", "group ls", "stream read t", "schedule ls", "workers"]


class Releases(Fixture):
    """Uses only commands that the previous release has too."""

    def call(self, program, line, codes=(0,)):
        done = subprocess.run([program, "--db", self.address[0], "--timeout=2min", *line.split()],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)
        self.assertIn(done.returncode, codes, f"{program} {line}: {done.stderr}")
        return done.stderr if done.returncode else done.stdout

    def leave_work(self, program):
        for line in ["enqueue q 1 --attempts 1 --header a=b", "work q --until-empty -- false",
                     "enqueue q 2 --unique-payload --priority 1", "enqueue q 3 --delay 1h --priority=-1", "pause q",
                     "publish g a b --header a=b", "stream publish t 4", "notify c 5", "schedule add s ticks @yearly 6 --zone UTC"]:
            self.call(program, line)

    def finish_work(self, program):
        for line in ["init", "ls", "stats", "metrics", "jobs q", "dead ls q", "group ls", "schedule ls"]:
            self.call(program, line)
        self.assertIn("skipped", self.call(program, "enqueue q 2 --unique-payload --json"))
        self.call(program, "claim q", codes=[1])
        for line in ["resume q", "change --queue q --all --delay 0", "dead redrive --queue q --all", "schedule fire s", "schedule rm s",
                     "lock run l -- true", "prune"]:
            self.call(program, line)
        self.assertEqual(self.call(program, "work q --until-empty -- cat"), "213")
        self.assertEqual(self.call(program, "work ticks --until-empty -- cat"), "6")
        self.assertEqual(self.call(program, "group work --until-empty -- cat"), "ab")
        self.assertEqual(self.call(program, "stream tail t --consumer c -n 1"), "4\n")

    def pass_job_through_extension(self, extension):
        with contextlib.closing(sqlite3.connect(self.address[0], isolation_level=None)) as db:
            db.enable_load_extension(True)
            db.load_extension(extension)
            db.execute("SELECT honker_bootstrap()").fetchall()
            db.execute("SELECT skein_transport_bootstrap()").fetchall()
            [[job]] = db.execute("SELECT honker_enqueue('sql', '1', NULL, NULL, 0, 3, NULL)")
            db.execute("SELECT honker_claim_batch('sql', 'w', 1, 600)").fetchall()
            self.assertEqual(db.execute("SELECT honker_ack(?, 'w')", [job]).fetchall(), [(1,)])

    def contents(self):
        tables = column_of(self.db, "SELECT name FROM sqlite_schema WHERE type = 'table'" if ENGINE == "sqlite" else
                           "SELECT tablename FROM pg_tables WHERE schemaname = current_schema()")
        return schema_of(self.db) | {f"{table} {row}" for table in tables for row in self.rows(f"* FROM {table}")}

    def expect_refusals(self):
        before = self.contents()
        for line in USES_OF_EVERY_FEATURE:
            with self.subTest(line):
                self.assertIn("Install that version of skein", self.call(PREVIOUS, line, codes=[3]))
        if ENGINE == "sqlite":
            self.assertRaisesRegex(sqlite3.Error, "initialization.*version", self.pass_job_through_extension, PREVIOUS_EXTENSION)
        self.assertEqual(before ^ self.contents(), set())


class ImitatedNewerRelease(Releases):
    def test_work_continues_and_the_newer_schema_stays(self):
        self.leave_work(SKEIN)
        imitate_newer_release(self.db)
        upgraded = schema_of(self.db)
        self.finish_work(SKEIN)
        if ENGINE == "sqlite":
            self.pass_job_through_extension(ENGINE_FILE)
            self.skein("init")
            self.assertNotIn("altered_index", [finding["kind"] for finding in self.records("check")])
        self.assertEqual(upgraded ^ schema_of(self.db), set())
        self.skein("publish", "g", "1", "--transport", "another")
        self.assertEqual(upgraded - schema_of(self.db), set())

    def test_an_incompatible_schema_is_refused_without_a_change(self):
        self.db.execute("UPDATE _skein_meta SET version = version + 1" if ENGINE == "sqlite" else
                        "UPDATE skein_parts SET version = version + 1, min_version = version + 1")
        upgraded = schema_of(self.db)
        for line in ["init", "enqueue q 1", "jobs q", "publish g 1", "work q -- true"]:
            self.assertIn("Install that version of skein", self.call(SKEIN, line, codes=[3]))
        if ENGINE == "sqlite":
            self.assertRaisesRegex(sqlite3.Error, "version", self.pass_job_through_extension, ENGINE_FILE)
        self.assertEqual(upgraded ^ schema_of(self.db), set())

    @unittest.skipIf(ENGINE == "sqlite", "it needs a server")
    def test_a_move_and_the_script_of_the_schema_are_refused(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        server = self.address[0]
        with self.subTest("from a newer file"):
            self.address[0] = f"{folder}/newer.db"
            self.skein("init")
            with contextlib.closing(sqlite3.connect(self.address[0], isolation_level=None)) as file:
                file.execute("REPLACE INTO _skein_meta VALUES ('revision of steps', 1000)")
            self.assertIn("a newer skein", self.call(SKEIN, f"move {server}", codes=[3]))
            self.skein("enqueue", "q", "1")
        self.address[0] = server
        self.db.execute("UPDATE skein_parts SET version = version + 1 WHERE name = 'locks'")
        self.assertIn("a newer skein", self.call(SKEIN, f"move {folder}/new.db", codes=[3]))
        self.assertRaisesRegex(Exception, 'a newer skein .* "locks"', self.db.execute, self.skein("schema"))
        self.skein("enqueue", "q", "1")


class StoredReleases(Releases):
    """Each test runs on the stored database of every release."""

    def create_tables(self):
        """`each_release` does that."""

    def each_release(self):
        for release, dump in stored_by_releases(f"{ENGINE}.sql").items():
            if ENGINE == "sqlite":
                self.address[0] = f"{self.enterContext(tempfile.TemporaryDirectory())}/app.db"
                subprocess.run(["sqlite3", self.address[0]], input=dump.encode(errors="surrogateescape"), check=True,
                               stdout=subprocess.DEVNULL)
            else:
                self.db.execute(f"DROP SCHEMA {SCHEMA} CASCADE;" + re.sub(r"\bskein_stored\b", SCHEMA, dump))
            self.open_database()
            yield release

    def expect_stored_work(self):
        self.assertEqual(len(self.records("jobs", "limited")), 5)
        self.assertEqual(len(self.records("dead", "ls", "ended")), 1)
        self.assertEqual(len(self.records("schedule", "ls")), 3)

    def test_the_command_upgrades_it(self):
        for release in self.each_release():
            with self.subTest(release):
                if release.startswith("0.") or release == "1.0.0-rc.1":
                    self.assertIn("init`", self.call(SKEIN, "ls", codes=[3]))
                self.call(SKEIN, "init")
                self.expect_stored_work()

    @unittest.skipUnless(ENGINE == "sqlite", "it needs a file")
    def test_the_extension_upgrades_it(self):
        for release in self.each_release():
            with self.subTest(release):
                if release.startswith("0."):
                    self.assertRaisesRegex(sqlite3.Error, "honker_bootstrap", self.value, "skein_enqueue('q', '1')")
                self.value("honker_bootstrap()")
                self.expect_stored_work()
                self.pass_job_through_extension(ENGINE_FILE)

    @unittest.skipIf(ENGINE == "sqlite", "it needs a server")
    def test_a_killed_script_changes_nothing_and_a_whole_one_upgrades_it(self):
        script = self.skein("schema", "--transport=harel", "--transport=second")
        killed = script.replace("-- The module", "PERFORM pg_terminate_backend(pg_backend_pid());\n-- The module", 1)
        for release in self.each_release():
            with self.subTest(release):
                before = self.contents()
                self.assertRaisesRegex(Exception, "terminating connection", self.db.execute, killed)
                self.open_database()
                self.assertEqual(before ^ self.contents(), set())
                self.db.execute(script)
                self.expect_stored_work()


@unittest.skipUnless(IS_PREVIOUS_REFUSED, "./cmake/dev rollback runs it if the previous release is refused")
class NewDatabase(Releases):
    def create_tables(self):
        """Each test does that."""

    def test_refuses_the_previous_release(self):
        self.skein("init")
        self.expect_refusals()

    @unittest.skipUnless(ENGINE == "sqlite", "it needs a file")
    def test_refuses_it_even_with_only_a_transport(self):
        self.skein("publish", "g", "1")
        self.expect_refusals()


@unittest.skipUnless(PREVIOUS_BUILD, "./cmake/dev rollback runs it")
class PreviousRelease(Releases):
    def create_tables(self):
        self.call(PREVIOUS, "init")

    @unittest.skipUnless(IS_PREVIOUS_REFUSED, "it runs beside this version")
    def test_is_refused_after_the_upgrade_and_its_work_is_finished(self):
        self.leave_work(PREVIOUS)
        self.skein("init")
        self.expect_refusals()
        self.finish_work(SKEIN)

    @unittest.skipIf(IS_PREVIOUS_REFUSED, "it cannot run beside this version")
    def test_each_release_finishes_the_work_of_the_other(self):
        self.leave_work(PREVIOUS)
        self.finish_work(SKEIN)
        self.leave_work(SKEIN)
        upgraded = schema_of(self.db)
        self.finish_work(PREVIOUS)
        if ENGINE == "sqlite":
            self.pass_job_through_extension(PREVIOUS_EXTENSION)
        self.leave_work(PREVIOUS)
        self.assertEqual(upgraded - schema_of(self.db), set())
        self.finish_work(SKEIN)


unittest.main()
