"""Jobs that an operator deletes by hand, and sessions without triggers; see fixture.py."""
import json
import unittest

from fixture import ENGINE, Fixture

JOBS = "_honker_live" if ENGINE == "sqlite" else "skein_jobs"
on_a_server = unittest.skipUnless(ENGINE == "postgres", "a file has no such statement")


class Repair(Fixture):
    def enqueue(self, queue, count=1, **options):
        rows = self.rows("id FROM skein_enqueue_many(?, ?, ?)", queue, json.dumps([1] * count), json.dumps(options))
        return [id for id, in rows]

    def configure(self, queue, **settings):
        self.value("skein_replace_settings(?, ?)", queue, json.dumps(settings))

    def claim(self, queue):
        return [id for id, in self.rows("id FROM skein_claim(?, 'w', 100)", queue)]

    def damaged_queues(self, *options):
        findings = [finding for finding in self.records("check", *options) if finding["severity"] != "note"]
        self.assertLessEqual({finding["kind"] for finding in findings}, {"missing_jobs"})
        return [finding["name"] for finding in findings]

    def find_and_repair(self, *queues):
        """The triggers of a file leave nothing to repair."""
        for _ in range(2):
            self.assertCountEqual(self.damaged_queues(), queues if ENGINE == "postgres" else [])
        self.assertEqual(self.damaged_queues("--repair"), [])

    def test_deleted_jobs_give_up_their_room_their_keys_and_their_dependents(self):
        self.configure("bounded", max_jobs=1202)
        self.configure("limited", concurrency=1)
        deleted = self.enqueue("bounded", 1200) + self.enqueue("unique", unique_key="k")
        keyed, limited = self.enqueue("keyed", 3, concurrency_key="k"), self.enqueue("limited", 2)
        first = self.enqueue("first", 2)
        required, = self.enqueue("dependent", after=first)
        tolerant = self.enqueue("dependent", after=first, even_if_failed=True)
        self.enqueue("dependent", after=self.enqueue("first"))
        deleted += self.claim("keyed") + self.claim("limited") + self.claim("dependent") + first
        self.assertEqual(self.damaged_queues(), [])
        self.enqueue("bounded", 2)

        self.db.execute(f"DELETE FROM {JOBS} WHERE id IN {tuple(deleted)}")
        self.find_and_repair("bounded", "keyed", "dependent")
        self.enqueue("bounded", 1200)
        self.assertRaisesRegex(Exception, "full", self.enqueue, "bounded")
        self.assertEqual(self.enqueue("unique", unique_key="k"), self.claim("unique"))
        self.assertEqual(self.claim("keyed"), keyed[1:2])
        self.assertEqual(self.claim("limited"), limited[1:])
        self.assertEqual(self.claim("dependent"), tolerant)
        self.assertRegex(self.value("error FROM skein_result(?)", required), "was cancelled")

    def test_jobs_that_wait_for_a_reason_are_no_damage(self):
        self.value("""skein_replace_settings('paced', '{"permits": 1, "per_s": 3600}')""")
        self.enqueue("dependent", after=self.enqueue("paced", 3, concurrency_key="k")[:1])
        self.assertTrue(self.value("skein_ack(?, 'w', 1)", *self.claim("paced")))
        self.find_and_repair()
        self.assertEqual(self.claim("paced"), [])
        self.assertEqual(len(self.claim("dependent")), 1)

    @on_a_server
    def test_a_dependency_that_has_finished_unwatched_is_no_damage(self):
        first = self.enqueue("first")
        self.db.execute("BEGIN ISOLATION LEVEL REPEATABLE READ")
        dependent = self.enqueue("dependent", after=first)
        self.db.execute("COMMIT")
        self.assertTrue(self.value("skein_ack(?, 'w', 1)", *self.claim("first")))
        self.find_and_repair()
        self.assertEqual(self.claim("dependent"), dependent)

    @on_a_server
    def test_a_truncation_leaves_nothing_behind(self):
        self.configure("q", max_jobs=2, max_dead_letters=1)
        self.enqueue("q")
        self.value("skein_fail(?, 'w', 1, 'no')", *self.claim("q"))
        self.enqueue("q", after=self.enqueue("q", concurrency_key="k"))
        self.db.execute("TRUNCATE skein_jobs")
        self.find_and_repair("q")
        for table in "bounded_jobs", "dependencies", "dependency_ends":
            self.assertEqual(self.value(f"count(*) FROM skein_{table}"), 0)
        self.assertEqual(self.enqueue("q", 2, concurrency_key="k")[:1], self.claim("q"))

    @on_a_server
    def test_jobs_with_keys_work_in_a_replica_session(self):
        self.db.execute("SET session_replication_role = replica")
        for id in self.enqueue("q", 3, concurrency_key="k"):
            self.assertEqual(self.damaged_queues(), [])
            self.assertEqual(self.claim("q"), [id])
            self.assertTrue(self.value("skein_ack(?, 'w', 1)", id))

    @on_a_server
    def test_a_replica_session_repeats_no_id_after_a_failover(self):
        lost = self.enqueue("q", 3)
        self.db.execute("TRUNCATE skein_jobs RESTART IDENTITY; SET session_replication_role = replica;"
                        "UPDATE skein_home SET place = 'the old server', started_at = '2020-01-01';"
                        "DELETE FROM skein_starts")
        self.assertGreater(*self.enqueue("q"), max(lost))

    @on_a_server
    def test_jobs_that_a_disabled_trigger_has_left_held_are_released(self):
        self.db.execute("ALTER TABLE skein_slot_requests DISABLE TRIGGER USER")
        ids = self.enqueue("q", 3, concurrency_key="k", concurrency_limit=2)
        self.db.execute("ALTER TABLE skein_slot_requests ENABLE TRIGGER USER")
        self.find_and_repair("q")
        self.assertEqual(self.claim("q") + self.claim("q"), ids[:2])  # a claim in SQL releases them in its commit

    @on_a_server
    def test_the_search_reads_no_more_of_a_larger_backlog(self):
        self.configure("q", max_jobs=10**6)
        self.db.execute("SET enable_seqscan = off; SET enable_bitmapscan = off; SET jit = off")
        search = "SELECT FROM _skein_find_damage(_skein_ids_to_check('q'))"
        count_rows = ("sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class"
                      " WHERE relnamespace = current_schema()::regnamespace")
        costs = []
        for count in 1000, 5000:
            self.enqueue("q", count, concurrency_key="k")
            self.db.execute("BEGIN READ ONLY")
            before = self.value(count_rows)
            self.db.execute(search)
            costs.append(int(self.value(count_rows) - before))
            self.db.execute("COMMIT")
        self.assertLess(costs[1], costs[0] * 1.5)


unittest.main()
