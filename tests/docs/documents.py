"""Reads the Markdown files of the source tree."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
GUIDE = ROOT / "examples/guide"

# A comment in front of a block names the file that it is cut from.
BLOCK = re.compile(r"(?ms)^(?:<!-- (?P<source>\S+) -->\n)?```(?P<language>\w*)\n(?P<code>.*?)^```")


def documents():
    yield from ROOT.glob("*.md")
    for folder in "benchmarks", "cmake", "examples", "src", "tests":
        yield from (ROOT / folder).rglob("*.md")


def blocks_of(document):
    return list(BLOCK.finditer(document.read_text("utf-8")))


def prose_of(document):
    return BLOCK.sub("", document.read_text("utf-8"))
