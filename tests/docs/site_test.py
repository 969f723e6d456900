#!/usr/bin/env python3
"""Builds the site with `./cmake/dev docs`, and tests its HTML. It needs an installed skein."""

import ast
import html
import re
import sqlite3
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from documents import ROOT, blocks_of, documents, prose_of

sys.path.append(str(ROOT / "tests/web"))
from browser import Browser

SITE = ROOT / "build/docs/html"
SEARCH_BOX = "document.querySelector('#MSearchField')"
HEADERS = [path for path in ROOT.glob("include/**/*.hpp") if path.parent.name != "detail"]

PUBLIC_NAMESPACE = re.compile(
    r"(?ms)^namespace skein(::(?:postgres|schema|testing|web))?::inline[^{]*\{$(.*?)^\} // namespace")
DECLARATION = re.compile(
    r"(?m)^(?:(?:class|struct|enum class) (?:SKEIN_EXPORT )?(?!SKEIN_EXPORT)(\w+) "  # a type
    r"|(?:using|concept|inline constexpr \S+) (\w+)"  # an alias, a concept or a constant
    r"|(?![\s/#]|template|static_assert)(?:[^(\n]* )?(\w+)\()")  # a function


def text_of(markup):
    markup = re.sub(r'(?m)<div class="ttc".*$', "", markup)  # tooltips
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def squeezed(text):
    return "".join(text.split())


def code_of(page):
    return [text_of(code) for code in re.findall(r'(?s)class="fragment">(.*?)<!-- fragment', page)]


def public_names():
    """Read without Doxygen, which is silent about what it overlooks."""
    for header in HEADERS:
        source = header.read_text("utf-8")
        for namespace, body in PUBLIC_NAMESPACE.findall(source):
            yield from (f"skein{namespace}::{''.join(names)}" for names in DECLARATION.findall(body))


def search_entries():
    """Yields each name that the search knows, its link, and the scope or signature beside it."""
    for script in SITE.glob("search/all_*.js"):
        for _, (name, *places) in ast.literal_eval(script.read_text("utf-8").partition("=")[2].strip(";\n")):
            for link, _, scope in places:
                yield html.unescape(name), link.removeprefix("../"), html.unescape(scope)


