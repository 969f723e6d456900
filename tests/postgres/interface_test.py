#!/usr/bin/env python3
"""The SQL interface, from psycopg and psql, beside the program skein.

interface_test.py <skein> <file of the server>
"""
import json
import multiprocessing
import os
import re
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path

import psycopg

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.append(str(ROOT / "examples/python"))
from postgres_worker import Worker

SCHEMA = f"interface_{os.getpid()}"
PROGRAM = sys.argv.pop(1)
BARE_SERVER = Path(sys.argv.pop(1)).read_text().strip()
SERVER = f"{BARE_SERVER} options='-c search_path={SCHEMA}'"
SKEIN = [PROGRAM, "--db", SERVER]


def skein(*arguments):
    return subprocess.check_output([*SKEIN, *map(str, arguments)], text=True)


def wait_until(condition):
    """If it never holds, the time limit of the test ends the wait."""
    while not (value := condition()):
        time.sleep(0.01)
    return value


class Fixture(unittest.TestCase):
    def setUp(self):
        self.db = self.connect()
        self.db.execute(f"CREATE SCHEMA {SCHEMA}")
        self.addCleanup(self.db.execute, f"DROP SCHEMA {SCHEMA} CASCADE")
        skein("init")

    def connect(self, server=SERVER, autocommit=True):
        connection = psycopg.connect(server, autocommit=autocommit)
        self.addCleanup(connection.close)
        return connection

    def start(self, *command):
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def rows(self, query, *values):
        return self.db.execute("SELECT " + query, values).fetchall()

    def value(self, query, *values):
        return self.rows(query, *values)[0][0]

    def enqueue(self, payload, options=""):
        return self.value(f"skein_enqueue('q', '{payload}'{options and ', '}{options})")

    def claim(self, visibility="1 hour"):
        rows = self.rows("payload FROM skein_claim('q', 'w', 100, %s)", visibility)
        return [json.loads(payload) for payload, in rows]


class Documentation(Fixture):
    def test_its_blocks_print_in_psql_what_their_comments_say(self):
        page = (ROOT / "src/postgres/sql/functions/interface/README.md").read_text()
        script = "".join(re.findall(r"```sql\n(.*?)```", page, re.DOTALL))
        printed = subprocess.check_output(["psql", "-XqAt", "-v", "ON_ERROR_STOP=1", SERVER],
                                          input=script, text=True)
        self.assertEqual(printed.splitlines(), re.findall(r"-- (.*)", script))

    def test_the_example_works_and_stops(self):
        worker = self.start(sys.executable, ROOT / "examples/python/postgres_worker.py", SERVER)
        skein("enqueue", "emails", '{"to":"ann"}')
        self.value("skein_enqueue('emails', '{}', max_attempts => 1)")
        self.assertEqual(wait_until(lambda: self.value("error FROM skein_result(2)")), "KeyError('to')")
        self.assertIn("delivered", skein("result", 1))
        worker.terminate()
        self.assertEqual(worker.wait(), 0)


