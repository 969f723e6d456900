"""A dashboard in a browser, on the engine that the command line names."""

import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from dashboard import Dashboard, InABrowser

TREE = pathlib.Path(__file__).resolve().parents[2]
ON_SERVER = False
SERVER = None


def server(verb):
    subprocess.run([TREE / "tests/postgres_server", verb, SERVER], check=True,
                   stdout=subprocess.DEVNULL)


class OnEitherEngine(InABrowser):
    def database(self):
        if not ON_SERVER:
            return super().database()
        connection, name = SERVER.read_text().strip(), self._testMethodName[:50]
        subprocess.run(["psql", connection, "-qc", f"CREATE DATABASE {name}"], check=True)
        return f"{connection} dbname={name}"

    def update(self, file_table, server_table, change):
        """Changes rows with SQL, which stands in for long waits or for thousands of failures."""
        database = self.environment["SKEIN_DB"]
        if ON_SERVER:
            subprocess.run(["psql", database, "-qc", f"UPDATE {server_table} SET {change}"],
                           check=True)
        else:
            with sqlite3.connect(database) as file:
                file.execute(f"UPDATE {file_table} SET {change}")


def main():
    """Runs the tests of the script, whose arguments are <skein> <sqlite|postgres> [<test>...]."""
    global ON_SERVER, SERVER
    Dashboard.program = sys.argv.pop(1)
    ON_SERVER = sys.argv.pop(1) == "postgres"
    with tempfile.TemporaryDirectory() as folder:
        SERVER = pathlib.Path(folder) / "server"
        if ON_SERVER:  # one of its own, since tests kill it
            server("start")
        try:
            unittest.main()
        finally:
            if ON_SERVER:
                server("stop")
