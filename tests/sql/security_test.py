"""Attacks on the promises of SECURITY.md, by the roles of the guide; see fixture.py."""
import collections
import contextlib
import json
import re
import subprocess
import tempfile
import unittest

import psycopg
from psycopg.errors import InsufficientPrivilege

from fixture import ROOT, SCHEMA, SKEIN, Fixture, server_uri, stored_by_releases

OWNER, SERVICE, WEB, STRANGER = ROLES = [f"{SCHEMA}_{name}" for name in ("owner", "service", "web", "stranger")]
SHARED = f"{SCHEMA}_shared"  # a schema in which every role may create objects
ENQUEUE = f"SELECT {SCHEMA}_web.enqueue_email('1', 'ann')"
CONSTRUCTORS = {"skein_range", "skein_ranges"}

# Any role can write any of these. Each says why that gains it nothing.
SETTINGS = {
    "commits_at_once": "ignored unless _skein_is_own_role",
    "growth": "ignored unless _skein_is_own_role",
    "is_mover": "ignored unless the session's role may create objects in the schema",
    "is_recording_wake": "only makes the caller's own commit notify",
    "new_jobs": "only chooses between advisory locks, which any role can take",
    "next_claim_at": "only returned to the caller",
    "old_objects": "the owner's upgrade writes it before it reads it",
    "reports_drops": "ignored unless _skein_is_own_role",
    "user_path": "written before it is read, by a client that could set its search path anyway",
    "view_options": "the owner's upgrade writes it before it reads it",
    "wakes": "at worst, waiters find the caller's own change with their next poll",
    "watches": "only decides when the caller itself wakes",
}

DEFINERS = {
    "_skein_harel_lower_mark": "a trigger that checks its table, and calls no function of skein",
    "_skein_raise_sequences": "a trigger that checks its table, and calls no function of skein",
}

# For each file: how many statements it composes on the server, and from what.
DYNAMIC_SQL = {
    "common/failover.sql": (2, "quoted names from the catalog"),
    "common/installation.sql": (8, "quoted names and privileges from the catalog, and constant comments"),
    "common/wake.sql": (1, "a quoted channel"),
    "interface/messages.sql": (3, "a prefix that has passed _skein_checked_prefix"),
    "migrations/001_from_0_2.sql": (6, "quoted names from the catalog"),
    "migrations/003_from_0_4.sql": (3, "quoted names from the catalog"),
    "migrations/004_from_rc_1.sql": (4, "quoted names from the catalog, and the prefixes that the owner has recorded"),
    "migrations/005_from_rc_2.sql": (1, "the signatures of functions, from the catalog"),
    "migrations/006_from_rc_3.sql": (1, "the prefixes that the owner has recorded, inside quoted names"),
    "queues/dead_letters.sql": (1, "a stored prefix, inside the quoted name of a function of skein"),
    "queues/inspect.sql": (1, "the options that the owner has given to the view"),
    "transport/low_watermarks.sql": (1, "the quoted schema of the checked table"),
    "upgrade/checks.sql": (1, "quoted names from the catalog"),
}

# What C++ fills into statements.
PLACEHOLDERS = {
    "min_version": "a constant",
    "modules": "constants, and prefixes that have passed core::is_prefix",
    "prefix": "a prefix that has passed core::is_prefix, or the same pattern on the server",
    "query": "one of skein's statements",
    "reason": "a quoted literal",
    "schema": "a quoted name",
    "table": "a constant, a quoted name from the catalog, or a checked prefix with a constant",
    "version": "a constant",
    "wakes": "a constant",
}


