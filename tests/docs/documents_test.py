#!/usr/bin/env python3
"""Tests that the documents agree with the sources, and with each other."""

import re
import textwrap
import unittest

from documents import GUIDE, ROOT, blocks_of, documents, prose_of


def contains(source, code):
    """Only the indentation may differ."""
    lines = source.splitlines(keepends=True)
    length = code.count("\n")
    pieces = ("".join(lines[start : start + length]) for start in range(len(lines)))
    return textwrap.dedent(code) in map(textwrap.dedent, pieces)


def needs_source(document, block):
    """guide_test.py runs the shell sessions of the guide."""
    if document.parent == GUIDE:
        return block["language"] != "console"
    return block["language"] == "cpp" or block["source"]


def anchors_of(document):
    titles = re.findall(r"(?m)^#+ (.*)", prose_of(document))
    return [re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles]


class Documents(unittest.TestCase):
    def test_code_is_cut_from_a_source(self):
        for document in documents():
            for block in blocks_of(document):
                if needs_source(document, block):
                    with self.subTest(document=document, code=block["code"][:60]):
                        self.assertTrue(block["source"], "no comment names the source")
                        source = (ROOT / block["source"]).read_text("utf-8")
                        self.assertTrue(contains(source, block["code"]), f"not in {block['source']}")

    def test_no_link_is_dead(self):
        for document in documents():
            prose = re.sub(r"`[^`]*`", "", prose_of(document))
            for path, anchor in re.findall(r"\]\((?!http)([^)#]*)#?([^)]*)\)", prose):
                with self.subTest(document=document, path=path):
                    target = document.parent / (path or document.name)
                    self.assertTrue(target.exists())
                    if anchor:
                        self.assertIn(anchor, anchors_of(target))

    def test_the_guide_lists_its_chapters_in_order(self):
        listed = re.findall(r"\]\((\d+_\w+\.md)\)", prose_of(GUIDE / "README.md"))
        self.assertEqual(listed, sorted(chapter.name for chapter in GUIDE.glob("[0-9]*.md")))

    def test_the_tests_of_the_promises_exist(self):
        sources = "\n".join(file.read_text("utf-8") for file in ROOT.glob("tests/**/*.cpp"))
        tests = re.findall(r"(?m)^(?:TYPED_)?TEST(?:_F|_P)?\((\w+), (\w+)\)", sources)
        named = re.findall(r"`([A-Z]\w+)\.([A-Z]\w+)`", prose_of(ROOT / "tests/README.md"))
        self.assertEqual(set(named) - set(tests), set())


unittest.main()
