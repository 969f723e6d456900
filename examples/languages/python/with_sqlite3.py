#!/usr/bin/env python3
"""A job that is enqueued in the transaction of the application: both are kept, or neither is.

    with_sqlite3.py [EXTENSION]

Any library that lets its users run SQL in its transactions can do the same; here it is Python's
own. EXTENSION is skein.so, also known as libhonker_ext.so.
"""

import contextlib
import json
import os
import sqlite3
import sys
import tempfile


def connect(path, extension):
    connection = sqlite3.connect(path, isolation_level=None)
    connection.enable_load_extension(True)
    connection.load_extension(extension)
    connection.enable_load_extension(False)
    connection.execute("PRAGMA synchronous = FULL")
    return connection


@contextlib.contextmanager
def transaction(connection):
    """Commits at its end, or rolls back when something is raised.

    `with connection:` alone is not enough. The driver sends BEGIN only before an INSERT, UPDATE or
    DELETE, so a call of skein in an earlier SELECT would be committed at once, by itself.
    """
    connection.execute("BEGIN IMMEDIATE")
    with connection:
        yield


def enqueue(connection, queue, value):
    """Enqueues in the open transaction, and returns the job's id."""
    row = connection.execute("SELECT skein_enqueue(?, ?)", (queue, json.dumps(value)))
    return row.fetchone()[0]


def place_order(connection, customer, cents):
    with transaction(connection):
        order = connection.execute(
            "INSERT INTO orders (customer, cents) VALUES (?, ?)", (customer, cents)).lastrowid
        enqueue(connection, "receipts", {"order": order})
        if cents <= 0:
            raise ValueError("an order of nothing")
    return order


def claim(connection):
    """What a worker does, in this language or another. Returns a list of jobs."""
    return connection.execute(
        "SELECT id, payload, claim_number FROM skein_claim('receipts', 'worker-1', 10)").fetchall()


def send_receipt(connection, job, receipt):
    """Commits the job's effect together with its acknowledgement."""
    job_id, payload, claim_number = job
    order = json.loads(payload)["order"]
    with transaction(connection):
        row = connection.execute("SELECT skein_ack(?, 'worker-1', ?)", (job_id, claim_number))
        if row.fetchone()[0] == 1:  # otherwise the job is no longer ours
            connection.execute("UPDATE orders SET receipt = ? WHERE id = ?", (receipt, order))
            print(f"order {order} has its receipt")


def main(extension):
    with tempfile.TemporaryDirectory() as directory:
        connection = connect(os.path.join(directory, "shop.db"), extension)
        connection.execute("SELECT honker_bootstrap()")
        connection.execute("CREATE TABLE orders"
                           " (id INTEGER PRIMARY KEY, customer, cents, receipt CHECK (receipt <> ''))")

        place_order(connection, "ann", 1999)
        try:
            place_order(connection, "bob", 0)
        except ValueError as refusal:
            print(f"refused, with its job: {refusal}")

        jobs = claim(connection)
        print(f"jobs claimed: {len(jobs)}")
        try:
            send_receipt(connection, jobs[0], "")
        except sqlite3.IntegrityError as refusal:
            print(f"refused, and the job is not done: {refusal}")
        send_receipt(connection, jobs[0], "sent")

        print(connection.execute("SELECT customer, receipt FROM orders").fetchall())
        connection.close()


if __name__ == "__main__":
    main(sys.argv[1] if len(sys.argv) > 1 else "skein")