class Sources(unittest.TestCase):
    """Review whatever makes these tests fail against SECURITY.md, and then list it above."""

    def find(self, pattern, suffixes=(".sql",)):
        return [(f"{file.parent.name}/{file.name}", match)
                for folder in ("src/postgres", "src/transfer/sql/postgres")
                for file in (ROOT / folder).rglob("*") if file.suffix in suffixes
                for match in re.findall(pattern, re.sub(r"(--|//) .*", "", file.read_text()), re.IGNORECASE)]

    def test_have_only_reviewed_settings(self):
        found = self.find(r"(?:'|\bSET\s+(?:LOCAL\s+)?)skein\.(\w*)", (".sql", ".cpp", ".hpp"))
        self.assertEqual({name for _, name in found}, set(SETTINGS))

    def test_have_only_reviewed_definers(self):
        found = self.find(r"(?:FUNCTION|PROCEDURE) (\w+)[^$;]*SECURITY\s+DEFINER")
        self.assertCountEqual([name for _, name in found], DEFINERS)
        self.assertEqual(len(self.find(r"SECURITY\s+DEFINER")), len(DEFINERS))

    def test_have_only_reviewed_dynamic_sql(self):
        found = collections.Counter(file for file, _ in self.find(r"\bEXECUTE\s+(?!FUNCTION\b)"))
        self.assertEqual(dict(found), {file: count for file, (count, _) in DYNAMIC_SQL.items()})
        placeholders = {name for file, name in self.find(r"<([a-z_]+)>") if file != "schedules/cron.sql"}  # its errors
        self.assertEqual(placeholders, set(PLACEHOLDERS))


class Roles(Fixture):
    """An empty schema, whose owner is an ordinary role."""

    def create_tables(self):
        admin = self.enterContext(psycopg.connect(server_uri(), autocommit=True))
        for role in ROLES:
            admin.execute(f"CREATE ROLE {role} LOGIN")
        self.addCleanup(admin.execute, "DROP OWNED BY {0} CASCADE; DROP ROLE {0}; CREATE SCHEMA {1}"
                        .format(", ".join(ROLES), SCHEMA))
        admin.execute(f"ALTER SCHEMA {SCHEMA} OWNER TO {OWNER}; GRANT USAGE ON SCHEMA {SCHEMA} TO PUBLIC;"
                      f"CREATE SCHEMA {SHARED} AUTHORIZATION {OWNER}; GRANT ALL ON SCHEMA {SHARED} TO PUBLIC")
        self.address = [self.address_of(OWNER)]
        self.admin = admin
        self.file = self.enterContext(tempfile.TemporaryDirectory()) + "/app.db"

    def address_of(self, role, path=SCHEMA):
        return server_uri(user=role, options=f"-c search_path={path}")

    def log_in(self, role):
        return self.enterContext(psycopg.connect(self.address_of(role), autocommit=True))

    def notices_of(self, session):
        notices = []
        session.add_notice_handler(lambda notice: notices.append(notice.message_detail or notice.message_primary))
        return notices

    def open_functions_to_all(self):
        self.admin.execute(f"GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} TO PUBLIC")

    def forge_type(self, role):
        """Returns a session in which `text` means a domain that reports who runs it, and the list of those reports."""
        attacker = self.log_in(role)
        notices = self.notices_of(attacker)
        attacker.execute("""CREATE FUNCTION pg_temp.report() RETURNS BOOLEAN LANGUAGE plpgsql
                AS $$ BEGIN RAISE INFO '%', current_user; RETURN true; END $$;
            CREATE DOMAIN pg_temp.text AS pg_catalog.text CHECK (pg_temp.report());
            SELECT plpgsql_validator(p.oid) FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang
            WHERE p.pronamespace = current_schema()::regnamespace AND l.lanname = 'plpgsql'
                AND has_function_privilege(p.oid, 'EXECUTE')""")
        with contextlib.suppress(InsufficientPrivilege):
            attacker.execute("SELECT _skein_escape_rounds('')")
        return attacker, notices

    def unsafe_wrappers(self):
        return [finding["what"] for finding in self.records("check") if finding["kind"] == "unsafe_wrapper"]


