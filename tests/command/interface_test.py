#!/usr/bin/env python3
"""Checks every subcommand and option of the program, as its manual page lists them.

Usage: interface_test.py SKEIN [--update | --exhaustive]

--update rewrites interface.txt. --exhaustive tries every mistake on every option; by default, the
options of a type share its mistakes.
"""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import sqlite3
import subprocess
import sys
import tempfile
import unittest

PROGRAM = os.path.abspath(sys.argv[1])
ROOT = pathlib.Path(__file__).resolve().parents[2]
FROZEN = ROOT / "tests/command/interface.txt"
CLAIM = "q:1:1:shell"

# A valid line for each subcommand, with all of its positional arguments.
VALID = {
    **dict.fromkeys(["init", "ls", "stats", "workers", "check", "metrics", "prune", "web", "man",
                     "group ls", "group repair", "schedule ls", "schedule run"], ""),
    **dict.fromkeys(["info", "jobs", "search", "pause", "resume", "configure", "claim", "listen",
                     "dead ls", "dead errors", "group show", "group unpark", "stream read",
                     "stream consumers", "schedule next", "schedule fire", "schedule pause",
                     "schedule resume", "schedule rm", "keys", "group messages", "group purge"],
                    "q"),
    **dict.fromkeys(["show", "why", "result", "stop", "end-wait", "cancel", "dead redrive",
                     "dead purge"], "1"),
    **dict.fromkeys(["enqueue", "publish", "stream publish", "notify", "signal", "group skip",
                     "stream forget"], "q 1"),
    **dict.fromkeys(["ack", "retry", "fail", "release"], CLAIM),
    **dict.fromkeys(["work", "lock run"], "q -- true"),
    "backup": "copy.db",
    "change": "2 --set-priority=-1",
    "completion": "bash",
    "cron": "@daily",
    "extend": f"{CLAIM} 1min",
    "group work": "-- true",
    "move": "host=/nowhere",
    "schedule add": "s q @daily 1",
    "schema": "sqlite",
    "stream prune": "q --passed",
    "stream tail": "q --consumer=c -- true",
}
CREATORS = {"init", "enqueue", "publish", "stream publish", "schedule add"}
WITHOUT_DATABASE = {"schema", "cron", "completion", "man"}

INTEGERS = ["010", "0x10", "1e3", "+5", "1 0", "1,000", "1.0", "true", "9223372036854775808"]
# For each type, a valid value and then malformed ones.
VALUES = {
    **dict.fromkeys(["TEXT", "QUEUE", "NAME", "DATABASE", "ZONE", "STEP"], ["UTC"]),
    **dict.fromkeys(["COUNT", "ID"], ["1", "0", "-1", *INTEGERS]),
    "NUMBER": ["0", "-1", *INTEGERS],
    "PRIORITY": ["1", "-0", *INTEGERS],
    "DURATION": ["1s", "30", "1h30", "-1s", "1e3s", "infs", "1M", ".5s", "1s1h", "9" * 20 + "d"],
    "DATETIME": ["2100-01-01", "2027-02-31", "2027-00-10", "1/2/2027", "27-01-01", "9999-01-01",
                 "2027-01-01 24:00", "2027-01-01 10:00:60", "2027-01-01T10:00+25:00",
                 "2027-01-01T10:00+01:00Z", "2027-03-28 02:30", "2027-10-31 02:30"],
    "RATE": ["1/s", "5", "2.5/s", "05/s", "-1/s", "5/month", "5/2", "5/0s"],
    "SIZE": ["1kB", "010", "0x10", "-1", "5parsec", "1M", "99999999999GiB"],
    "POLICY": ["wait", "drop"],
    "NAME=VALUE": ["a=b", "a", "=b", '{"url":"/?id=7"}'],
    "ADDRESS:PORT": ["0", "localhost", "080", "65536"],
}

