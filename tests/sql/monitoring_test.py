"""The advice of `why` and `check`, and the manual of the metrics; see fixture.py."""
import os
import re
import subprocess
import unittest

from fixture import ENGINE, ROOT, SKEIN, Fixture

QUEUE, KEY = "-ann's $mail", "--tenant 7"
STATES = ("pending", "scheduled", "held", "suspended", "processing", "finished", "dead")


class Advice(Fixture):
    def shell(self, script):
        variables = {"SKEIN_DB": self.address[0], "PATH": f"{os.path.dirname(SKEIN)}:{os.environ['PATH']}"}
        return subprocess.run(["bash", "-c", script], env=os.environ | variables, capture_output=True, text=True)

    def follow(self, question):
        """Pastes the first command of the answer, and returns that command."""
        command = re.search(r"To do: .*?: (skein .*)", self.shell(question).stdout)[1]
        done = self.shell(command.replace("NUMBER", "1000000"))
        self.assertEqual(done.returncode, 0, command + done.stderr)
        return command

    def enqueue(self, *options):
        return int(self.skein("enqueue", *options, "--", QUEUE, 1))

    def claim(self):
        return [id for id, in self.rows("id FROM skein_claim(?, 'w', 100)", QUEUE)]

    def test_each_command_lets_its_job_run(self):
        key = f"--concurrency-key={KEY}"
        self.enqueue(key)
        self.claim()
        for cause, options in ((["pause"], []), (None, ["--delay=1h"]), (None, [key]),
                               (["configure", "--concurrency=1"], []), (["configure", "--rate=1/h"], [])):
            with self.subTest(cause=cause, options=options):
                if cause:
                    self.skein(*cause, "--", QUEUE)
                    if "--rate=1/h" in cause:
                        self.enqueue(*options)  # takes the permit
                job = self.enqueue(*options)
                self.assertNotIn(job, self.claim())
                self.follow(f"skein why {job}")
                self.assertEqual(self.claim(), [job])

    def test_an_expired_job_is_revived_without_a_worker(self):
        job = self.enqueue("--expires=0")
        self.follow(f"skein why {job}")
        self.assertEqual(self.claim(), [job])

    def test_dead_dependencies_are_redriven_first_unless_one_is_gone(self):
        first = self.enqueue("--expires=0")
        second = self.enqueue("--after", first)
        third = self.enqueue("--after", second)
        self.shell("skein check --repair; skein check --repair")
        self.assertEqual(self.follow(f"skein why {third}"), f"skein dead redrive {first} {second} {third}")
        self.assertEqual(self.claim(), [first])
        self.assertEqual(self.records("show", third)[0]["state"], "suspended")
        self.skein("cancel", first, "--yes")
        self.shell("skein check --repair")
        self.assertEqual(self.follow(f"skein why {third}"), f"skein dead purge {third}")

    def test_a_job_that_will_die_is_not_told_to_wait(self):
        failed, live = self.enqueue(), self.enqueue("--delay=1h")
        doomed = int(self.skein("enqueue", "other", 1, "--after", failed, "--after", live))
        self.claim()
        self.value("skein_fail(?, 'w', 1, 'broken')", failed)
        self.assertIn(f"a job that it requires has failed (job {failed}: dead)", self.skein("why", doomed))
        self.assertIn(f"such as job {doomed}, may need a redrive", self.skein("why", failed))

    def test_later_deaths_do_not_hide_an_expired_job(self):
        self.enqueue("--expires=0")
        self.skein("enqueue", "--", QUEUE, *range(20))
        for job in self.claim():
            self.value("skein_fail(?, 'w', 1, 'broken')", job)
        self.assertIn("has expired", self.shell("skein check").stdout)

    def test_a_full_queue_asks_neither_for_a_vain_retry_nor_about_other_settings(self):
        self.skein("enqueue", "q", 1, 2, 3)
        self.skein("configure", "q", "--max-jobs=2")
        self.assertEqual(self.shell("skein enqueue q 1 2 3").returncode, 2)
        self.skein("configure", "q", "--when-full=drop-oldest", "--yes")
        self.skein("configure", "q", "--concurrency=2")

    def test_a_queue_of_any_name_can_be_resumed_and_worked_on(self):
        job = int(self.skein("enqueue", "--", "-a\tb", 1))
        self.skein("pause", "--", "-a\tb")
        self.follow(f"skein why {job}")
        self.skein("work", "--until-empty", "--", "-a\tb", "--", "true")
        self.assertEqual(self.value("outcome FROM skein_result(?)", job), "finished")

    @unittest.skipUnless(ENGINE == "sqlite", "other programs share only a file's jobs")
    def test_a_job_in_an_unknown_state_is_found_and_freed(self):
        job = self.enqueue()
        self.query("UPDATE _honker_live SET state = 'odd'")
        self.query(re.search(r'"(UPDATE .*)"', self.shell("skein check").stdout)[1])
        self.assertEqual(self.claim(), [job])

    def test_check_leads_to_the_cure(self):
        key = f"--concurrency-key={KEY}"
        _, held = (self.enqueue(key, "--at=2026-01-02T00:00:00Z") for _ in range(2))
        self.claim()
        self.skein("pause", "--", QUEUE)
        self.follow("skein check")
        self.follow(self.follow("skein check"))
        self.assertEqual(self.claim(), [held])
        self.skein("check")


