"""The page that documents the interface, and what it promises beyond scenarios.txt; see fixture.py."""
import json
import re
import unittest

from fixture import ENGINE, ROOT, Fixture

PAGE = (ROOT / "examples/reference/sql.md").read_text()


def printed(rows):
    def text_of(value):
        return "NULL" if value is None else str(int(value) if isinstance(value, bool) else value)
    return ", ".join("|".join(map(text_of, row)) for row in rows)


class Page(Fixture):
    def test_its_examples_return_what_their_comments_say(self):
        other_engine = "-- Only on PostgreSQL" if ENGINE == "sqlite" else "-- Only on a file"
        for block in re.findall(r"```sql\n(.*?)```", PAGE, re.DOTALL):
            if block.startswith(other_engine):
                continue
            for statement, expected in re.findall(r"(.*?);(?: +-- ([^\n]*))?\n(?! |END)", block, re.DOTALL):
                cursor = self.db.execute(statement)
                self.assertEqual(printed(cursor.fetchall() if cursor.description else []), expected, statement)

    def test_it_describes_every_function_of_the_scenarios(self):
        steps = re.findall(r"^(?:sql: |soon: )?(\w+)\(", (ROOT / "tests/sql/scenarios.txt").read_text(), re.MULTILINE)
        self.assertEqual(set(steps), set(re.findall(r"^\| `skein_(\w+)\(", PAGE, re.MULTILINE)))

    def test_a_rollback_undoes_a_call(self):
        self.db.execute("BEGIN")
        self.rows("* FROM skein_enqueue_many('q', '[1, 2]')")
        self.db.execute("ROLLBACK")
        self.assertEqual(self.rows("* FROM skein_claim('q', 'w')"), [])

    def test_a_report_adds_to_the_history_unless_its_worker_is_idle(self):
        self.value("skein_enqueue('q', '1')")
        for report in ({"queue": "idle"}, {"queue": "slow", "busy_slots": 1}, {"queue": "q", "kind": "mail", "finished": 2}):
            self.value("skein_report('w', ?)", json.dumps(report))
        table = "_skein_history" if ENGINE == "sqlite" else "skein_history"
        rows = self.db.execute(f"SELECT name, kind, counters ->> 'finished', backlog FROM {table}"
                               " WHERE scope = 'queue' ORDER BY name, kind").fetchall()
        self.assertEqual(printed(rows), "q||2|1, q|mail|2|NULL, slow||NULL|0")

    def test_a_report_reaches_the_operator(self):
        job = self.value("skein_enqueue(?, '1')", "é%41")
        self.assertIn("no live worker", self.skein("why", job))
        report = {"queue": "é%41", "host": "h", "slots": 4, "finished": 2, "retried": 1, "running_s": [0.1, 0.2, 4000]}
        for _ in range(2):
            self.value("skein_report(?, ?)", "w%41", json.dumps(report))
        self.assertNotIn("no live worker", self.skein("why", job))
        [worker] = self.records("workers")
        self.assertEqual([worker[key] for key in ("name", "host", "slots", "finished", "failed")], ["w%41", "h", 4, 4, 2])
        for bound, count in (r"0\.1", 2), (r"0\.5", 4), (r"\+Inf", 6):
            self.assertRegex(self.skein("metrics"), rf'run\w+_bucket{{queue="é%2541",le="{bound}"}} {count}\n')
        self.value("""skein_report('x', '{"prefix":"harel"}')""")
        self.assertEqual(self.records("workers")[1]["transport"], "harel")


unittest.main()