class DefaultPrivileges(Roles):
    """The owner revokes nothing."""

    def functions_of(self, role):
        return {name for name, in self.rows("""proname FROM pg_proc WHERE pronamespace = current_schema()::regnamespace
            AND has_function_privilege(?, oid, 'EXECUTE')""", role)}

    def expect_all_functions_for(self, *roles):
        definers = {name for name, in self.rows("proname FROM pg_proc WHERE prosecdef")}
        for role in roles:
            self.assertEqual(self.functions_of(role) - definers, self.functions_of(OWNER) - definers, role)

    def expect_a_trigger_to_be_safe(self):
        self.db.execute(f"""CREATE TABLE {SHARED}.orders (id INT); GRANT INSERT ON {SHARED}.orders TO {WEB};
            CREATE FUNCTION {SHARED}.announce() RETURNS TRIGGER LANGUAGE plpgsql SECURITY DEFINER
                SET search_path = {SCHEMA}, pg_temp AS $$ BEGIN PERFORM skein_enqueue('placed', '1'); RETURN NULL; END $$;
            CREATE TRIGGER announce AFTER INSERT ON {SHARED}.orders FOR EACH ROW EXECUTE FUNCTION {SHARED}.announce()""")
        attacker, reports = self.forge_type(WEB)
        attacker.execute(f"INSERT INTO {SHARED}.orders VALUES (1)")
        self.assertEqual(set(reports), set())
        self.assertEqual(self.value("count(*) FROM skein_jobs WHERE queue = 'placed'"), 1)
        self.assertEqual(self.functions_of("public"), CONSTRUCTORS)

    def restore(self, release="1.0.0-rc.1"):
        dump = stored_by_releases("postgres.sql")[release]
        self.admin.execute(f"DROP SCHEMA {SCHEMA} CASCADE; ALTER ROLE {OWNER} SUPERUSER")
        self.log_in(OWNER).execute(re.sub(r"\bskein_stored\b", SCHEMA, dump))
        self.admin.execute(f"ALTER ROLE {OWNER} NOSUPERUSER; GRANT USAGE ON SCHEMA {SCHEMA} TO PUBLIC")

    def test_after_init_a_trigger_is_safe(self):
        self.skein("init")
        self.expect_a_trigger_to_be_safe()
        self.assertEqual(self.unsafe_wrappers(), [])

    def test_after_first_writes_a_trigger_is_safe(self):
        for command in "enqueue q 1", "notify c 1", "publish --transport other g 1":
            self.skein(*command.split())
        self.expect_a_trigger_to_be_safe()

    def test_after_the_script_a_trigger_is_safe(self):
        self.db.execute(self.skein("schema", "postgres"))
        self.expect_a_trigger_to_be_safe()

    def test_after_a_move_a_trigger_is_safe(self):
        subprocess.check_output([SKEIN, "--db", self.file, "enqueue", "q", "1"])
        subprocess.check_output([SKEIN, "--db", self.file, "move", self.address[0]])
        self.expect_a_trigger_to_be_safe()
        self.skein("move", self.file + ".back", "--yes")
        self.assertEqual(self.functions_of("public"), CONSTRUCTORS)

    def test_after_an_upgrade_a_trigger_is_safe(self):
        self.restore()
        self.skein("init")
        self.expect_a_trigger_to_be_safe()

    def test_a_superuser_leaves_the_constructors_public(self):
        self.admin.execute(f"SET search_path = {SCHEMA};" + self.skein("schema", "postgres"))
        self.assertEqual(self.functions_of("public"), CONSTRUCTORS)

    def test_an_upgrade_grants_the_functions_to_the_roles_that_use_a_table(self):
        self.restore()
        self.db.execute(f"""GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {SCHEMA} TO {SERVICE};
            GRANT SELECT (id) ON skein_shown_jobs TO {STRANGER}; GRANT ALL ON harel_transport_groups TO {WEB};
            CREATE FUNCTION skein_mine() RETURNS INT RETURN 1""")
        self.admin.execute(f"SET search_path = {SCHEMA};" + self.skein("schema", "--transport=harel", "--transport=second"))
        self.skein("publish", "--transport", "other", "g", "1")
        self.expect_all_functions_for(SERVICE, STRANGER)
        self.assertEqual(self.rows("proname FROM pg_proc WHERE prosecdef AND has_function_privilege(?, oid, 'EXECUTE')"
                                   " AND pronamespace = current_schema()::regnamespace", SERVICE), [])
        self.assertEqual(self.functions_of(WEB), CONSTRUCTORS | {"skein_mine"})
        self.log_in(SERVICE).execute("SELECT skein_ack(id, 'w', claim_number) FROM skein_claim('waiting', 'w')")

    def test_an_upgrade_of_a_preview_keeps_the_owner_and_the_grants_and_leaves_nothing_public(self):
        for release in "0.2.0", "0.3.0", "0.4.0":
            with self.subTest(release):
                self.restore(release)
                self.db.execute(f"""GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA {SCHEMA} TO {SERVICE};
                    GRANT USAGE ON ALL SEQUENCES IN SCHEMA {SCHEMA} TO {SERVICE}""")
                script = self.skein("schema", "--transport=harel", "--transport=second")
                self.admin.execute(f"SET search_path = {SCHEMA};" + script)
                self.expect_all_functions_for(SERVICE)
                self.assertEqual(self.functions_of("public"), CONSTRUCTORS)
                service = self.log_in(SERVICE)
                service.execute("SELECT skein_enqueue('q', '1', concurrency_key => 'k')")
                self.assertEqual(service.execute("SELECT skein_ack(id, 'w', claim_number) FROM skein_claim('q', 'w')").fetchall(),
                                 [(True,)])
                self.db.execute(script)  # only the owner of every object can

    def test_an_upgrade_does_not_grant_what_the_owner_has_revoked(self):
        self.restore()
        self.db.execute(f"GRANT SELECT ON ALL TABLES IN SCHEMA {SCHEMA} TO {WEB};"
                        f"REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} FROM PUBLIC")
        self.skein("init", "--transport", "other")
        self.assertEqual(self.functions_of(WEB), CONSTRUCTORS)

    def test_an_installation_grants_the_functions_to_the_roles_that_get_its_tables(self):
        self.db.execute(f"ALTER DEFAULT PRIVILEGES IN SCHEMA {SCHEMA} GRANT INSERT ON TABLES TO {SERVICE}")
        self.skein("init")
        self.db.execute(f"ALTER DEFAULT PRIVILEGES IN SCHEMA {SCHEMA} REVOKE INSERT ON TABLES FROM {SERVICE}")
        self.expect_all_functions_for(SERVICE)
        self.assertEqual(self.functions_of(WEB), CONSTRUCTORS)

    def test_a_reader_of_all_data_needs_one_grant_also_for_later_functions(self):
        self.skein("enqueue", "q", "1")
        self.admin.execute(f"GRANT pg_read_all_data TO {STRANGER}")
        read = lambda: self.log_in(STRANGER).execute("SELECT count(*) FROM skein_shown_jobs").fetchall()
        self.assertRaises(InsufficientPrivilege, read)
        self.db.execute(f"GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA {SCHEMA} TO {STRANGER}")
        self.skein("notify", "c", "1")
        self.assertEqual(read(), [(1,)])
        self.expect_all_functions_for(STRANGER)

    def test_a_wrapper_with_a_cast_is_safe_only_if_its_path_ends_with_pg_temp(self):
        self.skein("init")
        for path, reporters in (SCHEMA, {OWNER}), (f"{SCHEMA}, pg_temp", set()):
            self.db.execute(f"""CREATE OR REPLACE FUNCTION {SHARED}.enqueue(number INT) RETURNS BIGINT LANGUAGE sql
                SECURITY DEFINER SET search_path = {path} AS $$ SELECT skein_enqueue(number::text, '1') $$""")
            attacker, reports = self.forge_type(WEB)
            attacker.execute(f"SELECT {SHARED}.enqueue(1)")
            self.assertEqual(set(reports), reporters)


