#!/usr/bin/env python3
"""Tests that the reference's tables of defaults are complete, and agree with the sources."""

import re
import unittest

from documents import ROOT, prose_of

OPTIONS = re.compile(r"(?ms)^struct (\w+_options|\w+_settings|backoff|skip_after) \{$(.*?)^\};")
MEMBER = re.compile(r"(?m)^    (?!friend|using|static)\w[^=;]* (\w+) =\s+([^;]+);")
UNITS = {"milliseconds": "ms", "seconds": "s", "minutes": "min", "hours": "h", "days": "days"}

# The reference may leave out the options that have these values.
UNSET = {"none", "false", "0"}

# Defaults that no struct shows: the source, a pattern for the number, and its unit.
KEPT = ("src/api/arguments/common.cpp", r"ttl.value_or\(std::chrono::days\{(\d+)", "days")
DATABASE = "include/skein/database.hpp"
ELSEWHERE = {
    "database::lock": (DATABASE, r" lock\([^;]*seconds\{(\d+)", "s"),
    "database::ping": (DATABASE, r" ping\([^;]*seconds\{(\d+)", "s"),
    "database::signal": ("src/core/workflow.hpp", r"default_signal_ttl = std::int64_t\{(\d+)\} \* 24 \* 60 \* 60", "days"),
    "enqueue_options::priority": ("src/api/arguments/jobs.cpp", r"priority.value_or\((\d+)", ""),
    "maintenance_options::notifications": ("src/core/retention.hpp", r"notification_age = std::int64_t\{(\d+)", "days"),
    "maintenance_options::rate_limits": ("src/core/pace.hpp", r"max_window = std::int64_t\{(\d+)", "days"),
    "queue_options::visibility": ("src/backend/queue.hpp", r"default_visibility = (\d+)", "s"),
    "sqlite_options::log_size": ("src/sqlite/store/disk_space.cpp", r"default_log = (\d+)'000 \* kilobyte", "MB"),
    "stream::read_since": ("include/skein/stream.hpp", r" read_since\([^;=]*= (\d+)", ""),
    "transport_options::visibility": ("src/backend/transport.hpp", r"default_message_visibility = (\d+)", "s"),
    "worker_options::concurrency": ("src/worker/run_settings.cpp", r"default_concurrency = (\d+)", ""),
    "worker_options::result_ttl": KEPT,
    "worker_options::visibility": ("src/backend/queue.hpp", r"default_worker_visibility = (\d+)", "s"),
}


def as_in_the_reference(initializer):
    if initializer in ("{}", "nullptr") or "left_out" in initializer:
        return "none"
    if initializer == "duration::zero()":
        return "0"
    if length := re.fullmatch(r"std::chrono::(\w+)\{(\d+)\}", initializer):
        return f"{length[2]} {UNITS[length[1]]}"
    if size := re.fullmatch(r"std::size_t\{(\d+)\} \* 1024", initializer):
        return f"{int(size[1]) / 1024:g} MiB"
    if backoff := re.fullmatch(r"\{\.initial = (.*),\s+\.max = (.*)\}", initializer):
        return " to ".join(map(as_in_the_reference, backoff.groups()))
    return initializer.rpartition("::")[2].strip('"')


def defaults_in_the_sources():
    defaults = {}
    for header in ROOT.glob("include/skein/**/*.hpp"):
        if header.parent.name == "detail":
            continue
        namespace = "" if header.parent.name in ("skein", "inspection") else f"{header.parent.name}::"
        for struct, body in OPTIONS.findall(header.read_text("utf-8")):
            for member, initializer in MEMBER.findall(re.sub(r"//.*", "", body)):
                defaults[f"{namespace}{struct}::{member}"] = as_in_the_reference(initializer)
    for name, value in defaults.items():
        if "()." in value:  # the default of another struct
            defaults[name] = defaults[value.replace("().", "::")]
    for name, (source, pattern, unit) in ELSEWHERE.items():
        number = re.search(pattern, (ROOT / source).read_text("utf-8"))
        defaults[name] = f"{number[1]} {unit}".strip() if number else f"not found in {source}"
    return defaults


def defaults_in_the_reference():
    rows = re.findall(r"(?m)^\| (`.*?) \| (.*?) \|", prose_of(ROOT / "examples/reference/defaults.md"))
    return {name: value.strip("`") for names, value in rows for name in re.findall(r"`(.*?)`", names)}


class Defaults(unittest.TestCase):
    def test_each_listed_default_is_the_real_one(self):
        real = defaults_in_the_sources()
        for name, value in defaults_in_the_reference().items():
            with self.subTest(name):
                self.assertEqual(value, real.get(name))

    def test_each_option_with_a_value_is_listed(self):
        names = {name for name, value in defaults_in_the_sources().items() if value not in UNSET}
        self.assertEqual(names - set(defaults_in_the_reference()), set())


unittest.main()
