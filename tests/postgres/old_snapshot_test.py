#!/usr/bin/env python3
"""What each feature costs beside an old snapshot, such as that of pg_dump.

old_snapshot_test.py <skein> [<feature>...]

Each row of `FEATURES` repeats one round of calls, and compares the buffers that early and late rounds read.
Only those of tables count: each dead row that a scan meets is looked up there, whereas an index also gets
deeper with live rows. The server is the test's own, since other transactions would change the counts.
"""
import contextlib
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import psycopg

CONTROL = Path(__file__).resolve().parents[1] / "postgres_server"

# A round takes 0.2 s on the test's clock. Neither span has a full sweep, which does read dead rows.
EARLY, LATE = range(30, 50), range(180, 200)
FLAT = 4  # buffers in a round; the count varies with the phase of the watermarks

CLOCK = """
CREATE FUNCTION public.test_time() RETURNS TIMESTAMPTZ LANGUAGE sql
    RETURN to_timestamp(6e9 + current_setting('test.round')::float8 / 5)"""

# Watermarks rise and keys are forgotten sooner than usual, so that a few rounds show the steady cost.
SHORT_PERIODS = """
CREATE OR REPLACE FUNCTION _skein_is_time_to_raise(number BIGINT, claimed BIGINT, period BIGINT) RETURNS BOOLEAN
    LANGUAGE sql STABLE RETURN current_setting('test.round')::int % 5 = 0;
CREATE OR REPLACE FUNCTION _skein_key_lifetime() RETURNS INTEGER LANGUAGE sql IMMUTABLE RETURN 2"""

# As in the library's own sessions.
SESSION = """
SET enable_seqscan = off; SET enable_bitmapscan = off; SET enable_hashjoin = off; SET enable_mergejoin = off;
SET jit = off; SET plan_cache_mode = force_generic_plan; SET skein.commits_at_once = on; SET skein.wakes = off;
SET test.round = 0"""

# A session keeps the counts of its transactions until its statement has ended.
ROUNDS = """
DO $$
DECLARE
    job RECORD;
BEGIN
    FOR n IN 0 .. {last} LOOP
        IF n = ANY (ARRAY{marks}) THEN
            INSERT INTO buffers SELECT n, relname, pg_stat_get_xact_blocks_fetched(oid) FROM pg_class
            WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace;
        END IF;
        PERFORM set_config('test.round', n::text, false);
        COMMIT;
        {transactions};
    END LOOP;
END $$"""


@dataclass
class Feature:
    """`transactions` make up the round `n`, in PL/pgSQL. `growth` is the most that a late round may add."""

    transactions: list
    setup: str = ""
    growth: int = FLAT


def options(**values):
    return "jsonb_build_object(" + ", ".join(f"'{name}', {value}" for name, value in values.items()) + ")::text"


def settings(**values):
    return f"SELECT skein_replace_settings('q', {options(**values)})"


def enqueue(count=3, **values):
    return f"PERFORM skein_enqueue_many('q', '{[1] * count}', {options(**values)})"


def thrice(call):
    return f"PERFORM {call} FROM generate_series(3 * n, 3 * n + 2) AS i"


def work(action, **values):
    """Claims all jobs that are due."""
    return f"""FOR job IN SELECT * FROM skein_claim('q', 'w', 100, {options(**values)}) LOOP {action}; END LOOP;
        ASSERT FOUND OR n % 10 <> 0 OR n < {EARLY.start}, 'no job was claimed'"""


def work_twice(first_action, **values):
    return work(f"IF job.claim_number = 1 THEN {first_action}; ELSE {ACK}; END IF", **values)


def suspend(kind, name, seconds):
    return f"""PERFORM _skein_poll_wait(NULL, {FENCE}, 1, '{kind}', {name}, {int(seconds * 1e6)}),
        skein_snooze({FENCE}, {options(delay_s=seconds)}), _skein_suspend(NULL, job.id, 1, 1)"""


FENCE = "job.id, 'w', job.claim_number"
ACK = f"PERFORM skein_ack({FENCE})"
WORK = work(ACK)
WORK_THREE = "PERFORM skein_ack(id, 'w', 1) FROM skein_claim('q', 'w', 3); ASSERT FOUND"
IDLE_CLAIM = "PERFORM skein_claim('q', 'w')"
IN_SQL = "SET LOCAL skein.commits_at_once = off; "
REPEATABLE = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; " + IN_SQL
KEY = {"concurrency_key": "'k'", "concurrency_limit": 3}
RATE = {"permits": 1000, "per_s": 1, "burst": 100}
PASS_MESSAGES = f"""PERFORM skein_ack_message(token) FROM skein_claim_messages('w', 100, {options(visibility_s=1)});
    ASSERT FOUND"""
