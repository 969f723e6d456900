"""The example worker, with a handler that evaluates its payload's `python`; see workers_test.py."""
import datetime  # for the payloads
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "examples/languages/python"))
import worker


def throw(error):
    raise error


def handle(payload, stop):
    print("started", flush=True)
    return eval(payload["python"])


scripted = worker.Worker(worker.connect(*sys.argv[1:]), "emails", handle, float(os.environ["LEASE_SECONDS"]))
scripted.soft_deadline, scripted.hard_deadline = map(float, os.environ["DEADLINES"].split())
scripted.run()