# Lines that are wrong as a whole, with what their errors name.
CONTRADICTIONS = {
    "change --queue q --all --start-over-from a": "--start-over-from",
    "enqueue q 1 --delay 1s --at 2100-01-01": "--at",
    "enqueue q 1 --unique-for 1h": "--unique-key",
    "enqueue q 1 --unique-key k --unique-payload": "--unique-key",
    "enqueue q 1 --concurrency-limit 2": "--concurrency-key",
    "enqueue q 1 --header a=1 --header a=2": "--header",
    "enqueue q 1 --after 99": "--after",
    "enqueue q 1 --schema s": "--schema",
    "enqueue q 1 ' ' 3": "PAYLOAD 2",
    "publish g 1 --priority 9": "--priority",
    "init --transport a-b": "--transport",
    "schedule add s q '61 * * * *'": "expression",
    "schedule add s q @daily --text": "PAYLOAD",
    "notify c 1 no": "PAYLOAD 2",
    f"notify c 1 {'[' * 200}{']' * 200}": "nesting",
    "configure q --burst 2": "--rate",
    "configure q --when-full refuse": "--max-jobs",
    "configure q --concurrency-key k --max-jobs 1": "--max-jobs",
    "configure q --concurrency-key k --key-concurrency 1": "--key-concurrency",
    "group work --attempts 2 -- true": "--dead-queue",
    "work q --lease 0 -- true": "--lease",
    "lock run -- echo true": "NAME",
    "move --undo --dry-run": "--undo",
    "schema mysql": "ENGINE",
    "schema --transport a-b": "--transport",
    "stream prune q --yes": "--keep",
    "ack q:01:1:shell": "not a claim",
    f"ack {CLAIM}:": "not a claim",
}

Option = collections.namedtuple("Option", "names type choices is_repeatable")
Command = collections.namedtuple("Command", "arguments options")


def read_manual():
    """Returns the subcommands by name. The name of the program itself is empty."""
    manual = subprocess.check_output([PROGRAM, "man"], text=True).replace("\\-", "-")
    commands = {}
    for section in re.split(r"^\.(?:SS|B) skein ", manual, flags=re.M)[1:]:
        name, arguments = section.splitlines()[0].split("[OPTIONS]")
        entries = re.findall(r"^\.B (-\S+) ?(\S*?)(?::\{(.*)\}|\|(none))?\n(.*)", section, re.M)
        assert len(entries) == section.count("\n.B -"), name
        commands[name.strip()] = Command(arguments.split(), [
            Option(names.split(","), kind, choices or none, "can be repeated" in description)
            for names, kind, choices, none, description in entries])
    return commands


COMMANDS = read_manual()


def describe_interface():
    lines = []
    for name, command in sorted(COMMANDS.items()):
        lines.append(" ".join(["skein", *name.split(), *command.arguments]))
        for option in sorted(command.options):
            value = option.type + "..." * option.is_repeatable
            lines.append(f"    {','.join(option.names)} {value} {option.choices}".rstrip())
    return "\n".join(lines) + "\n"


def line_of(name, words=()):
    """Returns a valid line with these words before its "--". They replace an option of theirs."""
    line = [*name.split(), *VALID[name].split()]
    line = [word for word in line if not words or not word.startswith("-")
            or word.split("=")[0] != words[0].split("=")[0]]
    end = line.index("--") if "--" in line else len(line)
    return [*line[:end], *words, *line[end:]]


def mistakes_with(option):
    name = option.names[-1]
    if not option.type:
        return [[f"{name}=false"], [f"{name}="], [name, name]]
    valid, *malformed = VALUES[option.type]
    mistakes = [[name, value] for value in ["", "--json", *malformed]] + [[name], [f"{name}="]]
    return mistakes if option.is_repeatable else [*mistakes, [name, valid, name, valid]]