# Writers remove old wakes at random, but not under this isolation level.
WAKES = REPEATABLE + "SET LOCAL skein.wakes = on; PERFORM _skein_wake(i::text) FROM generate_series(1, 100) AS i"
THROTTLE = """PERFORM _skein_finish_with_lists(NULL, ARRAY[job.id], '{w}', '{1}', '{hold}', '{0}', '{""}',
    '{}', '{}', '{}', '{}', '{NULL}', '{}', '{}', '{}', '{q}', '{list}', '{limit}',
    '{1000}', '{10}', '{0}', '{NULL}')"""

FEATURES = {
    "plain jobs": Feature([enqueue(), WORK, IDLE_CLAIM]),
    "a backlog": Feature([WORK_THREE], f"DO $$ BEGIN {enqueue(1000)}; END $$"),
    "idle claims": Feature(["PERFORM set_config('test.round', (15 * n + 5 * i)::text, false),"
                            " (SELECT count(*) FROM skein_claim('q', 'w' || i)) FROM generate_series(0, 2) AS i"]),
    "a few priorities": Feature([thrice("skein_enqueue('q', '1', priority => i % 3 - 1)"), WORK]),
    "delays": Feature([enqueue(delay_s=0.5), WORK]),
    "retries": Feature([enqueue(), work_twice(f"PERFORM skein_retry({FENCE}, 'no', {options(delay_s=0.5)})")]),
    # This one reaches its steady cost only after the early rounds. It is the same after 1,200.
    "lapses": Feature([enqueue(), work_twice("NULL", visibility_s=0)], growth=30),
    "expiry": Feature([enqueue(delay_s=3600, expires_s=1), IDLE_CLAIM]),
    "heartbeats": Feature([enqueue(), work(f"PERFORM skein_extend({FENCE}, {options(visibility_s=0)}); {ACK}")]),
    "results": Feature([enqueue(), work(f"PERFORM skein_ack({FENCE}, '1', {options(result_ttl_s=1)})")]),
    "kept jobs": Feature([enqueue(), WORK], settings(keep_finished_s=1)),
    "cancels": Feature([thrice("skein_cancel_job(skein_enqueue('q', '1'))"), enqueue(), WORK],
                       "INSERT INTO skein_job_ends (id) SELECT generate_series(-_skein_kept_ends(), -1)"),
    "unique keys": Feature([thrice("skein_enqueue('q', '1', unique_key => i::text)"), WORK]),
    "concurrency keys": Feature([enqueue(concurrency_key="n::text", concurrency_limit=2), WORK]),
    "one concurrency key": Feature([IN_SQL + enqueue(**KEY), IN_SQL + WORK]),
    "stored concurrency": Feature([enqueue(), WORK], settings(concurrency=100)),
    "the rate of a queue": Feature([enqueue(), WORK], settings(**RATE)),
    "a capacity": Feature([enqueue(), WORK], settings(max_jobs=100)),
    "a full ring": Feature([enqueue(6), "PERFORM setval('skein_jobs_id_seq', 50000 * (n + 1))"],  # old drops go, too
                           settings(max_jobs=10, when_full="'drop_oldest'")),
    "bounded dead letters": Feature([enqueue(), work(f"PERFORM skein_fail({FENCE}, 'no')")],
                                    settings(max_dead_letters=10)),
    "priorities under repeatable read": Feature([REPEATABLE + enqueue(priority=1), WORK]),
    "keys under repeatable read": Feature([REPEATABLE + enqueue(**KEY), WORK]),
    "dependencies": Feature([enqueue(after="ARRAY[skein_enqueue('q', '1')]"), WORK]),
    "signals": Feature([thrice(f"skein_signal(md5(i::text), '1', {options(ttl_s=1)})"), IDLE_CLAIM]),
    "sleeps": Feature([enqueue(), work_twice(suspend("sleep", "'nap'", 0.5))]),
    # Like "lapses", this one reads more jobs after the early rounds, and no more after 1,200.
    "sleeps with a key": Feature([enqueue(1, **KEY), work_twice(suspend("sleep", "'nap'", 0.5))], growth=20),
    "sleeps in the backlog of a key": Feature([work_twice(suspend("sleep", "'nap'", 0.5))],
                                              f"DO $$ BEGIN {enqueue(500, **KEY)}; END $$"),
    "waits for signals": Feature([enqueue(), work_twice(suspend("signal", "n::text", 60)),
                                  "PERFORM skein_signal(n::text)"]),
    "many groups": Feature([thrice("skein_publish_message(i::text, '1')"), PASS_MESSAGES,
                            "PERFORM setval('skein_harel_turns', nextval('skein_harel_turns') + _skein_turn_lag())"]),
    "streams": Feature([thrice("skein_save_offset('t', 'c', skein_publish_event('t', '1'))"),
                        "PERFORM skein_read_events('t', 3 * n)"]),
    "notifications": Feature([thrice("skein_notify('c', '1')"), "PERFORM skein_read_notifications('c', 3 * n)"]),
    "wakes": Feature([WAKES, "PERFORM _skein_prune_wakes(256) WHERE n % 5 = 0"]),
    "many locks": Feature([thrice("skein_lock_acquire(i::text, 'w', 9), skein_lock_release(i::text, 'w')")]),
    "a rate limit": Feature([thrice("skein_rate_limit_try('r', 10000, 60)")]),
    "a paced rate limit": Feature([thrice(f"skein_rate_limit_try('r', 1000, 1, {options(burst=100)})")]),
    # These still grow; "Beside an old snapshot" in src/postgres/README.md says why.
    "random priorities": Feature([thrice("skein_enqueue('q', '1', priority => hashint4(i))"), WORK_THREE],
                                 "SELECT skein_enqueue('q', '1', hashint4(-i)) FROM generate_series(1, 100) AS i",
                                 growth=800),
    "lapses with a key": Feature([enqueue(concurrency_key="n::text", concurrency_limit=3),
                                  work_twice("NULL", visibility_s=0)], growth=100),
    "one unique key": Feature([enqueue(1, unique_key="'k'"), enqueue(2), WORK], growth=10),
    "waiting lists": Feature([enqueue(), work_twice(THROTTLE)], growth=310),
    "schedules": Feature(["PERFORM _skein_fire_schedule(NULL, name, version, '{0}', '{0}', n) FROM skein_schedules",
                          enqueue(2), WORK], "SELECT skein_scheduler_add('s', 'q', '* * * * *', '1')", growth=200),
    "one group": Feature(["PERFORM skein_publish_message('g', '1')", PASS_MESSAGES], growth=700),
    "one lock": Feature(["PERFORM skein_lock_acquire('l', 'w', 9)", "PERFORM skein_lock_release('l', 'w')"],
                        growth=180),
}


