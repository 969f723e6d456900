"""What only the SQL interface of a server has; see fixture.py."""
import contextlib
import json
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

import psycopg

from fixture import ROOT, SCHEMA, Fixture, server_uri, wait_until


def pass_a_second(connection):
    """Returns the server's time afterwards. The SQL interface has no clock that a test could set."""
    return connection.execute("SELECT extract(epoch FROM clock_timestamp()) FROM pg_sleep(1)").fetchone()[0]


class Server(Fixture):
    def connect(self, server=None):
        connection = psycopg.connect(server or self.address[0])
        self.addCleanup(connection.close)
        return connection

    def enqueue(self, payload, options=""):
        return self.value(f"skein_enqueue('q', '{payload}'{options and ', '}{options})")

    def claim(self):
        return [json.loads(payload) for payload, in self.rows("payload FROM skein_claim('q', 'w', 100)")]

    @contextlib.contextmanager
    def blocking(self, query, statement):
        """Makes `query` wait for a transaction that has run `statement`, and that commits after the block.

        Yields the connection of that transaction, and a future for the value of the query.
        """
        holder, observer = self.connect(), self.connect()
        holder.execute(statement)
        blockers = f"SELECT pg_blocking_pids({self.db.info.backend_pid})"
        with ThreadPoolExecutor() as threads, holder:
            answer = threads.submit(self.value, query)
            wait_until(lambda: holder.info.backend_pid in observer.execute(blockers).fetchone()[0])
            yield holder, answer

    def test_an_enqueue_takes_named_arguments(self):
        self.enqueue(1)
        self.enqueue(2, "5")
        self.enqueue(3, "run_at => now() - interval '1 day'")
        self.enqueue(4, "delay => '1 hour'")
        self.enqueue(5, "expires_in => '0'")
        first = self.enqueue(6, "unique_key => 'k', unique_holds_while_running => true")
        self.assertEqual(self.enqueue(7, "unique_key => 'k', unique_replaces_payload => true"), first)
        self.assertEqual(self.claim(), [2, 3, 1, 7])
        self.assertEqual(self.enqueue(8, "unique_key => 'k'"), first)
        for option in ["priority => NULL", "max_attempts => 0", "run_at => 'infinity'", "headers => '[]'",
                       "unique_period => '0', unique_key => 'k'", "concurrency_limit => 0, concurrency_key => 'k'"]:
            self.assertRaisesRegex(psycopg.DataError, "^" + option.split()[0], self.enqueue, 1, option)

    def test_json_arguments_may_have_any_of_three_types(self):
        for kind in "text", "json", "jsonb":
            value, options = f"'[1]'::{kind}", f"'{{}}'::{kind}"
            self.rows(f"skein_enqueue('q', {value}), skein_enqueue('q', {value}, {options}),"
                      f"skein_enqueue('q', '[1]', {options}),"
                      f"skein_ack(0, 'w', 1, {value}, {options}), skein_notify('c', {value}, {options})"
                      f"FROM skein_enqueue_many('q', {value}, {options})")
            self.assertCountEqual(self.claim(), [[1], [1], [1], 1])

    def test_the_other_forms_of_0_3_are_refused(self):
        for call in ["skein_claim('q', 'w', 1, '60')", "skein_claim('q', 'w', visibility => '1 hour')",
                     "leased_until FROM skein_claim('q', 'w')", "created_at FROM skein_read_events('t')",
                     "skein_heartbeat(1, 'w', 1, interval '1 min')", "skein_retry(1, 'w', 1, '', '0')",
                     "skein_ack(1, 'w', 1, '7', NULL)", "skein_publish_message('g', 'm', 3)",
                     "skein_nack_message('harel/1/w', '1 hour')"]:
            self.assertRaisesRegex(psycopg.Error, "^options: |does not exist", self.value, call)

    def test_a_qualified_call_leaves_the_search_path_alone(self):
        writer = self.connect(server_uri())
        for call in ["enqueue('q', '1')", "enqueue('q', '2', '{}'::jsonb)", "notify('c', '1')", "next_claim_in()",
                     "scheduler_add('s', 'q', 'CRON_TZ=Asia/Tokyo @daily', '1')"]:
            writer.execute(f"SELECT {SCHEMA}.skein_{call}")
        self.assertNotIn(SCHEMA, writer.execute("SHOW search_path").fetchone()[0])
        self.assertEqual(writer.execute("SHOW timezone").fetchone(), self.db.execute("SHOW timezone").fetchone())
        writer.commit()
        self.assertEqual(self.claim(), [1, 2])

    def test_the_first_occurrence_of_a_schedule_is_that_of_the_library(self):
        for name, stride in ("plain", 5), ("zoned", 20), ("zoned-dst", 1):
            for case in json.loads((ROOT / f"tests/core/cron/{name}.json").read_text())[::stride]:
                self.rows("set_config('timezone', ?, false)", case["zone"] if name == "plain" else "UTC")
                prefix = "" if name == "plain" else f"CRON_TZ={case['zone']} "
                for after, expected in zip([case["from"], *case["next"][:1]], case["next"]):
                    first = self.value("first_at FROM _skein_read_cron(?, ?, ?)", prefix + case["expr"], after, not prefix)
                    self.assertEqual(first, expected, case)

    def test_a_claim_works_in_a_session_that_reads_no_nulls_in_arrays(self):
        self.db.execute("SET array_nulls = off")
        self.enqueue(1)
        self.enqueue(2, "concurrency_key => 'k'")
        self.assertEqual(self.claim(), [1, 2])
        self.assertEqual(self.claim(), [])

    def test_an_open_claim_stops_no_other_worker(self):
        self.db.execute("SET lock_timeout = '5s'")
        slow = self.connect()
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
        slow = self.connect()
        slow.execute("SELECT FROM skein_claim('q', 'slow')")
        self.assertTrue(self.value("skein_ack(1, 'w', 1)"))
        slow.commit()
        self.assertEqual(self.value("count(*) FROM skein_job_limits"), 0)

    def enqueue_unwatched(self, dependency):
        """A transaction with its own snapshot leaves it to a review to mark the dependency."""
        with self.db.transaction():
            self.db.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
            return self.value("skein_enqueue('q', '2', ?::text)", json.dumps({"after": [dependency]}))

    def test_a_job_follows_a_dependency_that_is_older_than_the_records_of_drops(self):
        self.enqueue(1)
        self.claim()
        self.db.execute("INSERT INTO skein_dropped_jobs VALUES (100), (2000000)")
        self.enqueue_unwatched(1)
        self.value("skein_ack(1, 'w', 1)")
        self.assertEqual(self.claim(), [2])

    def test_a_wait_for_a_result_finds_that_an_unwatched_dependency_has_failed(self):
        job = self.enqueue_unwatched(self.enqueue(1))
        self.value("skein_cancel_job(1)")
        self.records("result", job, "--wait", "1s")
        self.assertEqual(self.value("outcome FROM skein_result(?)", job), "dead")

    def test_the_dependents_of_a_locked_job_delay_no_other_dependent(self):
        self.enqueue(1)
        self.enqueue(2)
        self.claim()
        self.connect().execute("SELECT skein_ack(1, 'w', 1)")
        self.rows("""skein_enqueue('q', '3', '{"after": [1]}') FROM generate_series(1, 500)""")
        self.enqueue(4, """'{"after": [2]}'""")
        self.value("skein_ack(2, 'w', 1)")
        self.assertEqual(self.claim() + self.claim(), [4])

    def test_a_lowered_limit_applies_to_a_key_that_a_transaction_keeps(self):
        enqueue = "skein_enqueue('q', '1', concurrency_key => 'k', concurrency_limit => 9)"
        self.rows(enqueue + " FROM generate_series(1, 3)")
        keeper = self.connect()
        keeper.execute(f"SELECT {enqueue}")
        keeper.execute("SET CONSTRAINTS ALL IMMEDIATE")
        self.value("""skein_replace_key_settings('q', 'k', '{"concurrency": 1}')""")
        self.assertEqual(self.claim(), [1])
        keeper.commit()
        self.assertEqual(self.claim(), [])
        self.value("skein_ack(1, 'w', 1)")
        self.assertEqual(self.claim(), [1])

    def test_commits_do_not_deadlock_on_keys(self):
        def write(keys):
            writer = self.connect()
            for _ in range(20):
                for key in keys:
                    writer.execute("SELECT skein_enqueue('q', '1', concurrency_key => %s)", [key])
                together.wait(60)
                writer.commit()

        together = threading.Barrier(2)
        with ThreadPoolExecutor() as threads:
            list(threads.map(write, ["abcdef", "fedcba"]))
        self.assertEqual(len(self.claim()), 6)

    def test_many_jobs_lock_their_unique_keys_in_sorted_order(self):
        both = """count(*) FROM skein_enqueue_many('q', '[1, 2]', '[{"unique_key":"b"}, {"unique_key":"a"}]')"""
        with self.blocking(both, "SELECT skein_enqueue('q', '3', unique_key => 'a')") as (holder, count):
            holder.execute("SELECT skein_enqueue('q', '4', unique_key => 'b')")
        self.assertEqual(count.result(), 2)
        self.assertEqual(self.claim(), [3, 4])

    def test_changes_of_settings_do_not_deadlock_with_the_commits_of_other_keys(self):
        tenants = {"a": self.connect(), "b": self.connect()}
        for (key, tenant), other_key in zip(tenants.items(), "ba"):
            tenant.execute("SET lock_timeout = '5s'")
            tenant.execute("""SELECT skein_replace_key_settings('q', %s, '{"concurrency":2}')""", [key])
            tenant.execute("SELECT skein_enqueue('q', '1', concurrency_key => %s) FROM generate_series(1, 3)", [other_key])
        for tenant in tenants.values():
            tenant.commit()
        self.assertEqual(len(self.claim()), 4)

    def test_a_call_that_another_overtakes_still_gets_a_permit_of_the_burst(self):
        take_permit = """is_taken FROM skein_rate_limit_try('r', 1, 3600, '{"burst": 2}')"""
        with self.blocking(take_permit, "LOCK TABLE skein_paced_limits") as (holder, is_taken):
            self.assertEqual(holder.execute("SELECT " + take_permit).fetchall(), [(True,)])
        self.assertTrue(is_taken.result())
        self.assertFalse(self.value(take_permit))

    def test_a_permit_counts_in_the_window_in_which_its_call_began(self):
        take_permit = "is_taken FROM skein_rate_limit_try('r', 1, 1)"
        with self.blocking(take_permit, "LOCK TABLE skein_rate_windows") as (holder, is_taken):
            end_of_wait = pass_a_second(holder)
        self.assertTrue(is_taken.result())
        self.assertLessEqual(self.value("starts_at + 1 FROM skein_rate_windows WHERE taken > 0"), end_of_wait)

    def test_the_ttl_of_a_lock_counts_from_the_end_of_a_wait(self):
        for call in "skein_lock_acquire('l', 'ann', 3600)", "skein_lock_renew('l', 'ann', 3600)":
            for end in "ROLLBACK", "COMMIT":
                with self.subTest(call, end=end):
                    with self.blocking(call, "SELECT " + call) as (holder, is_held):
                        end_of_wait = pass_a_second(holder)
                        holder.execute(end)
                    self.assertTrue(is_held.result())
                    self.assertGreaterEqual(self.value("expires_at FROM skein_locks"), end_of_wait + 3600)

    def test_a_debounce_that_has_waited_for_its_key_does_not_shorten_the_delay(self):
        debounce = "skein_enqueue('q', '1', delay => '1 hour', unique_key => 'k', unique_moves_due_time => true)"
        with self.blocking(debounce, "SELECT " + debounce) as (holder, job):
            holder.execute("SELECT " + debounce)
            due_at, = holder.execute("SELECT due_at FROM skein_jobs").fetchone()
        self.assertGreater(self.value("due_at FROM skein_jobs WHERE id = ?", job.result()), due_at)

    def test_a_claim_and_a_result_refuse_an_old_snapshot(self):
        self.db.execute("SET default_transaction_isolation = 'repeatable read'")
        self.enqueue(1)
        self.assertRaisesRegex(psycopg.DataError, "read committed", self.claim)
        self.assertRaisesRegex(psycopg.DataError, "read committed", self.value, "skein_result(1)")


unittest.main()
