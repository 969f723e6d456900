#!/usr/bin/env python3
"""Checks the spans that the tracing example prints: traces_test.py <example_traces>"""

import re
import subprocess
import sys
import tempfile
import unittest


def fields(text):
    return dict(reversed(re.findall(r"^\s*([\w. ]+?) *: (.*)", text, re.M)))  # the first of each name


class Trace(unittest.TestCase):
    def setUp(self):
        with tempfile.TemporaryDirectory() as folder:
            printed = subprocess.check_output([PROGRAM], cwd=folder, text=True)
        self.spans = [fields(text) | {"link": fields(text.partition("  links")[2]).get("span_id")}
                      for text in re.findall(r"^\{\n(.*?)^\}", printed, re.M | re.S)]

    def outline(self, parent="0" * 16, indent=""):
        for span in self.spans:
            if span["parent_span_id"] == parent:
                yield indent + span["name"] + (": " + span["description"] if span["status"] == "Error" else "")
                yield from self.outline(span["span_id"], indent + "  ")

    def test_the_enqueue_the_attempts_and_the_steps_form_one_trace(self):
        self.assertEqual(len({span["trace_id"] for span in self.spans}), 1)
        self.assertEqual(list(self.outline()), [
            "POST /orders",
            "  send orders",
            "    process orders",
            "      step charge",
            "      step label: the service is down",
            "    process orders",
            "      step label",
            "    process orders",
            "      step ship",
        ])

    def test_spans_follow_the_conventions_for_messaging(self):
        [send] = [span for span in self.spans if span["span kind"] == "Producer"]
        calls = [span for span in self.spans if span["span kind"] == "Consumer"]
        self.assertEqual([span["messaging.skein.attempt"] for span in calls], ["1", "2", "1"])
        self.assertEqual([span["name"] for span in self.spans if "error.type" in span], ["step label"])
        self.assertEqual({span["link"] for span in calls}, {send["span_id"]})
        for span in [send, *calls]:
            operation = "send" if span is send else "process"
            expected = {"system": "skein", "destination.name": "orders", "message.id": "1",
                        "operation.name": operation, "operation.type": operation}
            self.assertEqual({name: span["messaging." + name] for name in expected}, expected)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()