@contextlib.contextmanager
def own_server():
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "server"
        subprocess.check_call([CONTROL, "start", file])
        try:
            yield file.read_text().strip()
        finally:
            subprocess.call([CONTROL, "stop", file])


def install(server, program):
    schema = subprocess.check_output([program, "schema", "postgres"], text=True)
    with psycopg.connect(server, autocommit=True) as owner:
        owner.execute("ALTER SYSTEM SET autovacuum = off")
        owner.execute("SELECT pg_reload_conf()")
        owner.execute("CREATE DATABASE model")
    with psycopg.connect(server, dbname="model") as owner:
        owner.execute("SET test.round = 0;" + CLOCK)
        owner.execute(schema.replace("clock_timestamp()", "public.test_time()"))
        owner.execute(SHORT_PERIODS)


def measure(server, feature):
    """The mean buffers of an early round and of a late one, by table."""
    with psycopg.connect(server, autocommit=True) as owner:
        owner.execute("DROP DATABASE IF EXISTS work WITH (FORCE)")
        owner.execute("CREATE DATABASE work TEMPLATE model")
    with psycopg.connect(server, dbname="work", autocommit=True) as session, \
            psycopg.connect(server, dbname="work") as dump:
        session.execute(f"{SESSION}; CREATE TEMP TABLE buffers (round INT, name TEXT, count INT); {feature.setup}")
        dump.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT FROM skein_jobs")
        session.execute(ROUNDS.format(last=LATE.stop, marks=[EARLY.start, EARLY.stop, LATE.start, LATE.stop],
                                      transactions="; COMMIT; ".join(feature.transactions)))
        mean = "SELECT name, (max(count) - min(count)) / %s::float8 FROM buffers WHERE round IN (%s, %s) GROUP BY name"
        return [Counter(dict(session.execute(mean, (len(span), span.start, span.stop)).fetchall()))
                for span in (EARLY, LATE)]


def main(program, *names):
    failures = []
    with own_server() as server:
        install(server, program)
        for name in names or FEATURES:
            early, late = measure(server, FEATURES[name])
            causes = ", ".join(f"{table} +{count:.1f}" for table, count in (late - early).most_common() if count >= 1)
            print(f"{name:34}{early.total():7.1f}{late.total():7.1f}  {causes}", flush=True)
            if late.total() - early.total() > FEATURES[name].growth:
                failures.append(name)
    return f"these have grown too much: {', '.join(failures)}" if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