@unittest.skipUnless(ENGINE == "sqlite", "both engines share this code")
class Manuals(Fixture):
    def test_the_page_has_exactly_the_real_metrics_and_rules(self):
        self.skein("configure", "q", "--max-jobs=9", "--max-bytes=99")
        self.skein("enqueue", "q", 1, 2, "--concurrency-key=k")
        self.skein("enqueue", "q", 3, "--after=1")
        self.skein("schedule", "add", "s", "q", "@every 1h")
        self.skein("stream", "publish", "t", 1)
        self.skein("stream", "tail", "t", "--consumer=c", "-n1")
        self.skein("publish", "g", 1)
        self.db.executescript("""
            UPDATE _honker_scheduler_tasks SET next_fire_at = 0;
            WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers LIMIT 110000)
            INSERT INTO _honker_live (queue, payload) SELECT 'large', n FROM numbers;
            INSERT INTO harel_transport_messages (group_id, event) SELECT 'g', 1 FROM _honker_live LIMIT 21000""")
        metrics = self.skein("metrics")
        real = {name: (kind, [label for label in re.findall(r'(\w+)="', series) if label != "le"])
                for name, kind, series in re.findall(r"# TYPE (\w+) (\w+)\n(.*)", metrics)}
        page = (ROOT / "examples/reference/metrics.md").read_text()
        rows = re.findall(r"(?m)^\| `(\w+)` \| (\w+) \|(.*?)\| .+ \| .+ \|$", page)
        self.assertEqual({name: (kind, re.findall(r"\w+", labels)) for name, kind, labels in rows}, real)
        rules = (ROOT / "src/command/services/alerts.yml").read_text()
        self.assertLessEqual(set(re.findall(r"skein_\w+", rules)), set(real))
        self.assertEqual(set(re.findall(r"Skein\w+", rules)), set(re.findall(r"Skein\w+", page)))
        counts, = (record for record in self.records("ls") if record.get("name") == "q")
        self.assertEqual(re.findall(r'skein_jobs{queue="q",state="(\w+)"} (\d+)', metrics),
                         [(state, str(counts[state])) for state in STATES])

    def test_the_manual_decides_on_each_reason(self):
        header = (ROOT / "include/skein/inspection/job_explanation.hpp").read_text()
        table = (ROOT / "examples/reference/metrics.md").read_text().split("| reason | finding |")[1].split("\n\n")[0]
        first_column = "".join(re.findall(r"(?m)^\|.*?\|", table))
        self.assertCountEqual(re.findall(r"\w+", first_column), re.findall(r"(?m)^    (\w+),", header))


unittest.main()
