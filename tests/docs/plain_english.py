#!/usr/bin/env python3
"""Finds phrases that make comments and documents hard to read: plain_english.py <source tree>"""

import pathlib
import re
import sys

INSTEAD = {
    r"any more": "any longer, no longer",
    r"for ever": "forever",
    r"be (?:it|they|there)\b[^.]*? or": "whether … or",
    r"who is no": "that is not",
    r"as yet|lest|in order to|utili[sz]e|respectively": "a plainer word",
}
FOLDERS = ("include", "src", "tests", "examples", "benchmarks", "cmake")


def files_of(tree):
    yield from tree.glob("*.md")
    for folder in FOLDERS:
        for each in (tree / folder).rglob("*"):
            is_this = each.name == pathlib.Path(__file__).name
            if each.suffix in {".hpp", ".cpp", ".md", ".py"} and not is_this:
                yield each


def complaints(tree):
    for file in files_of(tree):
        for number, line in enumerate(file.read_text(encoding="utf-8").splitlines(), 1):
            for phrase, better in INSTEAD.items():
                found = re.search(rf"\b(?:{phrase})\b", line)
                if found:
                    yield f"{file.relative_to(tree)}:{number}: {found[0]!r}: write {better}"


if __name__ == "__main__":
    found = list(complaints(pathlib.Path(sys.argv[1])))
    print("\n".join(found))
    sys.exit(bool(found))
