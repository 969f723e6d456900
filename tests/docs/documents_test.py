#!/usr/bin/env python3
"""Tests that the documents agree with the sources, and with each other."""

import re
import textwrap
import unittest

from documents import GUIDE, ROOT, blocks_of, documents, prose_of

GUARANTEES = ROOT / "examples/reference/guarantees.md"
TESTS_OF_GUARANTEES = ROOT / "tests/guarantees.md"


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


def reference_comments():
    """Yields the name of a public header and one of its comments, as a single line."""
    for header in ROOT.glob("include/**/*.hpp"):
        for comment in re.findall(r"///.*\n(?: *///.*\n)*", header.read_text("utf-8")):
            yield header.name, " ".join(re.sub("///<?", "", comment).split())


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

    def test_each_chapter_links_to_its_neighbours(self):
        chapters = sorted(GUIDE.glob("[0-9]*.md"))
        for first, second in zip(chapters, chapters[1:]):
            self.assertRegex(prose_of(first), rf"Next:\s\[[^]]*\]\({second.name}\)")
            self.assertRegex(prose_of(second), rf"Previous:\s\[[^]]*\]\({first.name}\)")

    def test_the_reference_lists_its_pages(self):
        index = ROOT / "examples/reference/README.md"
        listed = re.findall(r"\]\((\w+\.md)\)", prose_of(index))
        self.assertCountEqual([index.name, *listed], [page.name for page in index.parent.glob("*.md")])

    def test_no_comment_of_a_header_relies_on_its_position(self):
        """The site, its search and an editor's tooltip all show a comment without its neighbours."""
        pointer = re.compile(r"(?i)\b(as|see|the|shown|described|everything) (above|below)\b"
                             r"|\b(above|below)[.,;:)]|^(does the same|the same|likewise)\b(?! as)")
        self.assertEqual([f"{header}: {comment}" for header, comment in reference_comments()
                          if pointer.search(comment)], [])

    def test_the_glossary_defines_the_central_terms_in_alphabetical_order(self):
        terms = anchors_of(ROOT / "examples/reference/glossary.md")[1:]
        self.assertEqual(terms, sorted(terms))
        central = {"ack", "attempt", "batch", "claim", "dead-letter", "fence", "lease", "slice", "slot"}
        self.assertEqual(central - set(terms), set())

    def test_the_diagram_of_a_file_has_a_line_for_each_table(self):
        scripts = [*ROOT.glob("src/sqlite/sql/tables/**/*.sql"), *ROOT.glob("src/transfer/sql/sqlite/*.sql")]
        tables = [name for script in scripts
                  for name in re.findall(r"CREATE TABLE IF NOT EXISTS (\w+)", script.read_text("utf-8"))]
        diagram = next(iter(blocks_of(ROOT / "examples/reference/sqlite.md")))["code"]
        self.assertTrue(tables)
        self.assertCountEqual(re.findall(r"(?m)^[ ├└─]*([a-z_]+) +\w", diagram), tables)

    def test_each_test_of_a_guarantee_is_in_the_linked_file(self):
        page = prose_of(TESTS_OF_GUARANTEES)
        named = re.findall(r"`([A-Z]\w+)\.([A-Z]\w+)`(?:\]\((.*?)\))?", page)
        self.assertTrue(named)
        for fixture, name, path in named:
            with self.subTest(f"{fixture}.{name}"):
                self.assertTrue(path, "the name is not a link")
                source = (TESTS_OF_GUARANTEES.parent / path).read_text("utf-8")
                definition = rf"(?m)^(TYPED_)?TEST(_F|_P)?\({fixture},\s+{name}\)"
                self.assertTrue(re.search(definition, source), f"not in {path}")

    def test_each_guarantee_links_to_a_test(self):
        _introduction, *sections, tables = prose_of(TESTS_OF_GUARANTEES).split("\n## ")
        tests = dict(section.split("\n", 1) for section in sections)
        self.assertEqual(list(tests), re.findall(r"(?m)^## (.*)", prose_of(GUARANTEES)))
        rows = dict(re.findall(r"(?m)^\| (?!guarantee |difference |-)(.*?)\|(.*)\|$", tables))
        self.assertTrue(tests and rows)
        link_into_tests = re.compile(r"\]\(\w")
        self.assertEqual([guarantee for guarantee, links in (tests | rows).items()
                          if not link_into_tests.search(links)], [])


unittest.main()
