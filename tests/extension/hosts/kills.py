#!/usr/bin/env python3
"""Workers in four languages share the groups of one file, and are killed at random moments.

    kills.py EXTENSION SKEIN_PROCESS RUBY SHELL [SEED]

Each message holds a number; who finishes it publishes the next smaller one to its group, in the same
transaction. Triggers in the file note every change of a message, whoever makes it. What they have
noted must be what ordered groups, leases and fences promise.
"""

import collections
import os
import random
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time

GROUPS = 8
PER_GROUP = 4  # messages at the start
FOLLOWERS = 4  # of each of them
KILLS = 16
LEASE = 0.4  # seconds

TRIGGERS = """
CREATE TABLE ledger (id INTEGER PRIMARY KEY, what, seq, name, old, old_end, new, new_end);
CREATE TRIGGER ledger_insert AFTER INSERT ON harel_transport_messages BEGIN
    INSERT INTO ledger (what, seq, name) VALUES ('publish', NEW.seq, NEW.group_id); END;
CREATE TRIGGER ledger_update AFTER UPDATE ON harel_transport_messages BEGIN
    INSERT INTO ledger (what, seq, name, old, old_end, new, new_end) VALUES ('lock', NEW.seq,
        NEW.group_id, OLD.locked_by, OLD.lock_expiry, NEW.locked_by, NEW.lock_expiry); END;
CREATE TRIGGER ledger_delete AFTER DELETE ON harel_transport_messages BEGIN
    INSERT INTO ledger (what, seq, name, old, old_end) VALUES ('finish', OLD.seq, OLD.group_id,
        OLD.locked_by, OLD.lock_expiry); END;
"""


class Worker:
    def __init__(self, name, command, directory):
        self.name = name
        self.command = command
        self.output = os.path.join(directory, name)
        self.start()

    def start(self):
        with open(self.output, "a") as output:
            # A process group of its own: the shell's worker has children.
            self.process = subprocess.Popen(self.command, stdout=output, start_new_session=True)

    def kill(self):
        """Returns the status of one that had ended by itself, which none should."""
        status = self.process.poll()
        if status is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
        return status

    def finished(self):
        """The messages that it believes to have finished; a kill may cut the last line."""
        lines = open(self.output).read().split("\n")[:-1]
        return [int(line.split()[1]) for line in lines if line.startswith("done ")]


def connect(path, extension):
    db = sqlite3.connect(path, isolation_level=None, timeout=60)
    db.enable_load_extension(True)
    db.load_extension(extension)
    return db


def try_stale_fences(db):
    """Those of earlier claims of messages that are there. Returns how many those were."""
    fences = db.execute(
            "SELECT 'harel/' || l.seq || '/' || old FROM ledger l JOIN harel_transport_messages m USING (seq)"
            " WHERE old IS NOT NULL AND old IS NOT m.locked_by AND old IS NOT new"
            " ORDER BY id DESC LIMIT 3").fetchall()
    for fence in fences:
        answers = db.execute(
            "SELECT skein_ack_message(?1), skein_nack_message(?1), skein_extend_message(?1)", fence).fetchone()
        if answers != (0, 0, 0):
            sys.exit(f"a stale fence was accepted: {fence} {answers}")
    return len(fences)


def check(rows):
    """Replays the ledger. Returns who has finished each message."""
    waiting = collections.defaultdict(list)
    held = {}
    finished = {}
    for row in rows:
        _, what, seq, name, old, old_end, new, new_end = row
        if what == "publish":
            assert seq not in finished and seq > max(waiting[name], default=0), row
            waiting[name].append(seq)
            continue
        assert waiting[name][0] == seq, ("not the oldest of its group", row)
        if what == "finish":
            assert held.pop(name) == (old, old_end), ("finished by somebody else", row)
            finished[waiting[name].pop(0)] = old.split("#")[0]
        elif new is None:
            assert held.pop(name) == (old, old_end), ("given back by somebody else", row)
        else:
            _, end = held.get(name, (None, 0))
            assert new != old and end < new_end - LEASE + 1e-6, ("two hold one group", row)
            held[name] = (new, new_end)
    assert not any(waiting.values()), ("left over", waiting)
    return finished


def main(extension, cpp, ruby, shell, seed=None):
    seed = seed or str(random.randrange(1_000_000))
    print("seed", seed, flush=True)
    chance = random.Random(seed)
    here = os.path.dirname(os.path.abspath(__file__))
    with tempfile.TemporaryDirectory() as directory:
        path = os.path.join(directory, "app.db")
        db = connect(path, extension)
        db.execute("PRAGMA journal_mode = wal")
        db.execute("SELECT skein_transport_bootstrap()")
        db.executescript(TRIGGERS)
        for i in range(GROUPS * PER_GROUP):
            db.execute("SELECT skein_publish_message(?, ?)", (f"g{i % GROUPS}", str(FOLLOWERS)))
        commands = {
            "cpp": [cpp, "transport.count_down", path, "cpp", str(LEASE)],
            "python": [sys.executable, f"{here}/transport_worker.py", extension, path, "python",
                       str(LEASE)],
            "ruby": [ruby, f"{here}/transport_worker.rb", extension, path, "ruby", str(LEASE)],
            "shell": [f"{here}/transport_worker.sh", shell, extension, path, "shell", str(LEASE)],
        }
        workers = [Worker(name, command, directory) for name, command in commands.items()]
        refused = 0
        try:
            for _ in range(KILLS):
                time.sleep(chance.uniform(0, 0.2))
                victim = chance.choice(workers)
                assert victim.kill() is None, f"{victim.name} has ended by itself"
                refused += try_stale_fences(db)
                victim.start()
            deadline = time.monotonic() + 300
            while db.execute("SELECT EXISTS (SELECT 1 FROM harel_transport_messages)").fetchone()[0]:
                assert time.monotonic() < deadline, "messages are left, and nobody takes them"
                time.sleep(0.01)
        finally:
            ended = [worker.name for worker in workers if worker.kill() is not None]
        assert not ended, f"{ended} have ended by themselves"
        rows = db.execute("SELECT * FROM ledger ORDER BY id").fetchall()
        finished = check(rows)
        assert len(finished) == GROUPS * PER_GROUP * (FOLLOWERS + 1), "lost, or there twice"
        for worker in workers:
            believed = worker.finished()
            assert len(believed) == len(set(believed)), f"{worker.name} finished one twice"
            assert all(finished[seq] == worker.name for seq in believed), "not the holder finished"
        assert db.execute("PRAGMA integrity_check").fetchone()[0] == "ok"
        lapsed = sum(1 for row in rows if row[1] == "lock" and row[4] is not None)
        print(f"{len(finished)} messages, {lapsed} taken over from the dead, {refused} stale fences"
              f" refused, finished by {dict(collections.Counter(finished.values()))}")


main(*sys.argv[1:])