class Interface(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def skein(self, line, stdin=subprocess.DEVNULL):
        return subprocess.run(
            [PROGRAM, *(shlex.split(line) if isinstance(line, str) else line)], cwd=self.folder,
            env={**os.environ, "SKEIN_DB": "app.db", "TZ": "CET-1CEST,M3.5.0,M10.5.0/3"},
            stdin=stdin, capture_output=True, text=True, timeout=60, check=False)

    def fill(self):
        self.skein("enqueue q 1 2").check_returncode()
        self.skein("claim q").check_returncode()

    def files(self):
        """Readers may leave an empty log and its index behind."""
        contents = {path.name: path.read_bytes() for path in self.folder.iterdir()}
        return {name: hash(data) for name, data in contents.items()
                if not name.endswith("-shm") and (data or not name.endswith("-wal"))}

    def assert_refused(self, code, cases):
        """Each case is a line, and a part of its error. None may change or create a file."""
        before = self.files()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            ends = pool.map(self.skein, [line for line, _ in cases])
        self.assertEqual([], [f"{line}: {end.returncode} {end.stderr}"
                              for (line, text), end in zip(cases, ends)
                              if end.returncode != code or text not in end.stderr + end.stdout])
        self.assertEqual(before, self.files())

    def test_the_interface_is_frozen(self):
        self.assertEqual(FROZEN.read_text(), describe_interface(), "see --update")

    def test_every_subcommand_has_a_valid_line(self):
        self.assertEqual(set(COMMANDS) - {""}, set(VALID))

    def test_an_option_has_one_type(self):
        first = {}
        for command in COMMANDS.values():
            for option in command.options:
                for name in option.names:
                    form = option.names[-1], option.type
                    self.assertEqual(first.setdefault(name, form), form)

    def test_malformed_options_change_nothing(self):
        uses_by_type = collections.defaultdict(list)
        for name, command in COMMANDS.items():
            for option in command.options:
                uses_by_type[option.type].append((name or "enqueue", option))
        cases = []
        for uses in uses_by_type.values():
            step = 1 if "--exhaustive" in sys.argv else len(uses)
            for index, (name, option) in enumerate(uses):
                mistakes = mistakes_with(option)
                cases += [(line_of(name, words), f"skein: {option.names[-1]}:")
                          for words in mistakes[index % min(step, len(mistakes))::step]]
        self.fill()
        self.assert_refused(2, cases)

    def test_malformed_and_left_over_arguments_change_nothing(self):
        cases = list(CONTRADICTIONS.items())
        integers = itertools.cycle(INTEGERS)
        for name in VALID:
            usage = " ".join(COMMANDS[name].arguments).split("--")[0]
            if "..." not in usage:
                cases.append((line_of(name, ["ls"]), "'ls' is left over"))
            for index, argument in enumerate(re.findall(r"\w+", usage), len(name.split())):
                line = line_of(name)
                line[index] = next(integers) if argument in ("ID", "MESSAGE") else ""
                cases.append((line, f"skein: {argument}:"))
        self.fill()
        self.assert_refused(2, cases)

    def test_an_option_swallows_no_payload(self):
        self.fill()
        end = self.skein("""enqueue q --header t=7 '{"url":"/?id=7"}' --after 1 2 -- -3""")
        self.assertEqual("3\n4\n5\n", end.stdout)
        self.assert_refused(1, [(f"{name} q", "nothing was sent") for name in VALID
                                if "[PAYLOAD...]" in COMMANDS[name].arguments])

    def test_a_file_with_a_malformed_line_is_refused_as_a_whole(self):
        with tempfile.TemporaryFile() as lines:
            lines.write(b'"%s"\n' % (b"x" * 200) * 2000 + b"\nno\n")
            lines.seek(0)
            end = self.skein("enqueue q", lines)
        self.assertIn("line 2002 is not valid JSON", end.stderr)
        self.assertEqual((2, {}), (end.returncode, self.files()))

    def test_times_can_have_offsets(self):
        for time in ["2100-07-01T10:00:00Z", "2100-07-01 12:00", "2100-07-01T11:00+01:00",
                     "2100-07-01T04:30:00.000-0530"]:
            job = self.skein(f"enqueue q 1 --at '{time}'").stdout
            self.assertIn("2100-07-01T10:00:00Z",
                          json.loads(self.skein(f"show {job} --json").stdout).values())

    def test_only_valid_lines_of_a_few_commands_create_a_database(self):
        self.assert_refused(3, [(line_of(name), "there is no such file")
                                for name in set(VALID) - CREATORS - WITHOUT_DATABASE])
        self.assert_refused(0, [(line_of(name), "") for name in WITHOUT_DATABASE])
        self.assert_refused(2, [(line, text) for line, text in CONTRADICTIONS.items()
                                if line.startswith(tuple(CREATORS))])
        for name in CREATORS:
            end = self.skein(line_of(name, ["--db", name]))
            self.assertEqual((0, f"skein: creating a new database in {name}\n"),
                             (end.returncode, end.stderr))

    def test_an_empty_or_foreign_file_is_not_a_database(self):
        (self.folder / "app.db").touch()
        self.assert_refused(3, [("check", "is empty"), ("pause q", "is empty")])
        with contextlib.closing(sqlite3.connect(self.folder / "app.db")) as connection:
            connection.execute("CREATE TABLE customers (name)")
        self.assert_refused(3, [(line_of(name), "skein init")
                                for name in set(VALID) - CREATORS - WITHOUT_DATABASE])

    def test_documents_and_advice_name_only_what_exists(self):
        paths = [path for pattern in ("*.md", "*/*.md", "src/**/*", "include/**/*", "examples/**/*")
                 for path in ROOT.glob(pattern) if path.is_file() and path.name != "CHANGELOG.md"]
        mentions = {(path, mention) for path in paths for mention in mentions_in(path)}
        self.assertGreater(len(mentions), 200)
        self.assertEqual([], sorted(f"{path.relative_to(ROOT)}: skein {mention}"
                                    for path, mention in mentions if not exists(mention)))


def mentions_in(path):
    """Yields what follows "skein" wherever that word begins a command."""
    text = path.read_text(errors="replace").replace("\\\n", "")
    text = re.sub(r'"\n\s*"', "", text) if path.suffix in (".cpp", ".hpp") else text
    if path.suffix == ".md":  # joins the lines of each paragraph, but not those of code blocks
        text = re.sub(r"(?s)(\n```.*?```|\n\n+(?!```))|\n *", lambda part: part[1] or " ", text)
    rest = r"skein ([a-z-](?:'[^'\n]*'|[^`|;&#<()\n])*)"
    yield from re.findall(r"(?:`|\$ |\$\(|/bin/|<code>)" + rest, text)
    scripts = [text] if path.suffix == ".sh" else re.findall(r"```sh\n(.*?)```", text, re.S)
    yield from re.findall(r"(?:^|[|;&]) *" + rest, "\n".join(scripts), re.M)
    # Elsewhere it may begin a sentence, so it needs a subcommand or an option to count.
    for mention in re.findall(r'(?:"|: )' + rest, text):
        if " --" in mention or mention.split()[0] in COMMANDS:
            yield mention


def exists(mention):
    mention = re.sub(r"'[^']*'", "VALUE", mention).split(" -- ")[0].split("skein ")[0]
    mention = re.sub(r'--(db|schema|timeout)[ =](" \+ .*? \+ "|"[^"]*"|\S+)|--json', "", mention)
    words = re.match(r"\s*((?:[a-z][a-z-]* ?){0,2})", mention)[1].split()
    names = [name for name in VALID if name.split()[:len(words)] == words[:len(name.split())]]
    known = {spelling for name in ["", *names] for option in COMMANDS[name].options
             for spelling in option.names}
    options = set(re.findall(r"(?<= )--?[a-z][a-z-]*", " " + mention)) - {"--help"}
    return words[:1] == ["complete"] or (names and options <= known)


if __name__ == "__main__":
    if "--update" in sys.argv:
        FROZEN.write_text(describe_interface())
    else:
        unittest.main(argv=[word for word in sys.argv[1:] if word != "--exhaustive"])