class Jobs(Fixture):
    def test_come_in_claim_order_if_they_are_due(self):
        self.enqueue(1)
        self.enqueue(2, "priority => 5")
        self.enqueue(3, "run_at => now() - interval '1 day'")
        self.enqueue(4, "delay => '1 hour'")
        self.enqueue(5, "run_at => now() + interval '1 day'")
        self.enqueue(6, "expires_in => '0'")
        self.assertEqual(self.claim(), [2, 3, 1])

    def test_keep_their_text_headers_and_attempts(self):
        text = r'{"b": 1e300, "a":"\u0000\ud83d\ude00"}'
        self.enqueue(text, """headers => '{"a":"b"}', max_attempts => 7""")
        self.assertEqual(self.rows("payload, headers, max_attempts FROM skein_claim('q', 'w')"),
                         [(text, '{"a":"b"}', 7)])

    def test_have_unique_keys(self):
        first = self.enqueue(1, "unique_key => 'k', unique_while_running => true")
        self.assertEqual(self.enqueue(2, "unique_key => 'k', on_conflict => 'replace_payload'"), first)
        self.assertEqual(self.claim(), [2])
        self.assertEqual(self.enqueue(3, "unique_key => 'k'"), first)
        periodic = self.enqueue(4, "unique_key => 'p', unique_period => '1 hour'")
        self.assertTrue(self.value("skein_ack(id, 'w', attempt) FROM skein_claim('q', 'w')"))
        self.assertEqual(self.enqueue(5, "unique_key => 'p'"), periodic)

    def test_obey_limits_and_pauses(self):
        for number in 1, 2, 3:
            self.enqueue(number, "concurrency_key => 'k', concurrency_limit => 2")
        self.assertEqual(self.claim(), [1, 2])
        skein("pause", "q")
        self.assertTrue(self.value("skein_ack(1, 'w', 1)"))
        self.assertEqual(self.claim(), [])
        skein("resume", "q")
        self.assertEqual(self.claim(), [3])

    def test_obey_stored_settings_and_take_turns(self):
        skein("configure", "q", "--concurrency=3", "--key-concurrency=2", "--rate=1/h", "--burst=4")
        for number, key in enumerate("aaabb", 1):
            self.enqueue(number, f"concurrency_key => '{key}'")
        self.assertEqual(self.claim(), [1, 2, 4])
        self.assertTrue(self.value("skein_ack(1, 'w', 1)"))
        self.assertTrue(self.value("skein_ack(2, 'w', 1)"))
        self.assertEqual(self.claim(), [5])
        skein("configure", "q", "--rate=none")
        self.assertEqual(self.claim(), [3])

    def test_end_only_with_their_fence(self):
        self.enqueue(1, "max_attempts => 2")
        self.claim()
        self.assertEqual(self.value("skein_heartbeat(1, 'w', 1)"), "extended")
        self.assertEqual(self.value("skein_retry(1, 'w', 1, delay => '0')"), "waiting")
        self.assertEqual(self.claim(), [1])
        self.assertEqual(self.rows("skein_ack(1, 'w', 1), skein_fail(1, 'v', 2, ''),"
                                   "skein_retry(1, 'w', 1), skein_heartbeat(1, 'w', 1)"),
                         [(False, False, "stale", "stale")])
        self.assertIsNone(self.value("outcome FROM skein_result(1)"))
        skein("stop", "q", 1)
        self.assertEqual(self.value("skein_heartbeat(1, 'w', 2)"), "stop_requested")
        self.assertEqual(self.value("skein_retry(1, 'w', 2, 'no luck')"), "dead")
        self.assertEqual(self.rows("* FROM skein_result(1)"), [("dead", None, "no luck")])

    def test_can_fail_back_off_or_be_kept(self):
        for number in 1, 2, 3:
            self.enqueue(number)
        self.claim()
        self.rows("skein_fail(1, 'w', 1, 'never'), skein_retry(2, 'w', 1),"
                  "skein_ack(3, 'w', 1, keep_finished => '1 hour')")
        self.assertEqual(self.rows("state FROM skein_jobs ORDER BY id"),
                         self.rows("unnest(ARRAY[skein_dead(), skein_scheduled(), skein_finished()])"))

    def test_share_long_names_with_cpp(self):
        queue = "é" * 500
        self.value("skein_enqueue(%s, '41')", queue)
        self.assertIn(queue, skein("ls", "--json"))
        skein("enqueue", queue, "42")
        self.assertEqual(self.rows("payload FROM skein_claim(%s, 'w', 9)", queue), [("41",), ("42",)])
        self.assertRaisesRegex(psycopg.DataError, "queue: .*1001 bytes.*1000 bytes",
                               self.value, "skein_enqueue(%s, '1')", queue + "x")

    def test_survive_kills_of_python_and_cpp_workers(self):
        def hang(_payload):
            time.sleep(3600)

        def start_python(handle):
            process = multiprocessing.get_context("fork").Process(
                target=lambda: Worker(SERVER, "q", handle, timedelta(seconds=1)).run())
            process.start()
            self.addCleanup(process.join)
            self.addCleanup(process.kill)
            return process

        def start_cpp(*command):
            return self.start(*SKEIN, "work", "q", "--lease", "1s", "--result", "--", *command)

        self.rows("skein_enqueue('q', to_json(n), max_attempts => 20, concurrency_key => (n / 10)::text)"
                  " FROM generate_series(1, 200) AS n")
        victims = [start_python(hang), start_cpp("sleep", "3600")]
        wait_until(lambda: self.value("count(DISTINCT worker) FROM skein_jobs") == 2)
        for left in 150, 100, 50, 0:
            for victim in victims:
                victim.kill()
            victims = [start_python(lambda number: number), start_cpp("cat")]
            wait_until(lambda: self.value("count(*) FROM skein_jobs") <= left)
        results = self.rows("result FROM generate_series(1, 200) AS n, skein_result(n) ORDER BY n")
        self.assertEqual([int(json.loads(text)) for text, in results], list(range(1, 201)))


