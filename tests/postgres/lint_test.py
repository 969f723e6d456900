#!/usr/bin/env python3
"""Checks every statement of the server's functions with plpgsql_check.

lint_test.py <skein> <file of the server>

The server resolves the names in a statement only when it first runs it, so a mistake in a rare branch
could pass all other tests.
"""
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

import psycopg

SCHEMA = subprocess.check_output([sys.argv.pop(1), "schema", "postgres"], text=True)
SERVER = Path(sys.argv.pop(1)).read_text().strip()

# Functions with this clause choose their search path while they run, which the checker cannot follow.
OWN_PATH = "SET search_path = pg_catalog, pg_temp"

# If a parameter has the name of a column, a function in SQL silently takes the column. A copy in
# PL/pgSQL makes that an error.
COPIES = """
SELECT format('CREATE FUNCTION copy_of%s(%s) RETURNS VOID LANGUAGE plpgsql AS %L', proname,
    regexp_replace(pg_get_function_arguments(p.oid), ', OUT .*', ''),
    format(E'DECLARE result RECORD; BEGIN FOR result IN %s\\n LOOP END LOOP; END',
        coalesce(regexp_replace(pg_get_function_sqlbody(p.oid), '^RETURN', 'SELECT'), prosrc)))
FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang
WHERE pronamespace = current_schema()::regnamespace AND lanname = 'sql' AND pronargs > 0"""

FINDINGS = """
SELECT DISTINCT format('%s, line %s: %s', proname, lineno, message)
FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang LEFT JOIN pg_trigger t ON t.tgfoid = p.oid,
    public.plpgsql_check_function_tb(p.oid, coalesce(t.tgrelid, 0), fatal_errors => false,
        newtable => t.tgnewtable, oldtable => t.tgoldtable)
WHERE pronamespace = current_schema()::regnamespace AND lanname = 'plpgsql'
    AND (prorettype <> 'trigger'::regtype OR t.oid IS NOT NULL)
    AND (level = 'error' OR message ~ 'shadows|overlapped')
ORDER BY 1"""

# Shows that the check can fail.
MISTAKE = "CREATE FUNCTION _wrong(id INT) RETURNS BIGINT LANGUAGE sql AS 'SELECT id FROM skein_jobs'"

# The checker cannot know the fields of a record that dynamic SQL fills.
FALSE_ALARMS = "_skein_raise_sequences, .*(is not assigned yet|is not valid plan)"


def findings():
    with psycopg.connect(SERVER) as owner, owner.transaction(force_rollback=True):
        if not owner.execute("SELECT 1 FROM pg_available_extensions WHERE name = 'plpgsql_check'").fetchall():
            raise unittest.SkipTest("plpgsql_check is installed only for another version of the server")
        owner.execute("CREATE EXTENSION IF NOT EXISTS plpgsql_check SCHEMA public")
        owner.execute(f"CREATE SCHEMA lint_{os.getpid()}; SET search_path = lint_{os.getpid()}")
        owner.execute(SCHEMA.replace(OWN_PATH, "") + MISTAKE)
        for copy, in owner.execute(COPIES).fetchall():
            owner.execute(copy)
        return [line for line, in owner.execute(FINDINGS) if not re.match(FALSE_ALARMS, line)]


class Functions(unittest.TestCase):
    maxDiff = None

    def test_have_no_unknown_or_ambiguous_names(self):
        self.assertEqual(findings(), ['copy_of_wrong, line 1: column reference "id" is ambiguous'])

    def test_do_not_let_the_server_choose_between_a_variable_and_a_column(self):
        self.assertEqual(re.findall(".*variable_conflict.*", SCHEMA), [])


unittest.main()
