"""What earlier releases call and offer must still exist; see fixture.py and conformance/upgrade/README.md.

If SKEIN_STORE_RELEASE names a folder, this first stores the interface of the build there.
"""
import contextlib
import hashlib
import json
import os
import re
import sqlite3
import unittest
from pathlib import Path

from fixture import ENGINE, LIBRARY_WAY, ROOT, Fixture, stored_by_releases
from intended_breaks import LOST_FACTS, REFUSED_RELEASES
from newer_release import SCRIPTS, column_of, revision_name

FILE_NAME = f"{ENGINE}_interface.json"

# Each command finds what the earlier ones have left.
JSON_COMMANDS = [
    "enqueue q 1 2 --attempts 1 --header a=b --expires 1d", "claim q --lease 1h", "stop 1", "jobs q",
    "work q --until-empty -- false", "dead ls q", "dead errors q", "result 2", "enqueue q 3 --after 1", "show 3", "why 3",
    "enqueue q 4", "change 4 --set-priority 1", "cancel 3", "signal s",
    "configure q --concurrency 9 --key-concurrency 9 --rate 9/s --max-jobs 9 --max-bytes 99 --max-dead-letters 9",
    "publish g 1", "group ls", "group show g", "notify c 1", "stream publish t 1 --event-key k", "stream read t",
    "stream tail t --consumer c -n 1", "stream consumers t", "stream prune t --passed --dry-run",
    "schedule add s q @yearly --zone UTC --missed skip --expires 1d --runs 9", "schedule fire s", "schedule ls", "schedule next",
    "cron @daily", "workers", "ls", "info", "stats", "check --max-dead 0", "prune",
    "schema", "backup <copy>", "group repair",
    "publish h 1 2", "group work --until-empty --backoff 10000d -- false", "group show h", "group skip h 2",
    "group unpark g", "dead redrive --queue harel --all", "dead purge --queue harel --all --yes",
    "enqueue r 5", "work r --until-empty --result -- echo 6", "result 7"]

# Some metrics appear only beside an overdue schedule, or a backlog that is too large to count.
BACKLOG = """
UPDATE _skein_schedules SET next_fire_at = 0;
WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT 110000)
INSERT INTO _honker_live (queue, payload) SELECT 'large', n FROM numbers;
SELECT count(skein_publish_message('large', payload)) FROM _honker_live WHERE id % 5 = 0"""

JSON_TYPES = {bool: "a boolean", int: "a number", float: "a number", str: "a string", list: "an array",
              dict: "an object", type(None): "null"}

FILE_FACTS = """
SELECT format('function %s with %d arguments', name, narg) FROM pragma_function_list
WHERE name GLOB 'skein_*' OR name GLOB 'honker_*'
UNION SELECT format('column %d of %s is %s', c.cid, m.name, c.name)
FROM pragma_module_list m, pragma_table_info(m.name) c WHERE m.name GLOB 'skein_*'
UNION SELECT format('%s has version %d', name, version) FROM _skein_meta WHERE name NOT GLOB 'revision *'
UNION SELECT format('an insert into %s needs %s', t.name, (SELECT group_concat(name) FROM pragma_table_info(t.name)
    WHERE "notnull" AND dflt_value IS NULL)) FROM sqlite_schema t WHERE type = 'table'"""

SERVER_FACTS = """
SELECT format('function %s(%s) returns %s', proname, pg_get_function_identity_arguments(oid), pg_get_function_result(oid))
FROM pg_proc WHERE pronamespace = current_schema()::regnamespace AND proname = ANY ('{<documented>}')
UNION SELECT format('%s accepts programs from version %s', name, min_version) FROM skein_parts
UNION SELECT format('an insert into %s needs %s', relname, ARRAY(SELECT attname FROM pg_attribute
    WHERE attrelid = c.oid AND attnum > 0 AND attnotnull AND NOT atthasdef AND attidentity = '' ORDER BY 1))
FROM pg_class c WHERE relnamespace = current_schema()::regnamespace AND relkind = 'r'"""


def digest_of(sql):
    return hashlib.sha256("".join(re.sub(r"--.*", "", sql).split()).encode()).hexdigest()[:16]


def text_of_script(script):
    """A script continues in the folder of the same name."""
    return "".join(file.read_text() for file in [script, *sorted(script.with_suffix("").glob("*.sql"))])


def facts_of_migrations():
    """A released migration must not change, because databases that it has converted will not run it again."""
    files = (ROOT / "src" / ENGINE / "sql/migrations").glob("*.sql")
    return {f"the migration {file.name} has the digest {digest_of(file.read_text())}" for file in files}