class Messages(Fixture):
    def claim_messages(self, options=""):
        return dict(self.rows(f"payload, token FROM skein_claim_messages('w', 9{options})"))

    def test_of_a_group_come_one_at_a_time(self):
        self.rows("skein_publish_message('g', 'first'), skein_publish_message('g', 'second')")
        stale = self.claim_messages()["first"]
        self.assertEqual(self.claim_messages(), {})
        self.assertTrue(self.value("skein_extend_message(%s)", stale))
        self.assertTrue(self.value("skein_nack_message(%s)", stale))
        token = self.claim_messages()["first"]
        self.assertFalse(self.value("skein_ack_message(%s)", stale))
        self.assertTrue(self.value("skein_ack_message(%s)", token))
        self.assertTrue(self.value("skein_nack_message(%s, '1 hour')", self.claim_messages()["second"]))
        self.assertEqual(self.claim_messages(), {})

    def test_are_selected_by_priority_key_and_transport(self):
        skein("publish", "--transport", "other", "g", "from C++")
        self.rows("skein_publish_message('a', 'plain'), skein_publish_message('b', 'urgent', 3),"
                  "skein_publish_message('c', 'routed', routing_key => 'eu')")
        for options, payload in [("min_priority => 2", "urgent"), ("routing_keys => '{NULL}'", "plain"),
                                 ("routing_keys => '{eu,eu}'", "routed"), ("prefix => 'other'", "from C++")]:
            claimed = self.claim_messages(", " + options)
            self.assertEqual(list(claimed), [payload])
            self.assertTrue(self.value("skein_ack_message(%s)", claimed[payload]))


class Logs(Fixture):
    def test_a_consumer_resumes_after_its_offset(self):
        first = self.value("skein_publish_event('t', '1', key => 'k')")
        skein("stream", "publish", "t", "2")
        unread = "key, payload FROM skein_read_events('t', skein_open_consumer('t', 'c'))"
        self.assertEqual(self.rows(unread), [("k", "1"), (None, "2")])
        self.assertTrue(self.value("skein_save_offset('t', 'c', %s)", first))
        self.assertFalse(self.value("skein_save_offset('t', 'c', 0)"))
        self.assertEqual(self.rows(unread), [(None, "2")])

    def test_a_listener_gets_what_comes_after_its_start(self):
        skein("notify", "c", "1")
        start = self.value("skein_last_notification('c')")
        self.value("skein_notify('c', '2')")
        self.assertEqual(self.rows("payload FROM skein_read_notifications('c', %s)", start), [("2",)])