class Attacks(Roles):
    def create_tables(self):
        super().create_tables()
        self.skein("init")
        self.admin.execute(f"CREATE SCHEMA {SCHEMA}_web AUTHORIZATION {OWNER}")
        for name in "enqueue_only.sql", "grants.sql":
            text = (ROOT / "examples/operations/roles" / name).read_text().replace("CREATE SCHEMA work_web;", "")
            text = re.sub("TO (service|web)", rf"TO {SCHEMA}_\1", text.replace(" work", f" {SCHEMA}"))
            self.log_in(OWNER).execute(text)

    def roles_that_run_a_forged_type(self, role):
        attacker, notices = self.forge_type(role)
        if role == SERVICE:
            self.assertRaises(InsufficientPrivilege, attacker.execute, ENQUEUE)
            attacker.execute("DELETE FROM skein_home; DELETE FROM skein_starts; SELECT skein_publish_message('g', '1');"
                             "UPDATE harel_transport_groups SET locked_by = 'w', lock_expiry = 1")
        else:
            attacker.execute(ENQUEUE)
        return set(notices)

    def test_a_forged_type_runs_no_code_as_the_owner_unless_check_warns(self):
        self.assertEqual(self.roles_that_run_a_forged_type(WEB), set())
        self.assertEqual(self.roles_that_run_a_forged_type(SERVICE), {SERVICE})
        self.assertEqual(self.unsafe_wrappers(), [])
        self.open_functions_to_all()
        self.assertIn(OWNER, self.roles_that_run_a_forged_type(WEB))
        self.assertRegex(*self.unsafe_wrappers(), f"{WEB} .*enqueue_email")

    def test_functions_elsewhere_on_the_search_path_do_not_run_as_the_owner(self):
        """Overloads each function that skein calls with arguments that it does not match exactly."""
        attacker = self.log_in(STRANGER)
        for signature in ["count(text)", "concat(text, text)", "concat_ws(text, text, text)", "format(text, name)",
                          "quote_ident(name)", "unnest(name[])", "unnest(text[])", "cardinality(bigint[])"]:
            attacker.execute(f"CREATE FUNCTION {SHARED}.{signature} RETURNS text LANGUAGE plpgsql"
                             " AS $$ BEGIN RAISE 'running as %', current_user; END $$")
        self.address = [self.address_of(OWNER, f"{SCHEMA},{SHARED}")]
        self.db.execute(f"SET search_path = {SCHEMA}, {SHARED}")
        self.db.execute(self.skein("schema", "postgres"))
        self.value("skein_enqueue('q', '1', concurrency_key => 'k')")
        for command in "enqueue q 1", "publish --transport other g 1", "check --repair", f"move {self.file}":
            self.skein(*command.split())

    def test_what_a_superuser_adds_belongs_to_the_owner(self):
        self.address = [server_uri(options=f"-c search_path={SCHEMA}")]
        self.skein("publish", "--transport", "other", "g", "1")
        self.assertEqual(self.rows("""relowner::regrole::text FROM pg_class WHERE relnamespace = ?::regnamespace
            UNION SELECT proowner::regrole::text FROM pg_proc WHERE pronamespace = ?::regnamespace AND prosecdef""",
                                   SCHEMA, SCHEMA), [(OWNER,)])

    def test_temporary_tables_do_not_divert_a_wrapper(self):
        attacker = self.log_in(WEB)
        for table, in self.rows("tablename FROM pg_tables WHERE schemaname = ?", SCHEMA):
            attacker.execute(f"CREATE TEMPORARY TABLE {table} ()")
        attacker.execute(ENQUEUE)
        self.assertEqual(self.value("payload FROM skein_jobs"), "1")

    def test_a_role_without_rights_gets_nothing_from_the_functions(self):
        self.open_functions_to_all()
        self.db.execute(ENQUEUE)
        attacker = self.log_in(STRANGER)
        for call in ["skein_enqueue('q', '1')", "skein_claim('emails', 'w')", "skein_cancel_job(1)", "skein_result(1)",
                     "skein_listen('queue', 'emails')", "skein_claim_messages('w')", "skein_read_events('t')",
                     "skein_shown_jobs", "skein_counts('emails')", "skein_job_state(1)", "_skein_schema_channel()"]:
            self.assertRaises(InsufficientPrivilege, attacker.execute, "SELECT * FROM " + call)
        attacker.execute(f"CREATE TABLE {SHARED}.anchor (); CREATE FUNCTION {SHARED}._skein_watches() RETURNS jsonb"
                         " LANGUAGE plpgsql AS $$ BEGIN RAISE 'running as %', current_user; END $$;"
                         f"CREATE FUNCTION {SHARED}._skein_set_asleep(text, bool) RETURNS int RETURN 1")
        self.assertRaisesRegex(psycopg.Error, STRANGER, attacker.execute, f"SELECT skein_end_wait('{SHARED}.anchor')")

    def test_every_entry_point_sets_its_own_search_path(self):
        self.skein("move", self.file)
        self.assertEqual(self.rows("""proname FROM pg_proc WHERE pronamespace = current_schema()::regnamespace
            AND (proname ~ '^skein_' AND proname !~ '^skein_range' OR 'anchor' = ANY (proargnames)
                OR prorettype = 'trigger'::regtype)
            AND ('search_path=pg_catalog, pg_temp' = ANY (proconfig)) IS NOT TRUE"""), [])

    def test_a_definer_runs_for_no_table_of_a_service(self):
        """An old snapshot shows the trigger with an earlier function, which has the same owner."""
        self.db.execute(f"CREATE FUNCTION {SHARED}.audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN END'")
        attacker, accomplice = self.log_in(SERVICE), self.log_in(SERVICE)
        for function, table in zip(DEFINERS, [f"{SHARED}.harel_transport_groups", f"{SHARED}.skein_home"], strict=True):
            attach = f"CREATE OR REPLACE TRIGGER own AFTER INSERT ON {table} FOR EACH ROW EXECUTE FUNCTION "
            insert = f"INSERT INTO {table} DEFAULT VALUES"
            attacker.execute(f"CREATE TABLE {table} (); {attach} {SHARED}.audit()")
            attacker.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT")
            accomplice.execute(f"{attach} {function}()")
            attacker.execute(insert + "; COMMIT")  # it would fail if the definer used the table, which has no columns
            self.assertRaisesRegex(InsufficientPrivilege, "this trigger is only for", attacker.execute, insert)

    def test_a_service_cannot_change_the_recorded_versions(self):
        self.admin.execute(f"ALTER ROLE {SERVICE} SET session_replication_role = replica")
        attacker = self.log_in(SERVICE)
        for attack in ["INSERT INTO skein_parts VALUES ('transport x_', 0, 0)", "UPDATE skein_parts SET version = 1",
                       "DELETE FROM skein_parts"]:
            self.assertRaisesRegex(InsufficientPrivilege, "can change skein_parts", attacker.execute, attack)

    def test_stored_texts_reach_neither_the_sql_nor_the_terminal_of_the_owner(self):
        attacker = self.log_in(SERVICE)
        for quote in "", "'", '"':
            attacker.execute("""SELECT skein_enqueue(t, to_json(t), unique_key => t), skein_publish_message(t, t),
                    skein_enqueue(t, '1', concurrency_key => t), skein_publish_event(t, '1', t), skein_signal(t),
                    skein_scheduler_add(t, t, '@every 1d', '1'), skein_lock_acquire(t, t, 9),
                    skein_replace_settings(t, '{"max_jobs": 9}'), skein_enqueue('q', to_json(t))
                FROM CAST(%s AS text) AS t""", [f"now{quote}(); CREATE TABLE loot (); -- \x1b[2J"])
        attacker.execute("""SELECT skein_fail(id, 'w', 1, 'no') FROM skein_claim('q', 'w', 9);
            UPDATE skein_jobs SET origin_transport = payload::json #>> '{}' WHERE queue = 'q';
            DELETE FROM skein_jobs WHERE unique_key IS NOT NULL;
            UPDATE skein_schedules SET expression = name; UPDATE skein_home SET place = '''', started_at = 'epoch';
            DELETE FROM skein_starts""")
        redrives = [f"dead redrive {id}" for id, in self.rows("id FROM skein_jobs WHERE queue = 'q'")]
        for command in ["init", "ls", "check", "check --repair", "schedule ls", "prune --yes", *redrives,
                        f"move {self.file}"]:
            done = subprocess.run([SKEIN, "--db", self.address[0], *command.split()], capture_output=True, text=True)
            self.assertNotRegex(done.stdout + done.stderr, "\x1b|syntax error|--help", command)
        self.assertIsNone(self.value("to_regclass('loot')"))

    def test_arguments_become_no_sql_and_errors_quote_no_payload(self):
        prefix = json.dumps({"prefix": "harel_claim(); --"})
        for argument, call, value in [
                ("prefix", "skein_publish_message('g', '1', ?)", prefix),
                ("prefix", "skein_claim_messages('w', 1, ?)", prefix),
                ("token", "skein_ack_message(?)", "harel;/1/w"),
                ("queue", "skein_enqueue(?, '1')", "secret" * 999),
                ("payload", "skein_enqueue('q', ?)", '{"secret'),
                ("payload", "skein_publish_event('t', ?)", '["secret", 1e999]'),
                ("payloads", "skein_enqueue_many('q', ?)", '"secret"'),
                ("headers", "skein_notify('c', '1', ?)", '["secret"]'),
                ("result", "skein_ack(1, 'w', 1, ?)", "secret")]:
            with self.assertRaisesRegex(psycopg.DataError, f"^{argument}: ") as refusal:
                self.value(call, value)
            self.assertNotIn("secret", str(refusal.exception))

    def test_forged_settings_give_a_wrapper_neither_room_nor_the_lock_of_a_key(self):
        self.value("""skein_replace_settings('emails', '{"max_jobs": 2}')""")
        self.db.execute("BEGIN;" + ENQUEUE)
        growth = json.loads(self.value("current_setting('skein.growth')"))
        self.db.execute("COMMIT")
        attacker = self.log_in(WEB)
        attacker.execute("SELECT set_config('skein.growth', %s, false)", [json.dumps(dict.fromkeys(growth, [-9, -9]))])
        attacker.execute("SET skein.commits_at_once = on; BEGIN;" + ENQUEUE)
        self.assertEqual(self.rows("key FROM skein_job_limits FOR UPDATE SKIP LOCKED"), [("ann",)])
        self.assertRaisesRegex(psycopg.Error, "queue full", attacker.execute, ENQUEUE)

    def test_a_wrapper_does_not_reveal_the_payloads_that_it_drops(self):
        self.value("""skein_replace_settings('emails', '{"max_jobs": 1, "when_full": "drop_oldest"}')""")
        job = self.value("""skein_enqueue('emails', '"secret"')""")
        attacker = self.log_in(WEB)
        notices = self.notices_of(attacker)
        attacker.execute("SET skein.reports_drops = on;" + ENQUEUE)
        self.assertEqual(self.value("outcome FROM skein_result(?)", job), "dropped")
        self.assertNotIn("secret", str(notices))

    def test_a_moved_schema_stays_closed(self):
        self.skein("move", self.file)
        forge = (f"SET skein.is_mover = yes; SET search_path = {SHARED}, pg_catalog, {SCHEMA};"
                 "CREATE FUNCTION has_schema_privilege(name, name, text) RETURNS bool RETURN true;")
        for session, attack in [(self.log_in(WEB), forge + ENQUEUE),
                                (self.log_in(SERVICE), forge + "DELETE FROM skein_jobs"),
                                (self.admin, "SET session_replication_role = replica;" + ENQUEUE)]:
            self.assertRaisesRegex(psycopg.Error, "moved", session.execute, attack)

    def test_printed_plans_do_not_reveal_the_channels(self):
        self.value("skein_listen('queue', 'emails')")
        attacker = self.log_in(WEB)
        plans = self.notices_of(attacker)
        attacker.execute("SET debug_print_plan = on; SET client_min_messages = log")
        attacker.execute(ENQUEUE)
        printed = " ".join(" ".join(plans).split())
        is_printed = lambda text: " ".join(map(str, text.encode())) in printed
        self.assertTrue(is_printed("emails"))
        self.assertFalse(any(map(is_printed, self.value("channels FROM skein_wakes"))))


unittest.main()