def members_of(value):
    """The path and the type of each member, such as "holds.name is a string"."""
    if isinstance(value, list):
        return {member for element in value for member in members_of(element)}
    if isinstance(value, dict):
        return ({f"{name} is {JSON_TYPES[type(value[name])]}" for name in value} |
                {f"{name}.{member}" for name in value for member in members_of(value[name])})
    return set()


def named_values(value):
    """The members at any depth, except inside of the user's own data."""
    if isinstance(value, list):
        for element in value:
            yield from named_values(element)
    elif isinstance(value, dict):
        for name, member in value.items():
            is_users = name in ("payload", "headers", "result", "value")
            yield name, "" if is_users else member
            if not is_users:
                yield from named_values(member)


def documented_members(line):
    """The names in the rows that the manual's table of JSON has for a command line."""
    section = (ROOT / "examples/reference/command.md").read_text().partition("## JSON")[2].partition("\n## ")[0]
    names = set()
    for commands, members in re.findall(r"(?m)^\| (.*) \| (.*) \|$", section):
        if any(f"{line} ".startswith(f"{command} ") for command in re.findall("`(.*?)`", commands)):
            names.update(re.findall("`(.*?)`", members), *map(documented_members, re.findall("those of `(.*?)`", members)))
    return names


def queries_of_build():
    embedded = Path(LIBRARY_WAY).parents[1] / "embedded"
    for header in re.findall(r'#include "(.*)"', (embedded / ENGINE / "sql/all_queries.hpp").read_text()):
        yield from re.findall(r'\{"([\w/]+)", R"sql\((.*?)\)sql"', (embedded / header).read_text(), re.DOTALL)