class Calls(Fixture):
    def test_join_the_transaction_and_notify_in_its_commit(self):
        sources = set()
        self.db.add_notify_handler(lambda notification: sources.add(notification.payload))
        self.db.execute("LISTEN skein")
        writer = self.connect(BARE_SERVER, autocommit=False)
        for end in writer.rollback, writer.commit:
            for function in "enqueue", "publish_event", "notify":
                writer.execute(f"SELECT {SCHEMA}.skein_{function}('{SCHEMA}', '1')")
            self.assertNotIn(SCHEMA, writer.execute("SHOW search_path").fetchone()[0])
            end()
        self.assertEqual(self.value("count(*) FROM skein_claim(%s, 'w', 9)", SCHEMA), 1)
        expected = {f"{kind} {SCHEMA}" for kind in ("queue", "stream", "channel")}
        wait_until(lambda: self.value("true") and expected <= sources)

    def test_an_open_claim_stops_no_other_worker(self):
        self.db.execute("SET lock_timeout = '5s'")
        slow = self.connect(autocommit=False)
        for _ in "first use of the queue", "later":
            self.rows("skein_enqueue('q', '1') FROM generate_series(1, 200)")
            slow.execute("SELECT FROM skein_claim('q', 'slow', 100)")
            self.assertEqual(len(self.claim()), 100)
            self.enqueue(2, "delay => '1 ms'")
            self.assertEqual(wait_until(self.claim), [2])
            slow.commit()

    def test_an_open_claim_locks_no_key(self):
        self.db.execute("SET lock_timeout = '5s'")
        self.enqueue(1, "concurrency_key => 'k'")
        self.claim()
        self.db.execute("UPDATE skein_job_limits SET look_at = 0; UPDATE skein_sweeps SET swept_at = -1")
        slow = self.connect(autocommit=False)
        slow.execute("SELECT FROM skein_claim('q', 'slow')")
        self.assertTrue(self.value("skein_ack(1, 'w', 1)"))
        slow.commit()
        self.assertEqual(self.value("count(*) FROM skein_job_limits"), 0)

    def test_commits_do_not_deadlock_on_keys(self):
        def write(keys):
            writer = self.connect(autocommit=False)
            for _ in range(20):
                for key in keys:
                    writer.execute("SELECT skein_enqueue('q', '1', concurrency_key => %s)", [key])
                together.wait(60)
                writer.commit()

        together = threading.Barrier(2)
        with ThreadPoolExecutor() as threads:
            list(threads.map(write, ["abcdef", "fedcba"]))
        self.assertEqual(len(self.claim()), 6)

    def test_a_claim_and_a_result_refuse_an_old_snapshot(self):
        self.db.execute("SET default_transaction_isolation = 'repeatable read'")
        self.enqueue(1)
        self.assertRaisesRegex(psycopg.DataError, "read committed", self.claim)
        self.assertRaisesRegex(psycopg.DataError, "read committed", self.value, "skein_result(1)")

    def test_name_a_bad_argument(self):
        calls = [("queue", "skein_enqueue(NULL, '1')"), ("payload", "skein_enqueue('q', NULL)"),
                 ("payload", "skein_enqueue('q', '[1e999]')"),
                 ("payload", f"skein_notify('c', '{'[' * 129}{']' * 129}')"),
                 ("unique_key", "skein_enqueue('q', '1', on_conflict => 'skip')"),
                 ("concurrency_key", "skein_enqueue('q', '1', concurrency_limit => 2)"),
                 ("worker", "skein_claim('q', NULL)"), ("max_count", "skein_claim('q', 'w', 1001)"),
                 ("visibility", "skein_heartbeat(1, 'w', 1, '-1 s')"), ("attempt", "skein_ack(1, 'w', NULL)"),
                 ("priority", "skein_publish_message('g', '', 5)"), ("token", "skein_ack_message('x')"),
                 ("prefix", "skein_claim_messages('w', prefix => 'x; DROP')"),
                 ("max_count", "skein_read_events('t', 0, 0)")]
        for option in ["priority => NULL", "max_attempts => 0", "run_at => 'infinity'",
                       "run_at => now(), delay => '1 s'", "headers => '[]'", """headers => '{"a":1}'""",
                       "on_conflict => 'x', unique_key => 'k'", "unique_period => '0', unique_key => 'k'",
                       "concurrency_limit => 0, concurrency_key => 'k'"]:
            calls.append((option.split()[0], f"skein_enqueue('q', '1', {option})"))
        for argument, call in calls:
            with self.subTest(call):
                self.assertRaisesRegex(psycopg.DataError, f"^{argument}: ", self.value, call)
        self.assertRaises(psycopg.DataError, self.enqueue, r'"\ud800"')
        self.assertEqual(self.enqueue("[" * 128 + "]" * 128), 1)


unittest.main()
