"""Runs scenarios.txt through the library, through SQL, and through both in turn; see fixture.py."""
import json
import re
import time
import unittest
from pathlib import Path

from fixture import LANGUAGE, LIBRARY_WAY, Fixture, wait_until
from newer_release import imitate_newer_release, schema_of

HERE = Path(__file__).parent
RETURN_ROWS = {"claim", "claim_batch", "claim_messages", "enqueue_many", "rate_limit_try", "read_events",
               "read_notifications", "result", "settings", "settings_of_key", "counts"}


def statement_of(function, arguments):
    """The text is the same for every engine and language."""
    call = f"skein_{function}({', '.join('?' * len(arguments))})"
    values = [json.dumps(value) if isinstance(value, dict) else value for value in arguments]
    return [f"SELECT * FROM {call}" if function in RETURN_ROWS else f"SELECT {call}", *values]


def ask(process, request):
    print(json.dumps(request), file=process.stdin, flush=True)
    return json.loads(process.stdout.readline())


class Matcher:
    def __init__(self, matches):
        self.matches = matches

    def __eq__(self, value):
        return self.matches(value)


class Refusal(str):
    """The message of a call that has failed."""


class Names(dict):
    """What the table can refer to. A result binds a name that has no value yet."""

    def __init__(self, scenario):
        super().__init__(
            q=f"queue {scenario}", name=f"name {scenario}", now=int(time.time()), _=Matcher(lambda _: True),
            between=lambda low, high: Matcher(lambda value: low <= value <= high),
            like=lambda pattern: Matcher(lambda value: bool(re.fullmatch(pattern, value))),
            refused=lambda words: Matcher(lambda value: isinstance(value, Refusal) and bool(re.search(words, value))))

    def __missing__(self, name):
        def bind(value):
            self[name] = value
            return value is not None and not isinstance(value, Refusal)
        return Matcher(bind)


class Scenarios(Fixture):
    def setUp(self):
        super().setUp()
        self.library = self.start(LIBRARY_WAY, self.address[0])
        self.node = self.start("node", HERE / "node_way.cjs", *self.address) if LANGUAGE == "node" else None

    def in_library(self, function, arguments):
        """Each way returns rows, or the message of an error."""
        return ask(self.library, [function, arguments])

    def in_sql(self, function, arguments):
        if self.node:
            return ask(self.node, statement_of(function, arguments))
        try:
            return self.query(*statement_of(function, arguments))
        except Exception as error:
            return str(error).partition("\nCONTEXT")[0]

    def check(self, step, names, ways, turn):
        marker, function, argument_text, expected = re.fullmatch(r"(\w+: )?(\w+)\((.*)\) +=> (.*)", step).groups()
        arguments = eval(f"[{argument_text}]", {}, names)
        if function.startswith("lock_"):  # the library's lock belongs to its guard, so an owner keeps its way
            turn = ord(arguments[1][0])
        way = {"sql: ": self.in_sql, "library: ": self.in_library}.get(marker, ways[turn % len(ways)])

        def call():
            rows = way(function, arguments)
            if isinstance(rows, str):
                return Refusal(rows)
            return list(map(tuple, rows)) if function in RETURN_ROWS else rows[0][0]

        if marker == "soon: ":
            wait_until(lambda: eval(expected, {}, names) == call())
        else:
            answer = call()
            self.assertTrue(eval(expected, {}, names) == answer, f"{step}\n{way.__name__}: {answer!r:.500}")

    def play(self, *ways):
        _introduction, *scenarios = (HERE / "scenarios.txt").read_text().split("\n\n")
        for number, scenario in enumerate(scenarios):
            title, *steps = scenario.splitlines()
            with self.subTest(title):
                names = Names(number)
                for turn, step in enumerate(steps):
                    self.check(step, names, ways, turn)

    def test_pass_in_sql(self):
        self.play(self.in_sql)

    def test_pass_in_the_library(self):
        self.play(self.in_library)

    def test_pass_in_turn_beginning_with_sql(self):
        self.play(self.in_sql, self.in_library)

    def test_pass_in_turn_beginning_with_the_library(self):
        self.play(self.in_library, self.in_sql)

    def test_on_a_database_that_a_newer_release_has_upgraded(self):
        imitate_newer_release(self.db)
        upgraded = schema_of(self.db)
        self.play(self.in_library, self.in_sql)
        self.assertEqual(upgraded - schema_of(self.db), set())


unittest.main()