class ReleasedInterface(Fixture):
    """A new database stands for an upgraded one, because upgrade_test.cpp shows that their schemas are equal."""

    maxDiff = None

    def create_tables(self):
        if ENGINE == "sqlite":  # with all optional triggers
            with contextlib.closing(sqlite3.connect(self.address[0])) as file:
                file.executescript(f"BEGIN; {self.skein('schema')} ANALYZE sqlite_schema; COMMIT")
        super().create_tables()

    def prepared(self, query):
        """Prepares a query of the library. On a server, returns the types that it sends and receives."""
        if ENGINE == "sqlite":
            self.db.execute("CREATE TEMP TABLE IF NOT EXISTS _skein_events (last, watches_drops)")
            self.db.execute("CREATE TEMP TABLE IF NOT EXISTS _skein_drops (id, queue, payload)")
            query = re.sub(r"IN (\?\d+)", r"IN (\1)", query).replace("<table>", "_honker_live")
            count = max(map(int, re.findall(r"\?(\d+)", query)), default=0)
            self.db.execute("EXPLAIN " + query, [None] * count).close()
            return ""
        self.assertEqual(self.db.pgconn.prepare(b"", query.encode()).error_message, b"")
        types = self.db.pgconn.describe_prepared(b"")
        columns = [f"{types.fname(number).decode()} {types.ftype(number)}" for number in range(types.nfields)]
        return f"{list(map(types.param_type, range(types.nparams)))} -> {', '.join(columns)}"

    def parts(self):
        """The revision and the digest of each script or module. A new one counts as a change of the first."""
        if ENGINE == "sqlite":
            sources = {revision_name(script): text_of_script(script) for script in SCRIPTS}
            first, table = "revision of versions", "_skein_meta"
        else:
            sources = dict(re.findall(r'-- The module "(.*?)"(.*?)INSERT INTO skein_parts', self.skein("schema"), re.DOTALL))
            first, table = "common", "skein_parts"
        sources[first] += " ".join(sources)
        versions = dict(self.rows(f"name, version FROM {table}"))
        return {name: [versions.get(name, 0), digest_of(source)] for name, source in sources.items()}

    def facts_of_command(self):
        manual = self.skein("man").replace("\\-", "-").partition(".SH SYNOPSIS\n.B ")[2]
        for section in manual.split("\n.SS "):  # the first one has the options that all commands share
            command = section.partition(" [")[0]
            yield f"{command}: exists"
            for names in re.findall(r"^\.B (-\S+)", section, re.MULTILINE):
                yield from (f"{command}: option {name}" for name in names.split(","))
        self.value("""skein_report('w', '{"queue":"q"}')""")
        self.value("skein_lock_acquire('l', 'w', 3600)")
        self.rows("* FROM skein_rate_limit_try('l', 9, 3600)")
        for line in JSON_COMMANDS:
            yield from self.facts_of_json(line)

    def records_of(self, line):
        records = self.records(*line.replace("<copy>", self.address[0] + ".copy").split())
        documented = documented_members(line)
        for name, value in named_values(records):
            with self.subTest("the conventions of JSON", command=line, member=name):
                self.assertIn(name, documented)
                self.assertIsNotNone(value)
                self.assertEqual(name.endswith("_at"), bool(re.match(r'\[?"[-\d]{10}T[:\d]{8}Z"', json.dumps(value))))
                self.assertEqual("estimat" in name, name == "estimated" and isinstance(value, list))
                if name.startswith("is_"):
                    self.assertIsInstance(value, bool)
        return records

    def facts_of_json(self, line):
        records = self.records_of(line)
        return {f"skein {line}: member {name}" for name in members_of(records)}

    def facts_of_workflow(self):
        """Only a C++ handler can store steps and progress, so this writes their rows."""
        job = self.value("skein_enqueue('w', '7')")
        self.rows("* FROM skein_claim('w', 'w')")
        self.db.executescript(f"""
            INSERT INTO _skein_jobs (id, queue, progress, progress_text) VALUES ({job}, 'w', 0.5, 'half');
            INSERT INTO _skein_steps (job_id, number, kind, name, began_at, ended_at, deadline, value)
            VALUES ({job}, 1, 'step', 's', 1, 2, NULL, CAST('8' AS BLOB)), ({job}, 2, 'signal', 't', 2, NULL, 3, NULL)""")
        yield from self.facts_of_json(f"show {job}")
        yield from self.facts_of_json("configure w --keep-finished 1h")
        self.value("skein_ack(?, 'w', 1)", job)
        yield from self.facts_of_json("jobs w --state finished")

    def facts_of_claims(self):
        self.skein("enqueue", "c", 1)
        job = self.value("skein_enqueue('c', '2')")
        self.skein("enqueue", "c", 3, "--after", job)
        self.skein("claim", "c")
        self.skein("pause", "c")
        for line in f"extend c:{job - 1}:1:shell 1h", f"retry c:{job - 1}:1:shell", "jobs c", "search --queue c", "info c":
            yield from self.facts_of_json(line)

    def facts_of_metrics(self):
        self.db.executescript(f"BEGIN; {BACKLOG}; COMMIT")
        metrics = self.skein("metrics", "--max-dead", 0)
        yield from re.findall(r"# (TYPE .*)", metrics)
        yield from ("metric " + re.sub(r'=".*?"', "", series) for series in re.findall(r"(?m)^(skein.*) ", metrics))

    def facts(self):
        if ENGINE == "sqlite":
            return {*column_of(self.db, FILE_FACTS), *self.facts_of_command(), *self.facts_of_workflow(),
                    *self.facts_of_claims(), *self.facts_of_metrics()}
        documented = re.findall(r"(skein_\w+)\(", (ROOT / "examples/reference/sql.md").read_text())
        return set(column_of(self.db, SERVER_FACTS.replace("<documented>", ",".join(documented))))

    def test_nothing_that_a_release_needs_or_offers_has_changed(self):
        facts, parts = self.facts() | facts_of_migrations(), self.parts()
        queries = {name: [query, self.prepared(query)] for name, query in queries_of_build()}
        if folder := os.environ.get("SKEIN_STORE_RELEASE"):
            interface = {"facts": sorted(facts), "parts": parts, "queries": queries}
            Path(folder, FILE_NAME).write_text(json.dumps(interface, indent=1) + "\n")
        not_built = tuple(name for name in ("skein move:", "skein web:") if f"{name} exists" not in facts)
        for release, text in stored_by_releases(FILE_NAME).items():
            stored = json.loads(text)
            lost = [fact for fact in stored["facts"] if fact not in facts and not fact.startswith(not_built)]
            if release in REFUSED_RELEASES[ENGINE]:
                lost = [fact for fact in lost if not re.match("|".join(LOST_FACTS), fact)]
                stored |= {"parts": {}, "queries": {}}
            with self.subTest("these no longer hold", release=release):
                self.assertEqual(lost, [])
            for name, (version, digest) in stored["parts"].items():
                with self.subTest(name, release=release):
                    self.assertTrue(parts[name][1] == digest or parts[name][0] > version,
                                    "its SQL has changed, so it needs a higher revision or version")
            for name, (query, types) in stored["queries"].items():
                with self.subTest(name, release=release):
                    self.assertEqual(self.prepared(query), types)


unittest.main()