class Site(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        subprocess.run([ROOT / "cmake/dev", "docs"], check=True, stdin=subprocess.DEVNULL)
        cls.pages = {page.name: page.read_text("utf-8") for page in SITE.glob("*.html")}

    def test_every_public_name_has_its_page_and_can_be_searched(self):
        found = {re.sub(r"[<(].*", "", full_name) for name, _, scope in search_entries()
                 for full_name in (scope, f"{scope}::{name}")}
        names = set(public_names())
        self.assertLessEqual({"skein::run", "skein::errc", "skein::testing::drain"}, names)
        self.assertEqual(names - found, set())

    def test_the_search_finds_names_without_a_server(self):
        with Browser() as browser:
            browser.open((SITE / "guide_jobs.html").as_uri())
            browser.wait_until(f"{SEARCH_BOX} !== null")
            browser.run(f"{SEARCH_BOX}.value = 'enqueue'; {SEARCH_BOX}.dispatchEvent(new KeyboardEvent('keyup'))")
            browser.wait_until("document.querySelector('#MSearchResultsWindow').style.display == 'block'")
            browser.open((SITE / "search").as_uri() + "/all_4.html?enqueue")
            browser.wait_for_text("enqueue_many")

    def test_run_links_to_its_page_and_each_topic_to_the_glossary(self):
        self.assertIn('href="reference_run.html"', self.pages["group__topic__workers.html"])
        self.assertFalse([name for name, page in self.pages.items() if name.startswith("group__")
                          and 'href="reference_glossary.html"' not in page])

    def test_no_link_is_dead(self):
        anchors = {name: set(re.findall(r'\b(?:id|name)="([^"]+)"', page))
                   for name, page in self.pages.items()}
        links = {("search", link) for _, link, _ in search_entries()}
        for name, page in self.pages.items():
            links |= {(name, link) for link in re.findall(r'<\w[^>]* (?:href|src|data)="([^":]+)"', page)}
        for script in SITE.glob("*.js"):  # the sidebar
            links |= {(script.name, link)
                      for link in re.findall(r'", "([\w-]+\.html[^"]*)", ', script.read_text("utf-8"))}
        dead = []
        for name, link in sorted(links):
            target, _, anchor = link.partition("#")
            if not (SITE / target).exists() or (anchor and anchor not in anchors[target or name]):
                dead.append(f"{name}: {link}")
        self.assertFalse(dead[:20])

    def test_the_code_of_each_document_is_shown_as_it_is_written(self):
        titles = {text_of(title): page for page in self.pages.values() if 'class="textblock"' in page
                  for title in re.findall(r'<div class="title">(.*?) *</div>', page)}
        for document in documents():
            with self.subTest(document):
                prose = prose_of(document)
                shown = squeezed(text_of(titles[prose.partition("\n")[0][2:].replace("`", "")]))
                code = re.findall(r"`([^`]+)`", prose.replace("\\|", "|"))
                code += [block["code"] for block in blocks_of(document)]
                self.assertFalse([piece for piece in code if squeezed(piece) not in shown])

    def test_the_comments_of_the_headers_are_shown_whole(self):
        shown = squeezed("".join(text_of(page) for name, page in self.pages.items()
                                 if name.startswith(("class", "struct", "concept", "group"))))
        missing = []
        for header in HEADERS:
            for _, body in PUBLIC_NAMESPACE.findall(header.read_text("utf-8")):
                body = re.sub(r"(?ms)^(?:private|protected):.*?^(?:\};|public:)", "", body)
                for line in re.findall(r"///<? (?:- |\d\. )?(?:[\w`, ]+: )?(.*)", body):
                    without_emphasis = re.sub(r"(?<!\S)\*([a-z][a-z ]*)\*", r"\1", line)
                    if squeezed(re.sub(r"`|\*\*", "", without_emphasis)) not in shown:
                        missing.append(f"{header.name}: {line}")
        self.assertFalse(missing)

    def test_parameters_returns_and_errors_are_marked_up(self):
        page = self.pages["group__topic__workers.html"]
        self.assertRegex(page, r'class="paramname">stop</td><td>without one')
        self.assertRegex(page, r'class="section return"><dt>Returns</dt><dd>nothing, after a stop')
        self.assertRegex(page, r'class="exception">\s*<dt>Throws</dt>\s*<dd>.*<a .*errc::closed</a>')
        plain = [name for name, page in self.pages.items()
                 if not name.endswith(("_source.html", "-example.html"))
                 and re.search(r"\b(Returns|Throws): |\\(param|return|ref|code)\b", page)]
        self.assertFalse(plain)

    def test_the_first_program_compiles_and_runs_with_the_transaction(self):
        others = code_of(self.pages["index.html"])
        [program] = (code for code in others if "int main" in code)
        [cmake] = (code for code in others if "add_executable" in code)
        [transaction] = (code for code in others if "db.transaction" in code)
        loop = "    skein::sync_wait(consume("
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "main.cpp").write_text(program.replace(loop, f"{transaction}\n{loop}"))
            Path(folder, "CMakeLists.txt").write_text(cmake)
            subprocess.run("cmake -B build && cmake --build build", shell=True, cwd=folder, check=True)
            output = subprocess.check_output(
                [ROOT / "tests/example/stop_after_output.py", "2", "build/program"], cwd=folder, text=True)
            [[tables]] = sqlite3.connect(Path(folder, "app.db")).execute(
                "SELECT count(*) FROM sqlite_schema WHERE type = 'table' AND name GLOB '_*'")
        self.assertRegex(output, "a spinning wheel.*\n.*wool")
        self.assertIn(f">{tables} tables<", self.pages["index.html"])


unittest.main()
